#include "replication/views/path_check.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::replication {

namespace {

/// Older releases answer without padding, and so never count as evidence.
constexpr std::size_t small_padding = 1;
constexpr std::size_t witnesses_max = 5;  // of each kind
/// A bar ends after this many rounds without evidence.
constexpr std::uint32_t unclear_rounds_max = 5;

/// A round leaves TCP the time for several retransmissions.
duration path_round(const replica_config& config) noexcept {
  return std::max<duration>(config.silence_max, std::chrono::seconds{2});
}

bool is_tail_of_two(const placement& place) noexcept {
  return place.follows_views() && place.is_tail() && place.view().replicas.size() == 2;
}

struct path_witnesses {
  std::vector<endpoint> spares;
  std::vector<std::uint64_t> clients;  // streams
};

/// Returns at most one witness for each host that has no replica.
path_witnesses find_witnesses(const link_table& links, const join_requests& joins, const placement& place) {
  std::vector<endpoint> hosts{place.head().at, place.tail().at};
  const auto add = [&hosts](auto& into, const auto& witness, const endpoint& at) {
    const bool is_known = std::ranges::count(hosts, at.address(), &endpoint::address) != 0;
    if (is_known || at.is_none() || at.is_any() || at.is_loopback() || into.size() == witnesses_max) return;
    hosts.push_back(at);
    into.push_back(witness);
  };
  path_witnesses found;
  for (const member& each : place.view().learners) add(found.spares, each.at, each.at);
  for (const candidate& each : joins.candidates()) add(found.spares, each.who.at, each.who.at);
  for (const accepted_link& each : links.accepted()) {
    if (each.role == link_role::client && each.version >= stream_version_with_probes)
      add(found.clients, each.key, each.source);
  }
  return found;
}

}  // namespace

void path_check::begin_epoch(const replica_step& step) {
  symptom_at_.reset();
  result_.reset();
  // Only a tail admits nodes.
  const bool keeps_bar = bars(step.place.self().node) ? !step.place.is_replica() : barred_ && step.place.is_tail();
  if (keeps_bar) return;
  close_paths(step);
  barred_.reset();
  due_at_.reset();
}

void path_check::note_symptom(const link_table& links, const join_requests& joins, const replica_step& step) {
  if (due_at_ || !is_tail_of_two(step.place)) return;
  const path_witnesses found = find_witnesses(links, joins, step.place);
  if (found.spares.empty() && found.clients.empty()) return;
  if (!symptom_at_) symptom_at_ = step.now;
  if (step.now < *symptom_at_ + path_round(step.config) / 2) return;
  symptom_at_.reset();
  head_ = step.place.head();
  due_at_ = step.now;
}

void path_check::expire(link_table& links, const join_requests& joins, const replica_step& step) {
  if (!due_at_ || step.now < *due_at_) return;
  const bool is_first = paths_.empty();
  // After a pause of this process, pongs may still wait in its sockets.
  const bool is_on_time = step.now < *due_at_ + path_round(step.config) / 4;
  const bool is_blocked = is_on_time && count(party::head, stage::large_sent) != 0;
  const bool needs_verdict = is_blocked && is_tail_of_two(step.place) && step.place.head().id == head_.id;
  result_ = needs_verdict ? judge(step.place) : std::nullopt;
  if (result_) barred_ = result_->at_fault.node;
  unclear_rounds_ = is_blocked || is_first ? 0 : unclear_rounds_ + 1;
  if (count(party::head, stage::passed) != 0 || unclear_rounds_ == unclear_rounds_max) barred_.reset();
  close_paths(step);
  due_at_.reset();
  if (step.place.view().epoch == 0) barred_.reset();
  if (!is_first && !needs_verdict && !barred_) return;

  due_at_ = step.now + path_round(step.config);
  open(party::head, head_.at, links, step);
  if (!needs_verdict) return;
  // So a verdict takes two rounds, and no client gets a large ping while the path to the head works.
  const path_witnesses found = find_witnesses(links, joins, step.place);
  for (const endpoint& each : found.spares) open(party::spare, each, links, step);
  for (const std::uint64_t each : found.clients) {
    paths_.push_back({each, party::client, stage::small_sent});
    step.send_bare(each, frame_kind::ping, small_padding);
  }
}

/// Spares count first: the replica that stays must send one of them a copy.
std::optional<path_check::verdict> path_check::judge(const placement& place) const {
  for (const party witness : {party::spare, party::client}) {
    const std::ptrdiff_t balance = count(witness, stage::passed) - count(witness, stage::large_sent);
    if (balance != 0) return verdict{balance > 0 ? head_.id : place.self(), witness == party::spare};
  }
  return std::nullopt;
}

void path_check::link_changed(std::uint64_t stream, link_state state, const replica_step& step) {
  const auto found = std::ranges::find(paths_, stream, &path::stream);
  if (found == paths_.end()) return;
  if (state == link_state::down && found->reached != stage::passed) found->reached = stage::unknown;
  if (state != link_state::up) return;
  encode(step.scratch, step.cluster, hello{.chain = step.config.chain, .epoch = step.place.epoch(), .from = {}});
  step.send_encoded(stream);
}

void path_check::receive(std::uint64_t stream, const bytes& message, const replica_step& step) {
  const auto found = std::ranges::find(paths_, stream, &path::stream);
  if (found == paths_.end()) return;
  if (found->reached == stage::greeting) {
    std::error_code error;
    const auto peer = decode_welcome(message, step.cluster, error);
    const bool is_accepted = peer && peer->status == reply_status::ok && peer->speaks >= stream_version_with_probes;
    found->reached = is_accepted ? stage::small_sent : stage::unknown;
    if (is_accepted) step.send_bare(stream, frame_kind::ping, small_padding);
    return;
  }
  const auto header = decode_header(message);
  if (!header || header->kind != frame_kind::pong) return;
  if (found->reached == stage::large_sent && padding_of(message) == packet_padding) found->reached = stage::passed;
  // A path that is slow even for small packets gives no evidence.
  const bool is_prompt = step.now + path_round(step.config) * 3 / 4 <= due_at_;
  if (found->reached != stage::small_sent || padding_of(message) != small_padding || !is_prompt) return;
  found->reached = stage::large_sent;
  step.send_bare(stream, frame_kind::ping, packet_padding);
}

/// Opens a new stream, since a lost packet blocks all later frames of a link.
void path_check::open(party whom, const endpoint& at, link_table& links, const replica_step& step) {
  paths_.push_back({links.take_stream_number(), whom, stage::greeting});
  step.out.open(paths_.back().stream, at);
}

void path_check::close_paths(const replica_step& step) {
  for (const path& each : std::exchange(paths_, {})) {
    if (each.to != party::client) step.out.close(each.stream);
  }
}

std::ptrdiff_t path_check::count(party whom, stage reached) const noexcept {
  return std::ranges::count_if(paths_, [&](const path& each) { return each.to == whom && each.reached == reached; });
}

void path_check::hash(detail::state_hash& into, time_point now) const {
  into.add(symptom_at_, now).add(due_at_, now);
  if (!due_at_) return;
  into.add(head_.id.node).add(result_.has_value()).add(barred_.value_or(node_id{})).add(unclear_rounds_);
  for (const path& each : paths_) into.add_name(each.stream).add(each.to).add(each.reached);
}

}  // namespace artillery::replication
