#include "replication/chain/link_table.hpp"

#include <algorithm>
#include <utility>

#include "base/deadline.hpp"
#include "replication/mutant.hpp"
#include "replication/ticks.hpp"

namespace artillery::replication {

link_table::link_table(const replica_config& config, std::uint64_t seed)
    : silence_max_{config.silence_max},
      tick_{shares_ticks(config) ? config.silence_max / 4 : duration{0}},
      pause_{config.reconnect_min, config.reconnect_max},
      answer_bytes_max_{config.answer_bytes_max},
      accepted_{seed} {}

void link_table::begin_epoch(const replica_step& step) {
  predecessor_gone_since_.reset();
  if (step.place.has_predecessor()) predecessor_gone_since_ = step.now;
  if (!step.place.has_successor()) return;
  successor_ = link_to(step.place.successor());
  to_tail_ = link_to(step.place.tail());
  connect(successor_, step);
  connect(to_tail_, step);
}

void link_table::connect(outgoing_link& link, const replica_step& step) {
  ++step.counters.links_opened;
  link.connect(take_stream_number(), step.now, step.out);
}

void link_table::send_hello(outgoing_link& link, bool may_join, const replica_step& step) {
  link.connected(step.now);
  const link_role as = &link == &successor_      ? link_role::predecessor
                       : step.place.is_passive() ? link_role::restarted
                       : step.place.wants_feed() ? link_role::learner
                                                 : link_role::reader;
  encode(step.scratch, step.cluster,
         hello{.role = as,
               .chain = step.config.chain,
               .epoch = step.place.view().epoch,
               .from = step.place.self(),
               .at = may_join ? step.place.listens_at() : endpoint{},
               .former = step.place.former()});
  step.send_encoded(link.number());
}

void link_table::successor_welcomed(std::uint8_t speaks) noexcept {
  successor_.welcomed();
  successor_speaks_ = speaks;
}

void link_table::tail_welcomed(std::uint8_t speaks) noexcept {
  to_tail_.welcomed();
  tail_speaks_ = speaks;
}

bool link_table::is_short(const replica_step& step) const noexcept {
  return short_at_ && *short_at_ + 2 * step.config.reconnect_max > step.now;
}

bool link_table::is_client(std::uint64_t stream) const noexcept {
  const accepted_link* const from = accepted_.find(stream);
  return from != nullptr && from->role == link_role::client;
}

std::vector<std::uint64_t> link_table::streams() const {
  std::vector<std::uint64_t> all;
  for (const accepted_link& link : accepted_) all.push_back(link.key);
  return all;
}

std::uint64_t link_table::replaced_by(const hello& peer) const {
  // Only one stream may carry records. The older one belongs to an earlier process or link of the predecessor.
  if (peer.role == link_role::predecessor && !mutant(mutation::no_seq_check)) return predecessor_;
  if (peer.role != link_role::reader || mutant(mutation::keeps_older_reader)) return 0;
  // Keep one link for queries per member. An older link has ended, even if this replica did not notice that.
  for (const accepted_link& link : accepted_) {
    if (link.role == link_role::reader && link.from == peer.from) return link.key;
  }
  return 0;
}

void link_table::accept(std::uint64_t stream, const hello& peer, std::uint64_t commit, const replica_step& step) {
  if (peer.role == link_role::predecessor) {
    predecessor_ = stream;
    predecessor_heard_ = step.now;
    predecessor_since_ = step.now;
    predecessor_gone_since_.reset();
  }
  if (peer.role == link_role::client && ++clients_ == 1) clients_asked_at_ = step.now + step.config.client_silence_max;
  const auto waited = std::ranges::find(ungreeted_, stream, &ungreeted_link::number);
  const endpoint source = waited == ungreeted_.end() ? endpoint{} : waited->source;
  std::erase_if(ungreeted_, [stream](const ungreeted_link& l) { return l.number == stream; });
  accepted_.insert({.key = stream,
                    .role = peer.role,
                    .from = peer.from,
                    .heard_at = step.now,
                    .version = peer.speaks,
                    .told = commit,
                    .source = source});
}

std::optional<accepted_link> link_table::remove(std::uint64_t stream, time_point now) {
  std::erase_if(ungreeted_, [stream](const ungreeted_link& l) { return l.number == stream; });
  const accepted_link* const known = accepted_.find(stream);
  if (known == nullptr) return std::nullopt;
  const accepted_link ended = *known;
  accepted_.erase(stream);
  if (ended.role == link_role::client) --clients_;
  if (predecessor_ == stream) {
    predecessor_ = 0;
    predecessor_gone_since_ = now;
  }
  return ended;
}

void link_table::send_view_to_clients(const replica_step& step) const {
  for (const accepted_link& link : accepted_) {
    if (link.role != link_role::client) continue;
    encode_view(step.scratch, step.place.view().epoch, step.place.view());
    step.send_encoded(link.key);
  }
}

bool link_table::takes_answers(std::uint64_t stream) const noexcept {
  const accepted_link* const link = accepted_.find(stream);
  if (link == nullptr) return true;
  return !link->is_congested && (link->answered_in != flushes_ || link->answered < answer_bytes_max_);
}

void link_table::count_answer(std::uint64_t stream, std::size_t weight) noexcept {
  accepted_link* const link = accepted_.find(stream);
  if (link == nullptr) return;
  if (std::exchange(link->answered_in, flushes_) != flushes_) link->answered = 0;
  link->answered += weight;
}

probe_path link_table::path_to(const replica_id& who, const placement& place) const noexcept {
  const auto if_spoken = [](std::uint8_t speaks, probe_path path) {
    return speaks >= stream_version_with_probes ? path : probe_path{};
  };
  if (place.is_tail()) {
    for (const accepted_link& link : accepted_) {
      const bool fits = link.role == link_role::reader || link.role == link_role::learner;
      if (fits && link.from == who) return if_spoken(link.version, {link.key});
    }
  } else if (who == place.tail().id && to_tail_.open()) {
    return if_spoken(tail_speaks_, {to_tail_.number()});
  } else if (who == place.successor().id && successor_.open()) {
    return if_spoken(successor_speaks_, {successor_.number(), successor_.heard_at()});
  }
  const accepted_link* const above = accepted_.find(predecessor_);
  if (above == nullptr || above->from != who) return {};
  return if_spoken(above->version, {predecessor_, predecessor_heard_});
}

void link_table::ask_neighbours(const replica_step& step) const {
  encode_bare(step.scratch, frame_kind::ping, step.place.epoch());
  for (const accepted_link& link : accepted_) {
    if (link.role != link_role::client) step.send_encoded(link.key);
  }
  if (step.place.has_successor() && successor_.open()) step.send_encoded(successor_.number());
  if (step.place.has_successor() && to_tail_.open()) step.send_encoded(to_tail_.number());
}

void link_table::ask_predecessor(const replica_step& step) {
  const auto due = asks_predecessor_at();
  if (!due || step.now < *due) return;
  predecessor_asked_at_ = step.now;
  step.send_bare(predecessor_, frame_kind::ping);
}

void link_table::doubt_predecessor(const replica_step& step) {
  ++step.counters.hints;
  predecessor_heard_ = std::min(predecessor_heard_, step.now - silence_max_);
  step.send_bare(predecessor_, frame_kind::ping);
}

std::optional<std::uint64_t> link_table::next_silent(time_point now) const {
  // The predecessor probes this replica when it receives nothing, and it was pinged. If it is still silent, its machine
  // has failed.
  if (predecessor_ != 0 && predecessor_silent_at() <= now) return predecessor_;
  if (!ungreeted_.empty() && ungreeted_.front().since + silence_max_ <= now) return ungreeted_.front().number;
  return std::nullopt;
}

std::vector<std::uint64_t> link_table::ask_silent_clients(const replica_step& step) {
  if (clients_ == 0 || step.now < clients_asked_at_) return {};
  clients_asked_at_ = step.now + step.config.client_silence_max;
  std::vector<std::uint64_t> gone;
  for (accepted_link& link : accepted_) {
    if (link.role != link_role::client) continue;
    const bool silent = !std::exchange(link.heard, false);
    if (silent && link.asked) gone.push_back(link.key);
    if (silent && !link.asked) {
      step.send_bare(link.key, frame_kind::ping);
    }
    link.asked = silent;
  }
  return gone;
}

std::optional<time_point> link_table::down_since(const placement& place) const {
  if (!place.has_successor()) return predecessor_gone_since_;
  return detail::earlier_of(predecessor_gone_since_, successor_.down_since(), to_tail_.down_since());
}

std::optional<time_point> link_table::cut_off_at(time_point lease_until, const placement& place,
                                                 const replica_config& config) const noexcept {
  const std::optional<time_point> since = place.has_successor() ? to_tail_.down_since() : predecessor_gone_since_;
  if (!place.follows_views() || !place.is_replica() || !since) return std::nullopt;
  return std::max({lease_until, place.adopted_at(), *since}) + config.failed_after;
}

std::optional<time_point> link_table::next_deadline(const placement& place, bool has_tail_link) const {
  std::optional<time_point> next;
  if (place.has_successor()) next = successor_.next_deadline(true);
  if (has_tail_link) next = detail::earlier_of(next, to_tail_.next_deadline(true));
  if (predecessor_ != 0) next = detail::earlier_of(next, predecessor_silent_at(), asks_predecessor_at());
  if (clients_ > 0) next = detail::earlier_of(next, clients_asked_at_);
  if (!ungreeted_.empty()) next = detail::earlier_of(next, ungreeted_.front().since + silence_max_);
  return next;
}

void link_table::hash(detail::state_hash& into, time_point now, const placement& place, bool has_tail_link) const {
  into.add_name(next_stream_).add(predecessor_).add(predecessor_gone_since_, now);
  // In hashes that leave out names: distinguish the streams that this replica opened.
  if (into.is_coarse() && place.has_successor()) into.add(successor_.number() < to_tail_.number());
  if (place.is_managed()) into.add(short_at_, now);
  if (predecessor_ != 0) into.add(predecessor_heard_, now);
  if (place.has_successor()) successor_.hash(into, now);
  if (has_tail_link) to_tail_.hash(into, now);
  into.add(accepted_.size()).add(ungreeted_.size());
  for (const accepted_link& link : accepted_) {
    into.add(link.key).add(link.role).add(link.from.node).add(link.from.incarnation).add(link.heard).add(link.asked);
    into.add(link.told);
  }
  for (const ungreeted_link& link : ungreeted_) into.add(link.number).add(link.since, now);
  if (clients_ > 0) into.add(clients_asked_at_, now);
}

/// The predecessor probes this replica when it receives nothing for half of its own `silence_max`. That may be longer
/// than the `silence_max` here. So this replica pings it before its silence counts.
std::optional<time_point> link_table::asks_predecessor_at() const noexcept {
  if (predecessor_ == 0 || predecessor_asked_at_ > predecessor_heard_) return std::nullopt;
  return predecessor_heard_ + silence_max_ + silence_max_ / 2;
}

}  // namespace artillery::replication
