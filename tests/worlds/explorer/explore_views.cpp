#include "worlds/explorer/explore_views.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <chrono>
#include "base/assert.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/wire.hpp"
#include "replication/views/next_view.hpp"
#include "sim/deadline_check.hpp"
#include "sim/protocols/older_release.hpp"
#include "worlds/explorer/explore_views_names.hpp"

namespace artillery::sim {

using namespace replication;

namespace {

explore_choice pick(explore_choice::kind what, std::size_t place, std::size_t first = 0) {
  return {what, static_cast<std::uint8_t>(place), static_cast<std::uint8_t>(first), 0};
}

std::string letter(std::size_t node) {
  return std::string(1, static_cast<char>('A' + node));
}

}  // namespace

// --- initial state ---

void views_setup::settle(state& at, std::uint64_t until_epoch) const {
  std::vector<explore_choice> next;
  const auto is_there = [&] {
    return std::all_of(at.nodes.begin(), at.nodes.end(),
                       [&](const auto& each) { return each->core.in_force().epoch >= until_epoch; });
  };
  for (add_arrivals(at, next); !next.empty() && !is_there(); add_arrivals(at, next)) {
    const auto fault = apply(at, next.front());
    ARTILLERY_INVARIANT(!fault);
    next.clear();
  }
}

views_setup::state views_setup::initial() const {
  constexpr std::uint64_t endless = 255;
  state at;
  view genesis;
  genesis.chain = 1;
  genesis.epoch = 1;
  genesis.leases = scope_.leases;
  if (scope_.leases == lease_mode::timed) genesis.lease = lease_length;
  for (std::size_t i = 0; i < scope_.replicas; ++i) {
    genesis.replicas.push_back({first_life(i), explore_network::address_of(i)});
    genesis.readers.push_back(first_life(i));
  }
  at.chosen.push_back(genesis);
  at.answers = explore_answers{scope_.writes, nodes()};
  for (std::size_t i = 0; i < nodes(); ++i) at.nodes.push_back(make(i));
  for (std::size_t i = 0; i < scope_.replicas; ++i) start(at, i);
  settle(at, endless);
  ask_session(at);
  settle(at, endless);
  ARTILLERY_INVARIANT(at.session != 0);
  for (std::size_t i = scope_.replicas; i < nodes(); ++i) start(at, i);
  settle(at, scope_.begins_in == 2 ? endless : scope_.begins_in);
  ARTILLERY_INVARIANT(at.chosen.size() == scope_.begins_in);
  at.reads_left = scope_.reads;
  at.left = scope_.budget;
  return at;
}

// --- choices ---

void views_setup::add_arrivals(const state& at, std::vector<explore_choice>& out) const {
  for (std::size_t i = 0; i < at.questions.size(); ++i) {
    const question& one = at.questions[i];
    if (!one.answer && may_decide(at, one)) out.push_back(pick(kind::step, i, step_decide));
    if (one.answer) out.push_back(pick(kind::step, i, step_tell));
  }
  const auto& streams = at.network.streams();
  for (std::size_t i = 0; i < streams.size(); ++i) {
    for (const std::size_t end : {std::size_t{0}, std::size_t{1}}) {
      if (!streams[i].to[end].empty()) out.push_back(pick(kind::deliver, i, end));
    }
  }
  for (std::size_t node = 0; node < nodes(); ++node) {
    if (retries(at, node)) out.push_back(pick(kind::expire, node, expire_retry));
  }
}

void views_setup::add_requests(const state& at, std::vector<explore_choice>& out) const {
  for (std::size_t node = 0; node < nodes(); ++node) {
    if (at.nodes[node] == nullptr) continue;
    const role here = at.nodes[node]->core.status().role;
    const bool is_head = here == role::head || here == role::single;
    if (is_head && at.writes_asked < scope_.writes) out.push_back(pick(kind::ask, at.writes_asked, node));
    for (std::size_t w = 0; is_head && at.left.resends > 0 && w < at.writes_asked; ++w) {
      if (at.answers.waits_for_write(w)) out.push_back(pick(kind::ask, w, node));
    }
    if (here != role::none && here != role::learner && at.reads_left > 0) {
      out.push_back(pick(kind::ask, scope_.writes, node));
    }
  }
}

void views_setup::add_faults(const state& at, std::vector<explore_choice>& out) const {
  for (std::size_t i = 0; at.left.give_ups > 0 && i < at.questions.size(); ++i) {
    const question& one = at.questions[i];
    if (std::holds_alternative<authority_cas>(one.asked) && !one.is_given_up) out.push_back(pick(kind::lose, i));
  }
  for (std::size_t node = 0; node < nodes(); ++node) {
    if (at.nodes[node] == nullptr) continue;
    if (lease_may_fall(at, node)) out.push_back(pick(kind::expire, node, expire_lease));
    if (at.left.crashes > 0) out.push_back(pick(kind::crash, node));
    const core& here = at.nodes[node]->core;
    if (at.left.thaws > 0 && here.opening().is_frozen() && time_may_pass(at, node)) {
      out.push_back(pick(kind::expire, node, expire_freeze));
    }
    if (at.left.doubts == 0 || !is_replica(here.in_force(), here.self())) continue;
    for (const member& each : here.in_force().replicas) {
      const auto other = static_cast<std::size_t>(each.id.node.low - 1);
      if (other != node) out.push_back(pick(kind::hasten, node, other));
    }
  }
}

void views_setup::choices(const state& at, std::vector<explore_choice>& out) const {
  add_arrivals(at, out);
  add_requests(at, out);
  add_faults(at, out);
}

std::optional<std::string> views_setup::check_end(const state& /*at*/) const {
  return std::nullopt;
}

// --- descriptions ---

std::string views_setup::describe(const state& at, const explore_choice& choice) const {
  switch (choice.what) {
    case kind::step: {
      const question& one = at.questions[choice.place];
      constexpr std::array names{"a read", "a proposal", "a renewal", "a question whether all is quiet"};
      return std::string{choice.first == step_decide ? "the register decides " : "the register's answer to "} +
             names[one.asked.index()] + " of " + letter(one.node) + (choice.first == step_tell ? " arrives" : "");
    }
    case kind::lose: return letter(at.questions[choice.place].node) + " does not hear what became of its proposal";
    case kind::deliver: {
      const explore_network::stream& stream = at.network.streams()[choice.place];
      return letter(stream.node(choice.first)) + " hears " + letter(stream.node(1U - choice.first));
    }
    case kind::expire: {
      constexpr std::array names{"tries again", "loses its lease", "has been frozen for long"};
      return letter(choice.place) + " " + names[choice.first];
    }
    case kind::ask:
      return (choice.place == scope_.writes ? "a read at " : "write " + std::to_string(choice.place) + " to ") +
             letter(choice.first);
    case kind::hasten: return letter(choice.place) + " is told that " + letter(choice.first) + " has failed";
    case kind::crash: return letter(choice.place) + " crashes";
    default: return "nothing";
  }
}

// How the cores of a small chain whose view changes are driven.

using namespace replication;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t client_stream = std::uint64_t{1} << 40U;
/// Longer than any run.
constexpr duration far_away = 10'000h;
constexpr duration freeze_max = 1'000h;
/// Every step advances a node's clock by this time. So a pause before a retry has ended when anything else happens.
constexpr duration moment = 1ns;

}  // namespace

struct views_setup::outcome {
  struct read_end {
    std::size_t node = 0;
    request_id request = 0;
    std::error_code error;
    read_result result;
  };
  std::vector<write_reply> writes;
  std::vector<read_end> reads;
  std::vector<authority_question> asked;
  std::vector<copy_request> copies;
  bool removed = false;
  bool client_opened = false;
  bool client_closed = false;
  std::optional<std::string> fault;
};

class views_setup::sink final : public core_effects {
public:
  sink(state& at, std::size_t node, time_point now, outcome& came_to)
      : network_{at.network},
        has_begun_{at.session != 0},
        node_{static_cast<std::uint8_t>(node)},
        now_{now},
        came_to_{came_to} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    // The chain's first record waits for them. Later ones are the same, and would only multiply the orders of events.
    if (has_begun_ && is_settings(header)) return;
    bytes message = joined(header, body);
    if (to.number != client_stream) return network_.send(node_, to, std::move(message));
    const auto kind = decode_header(message);
    if (!kind || kind->kind != frame_kind::write_reply) return;  // the welcome to the client
    came_to_.writes.push_back(decode_write_reply(message).value());
  }
  void open(std::uint64_t number, const endpoint& to) override {
    network_.open(node_, number, explore_network::node_at(to));
  }
  void close(std::uint64_t number) override {
    if (number == client_stream) {
      came_to_.client_closed = true;
    } else {
      network_.close(node_, number);
    }
  }
  void persist(operation, std::span<const bytes>) override {}
  void deliver(event told) override {
    if (told.what == event::kind::fenced) came_to_.fault = "a successor is fenced off that is as it should be";
    if (told.what == event::kind::replaced) came_to_.fault = "a replica is displaced, and every node is there once";
    if (told.what == event::kind::removed) came_to_.removed = true;
  }
  void answer(request_id request, std::error_code error, const read_result& result) override {
    came_to_.reads.push_back({node_, request, error, result});
  }
  void changed(request_id /*request*/, std::error_code /*error*/) override {}
  void ask(const authority_question& question) override { came_to_.asked.push_back(question); }
  void copy(const copy_request& what) override { came_to_.copies.push_back(what); }
  time_point sample_clock() override { return now_; }

private:
  explore_network& network_;
  bool has_begun_;
  std::uint8_t node_;
  time_point now_;
  outcome& came_to_;
};

// --- nodes ---

std::shared_ptr<views_setup::actor> views_setup::make(std::size_t node) const {
  replica_config config;
  config.self = first_life(node);
  config.value_size_max = 64;
  config.history_bytes_max = 0;
  config.silence_max = config.client_silence_max = far_away;
  config.stopped_after = config.failed_after = far_away;
  config.authority_timeout = config.beat_min = far_away;
  config.readmit_min = config.readmit_max = far_away;
  config.freeze_max = freeze_max;
  config.replicas_wanted = scope_.begins_in == 2 ? scope_.replicas : nodes();
  config.reconnect_min = config.reconnect_max = moment;
  const detail::random seed{node + 1};
  return std::make_shared<actor>(actor{.core = core{config, seed}, .objects = {}, .now = {}});
}

template <class Call>
void views_setup::run(state& at, std::size_t node, outcome& came_to, Call call) const {
  if (at.nodes[node] == nullptr) return;
  const std::shared_ptr<const actor> before = at.nodes[node];
  const auto here = std::make_shared<actor>(*before);
  here->now += moment;
  sink effects{at, node, here->now, came_to};
  const step_context step_context{here->now, here->objects, effects};
  call(here->core, step_context);
  if (came_to.removed) {
    at.ended.insert_or_assign(here->core.self(), here->core.log());
    if (!scope_.comes_back) here->core.retire();
    here->core.begin_anew(here->core.self().incarnation + 1, step_context);
  }
  here->core.flush(step_context);
  // Copies take no time here. In runs of seeds they may take some.
  while (!came_to.copies.empty()) {
    for (const copy_request& each : std::exchange(came_to.copies, {}))
      here->core.copied(each.which, here->objects.copy_range(each.part, each.from, each.watermark));
    here->core.flush(step_context);
  }
  if (came_to.client_opened) here->has_client = true;
  if (came_to.client_closed || came_to.removed) here->has_client = false;
  came_to.removed = came_to.client_opened = came_to.client_closed = false;
  at.nodes[node] = here;
  for (authority_question& each : came_to.asked) {
    at.questions.push_back({static_cast<std::uint8_t>(node), std::move(each), {}});
  }
  came_to.asked.clear();
  // A question about an epoch that its asker has left needs no answer.
  std::erase_if(at.questions, [&](const question& each) {
    const auto* renewal = std::get_if<authority_renew>(&each.asked);
    return renewal != nullptr && each.node == node && renewal->epoch != here->core.in_force().epoch;
  });
  if (!came_to.fault) came_to.fault = note_commits(at, *before, *here);
  detail::state_hash hash;
  hash.add(here->core.hash(here->now, coarse())).add(here->core.self().incarnation).add(here->has_client);
  here->objects.hash(hash);
  here->hash = hash.value();
}

void views_setup::start(state& at, std::size_t node) const {
  outcome came_to;
  run(at, node, came_to, [&](core& replica, const step_context& step_context) {
    replica.start(explore_network::address_of(node), step_context);
  });
}

void views_setup::deliver(state& at, std::size_t stream, std::size_t end, outcome& came_to) const {
  const std::size_t node = at.network.streams()[stream].node(end);
  const connection from = at.network.streams()[stream].as_seen_at(end);
  const explore_network::arrival what = at.network.take(stream, end);
  run(at, node, came_to, [&](core& replica, const step_context& step_context) {
    if (what.what == explore_network::arrival::kind::frame) return replica.receive(from, what.content, step_context);
    const bool is_up = what.what == explore_network::arrival::kind::up;
    replica.link(from, is_up ? link_state::up : link_state::down, step_context);
  });
}

/// Reports a new stream to both ends at once. This leaves out no relevant run, since a stream has no effect before its
/// hello arrives.
void views_setup::bring_up(state& at, outcome& came_to) const {
  for (bool found = true; std::exchange(found, false);) {
    const auto& streams = at.network.streams();
    for (std::size_t i = 0; i < streams.size() && !found; ++i) {
      for (const std::size_t end : {std::size_t{0}, std::size_t{1}}) {
        if (streams[i].to[end].empty() || streams[i].to[end].front().what != explore_network::arrival::kind::up)
          continue;
        deliver(at, i, end, came_to);
        found = true;
        break;
      }
    }
  }
}

bool views_setup::retries(const state& at, std::size_t node) {
  if (at.nodes[node] == nullptr) return false;
  const auto due = at.nodes[node]->core.next_deadline();
  return due && *due <= at.nodes[node]->now + moment;
}

void views_setup::drop_renewals(state& at, std::size_t node) const {
  std::erase_if(at.questions, [&](const question& each) {
    const bool is_renewal = std::holds_alternative<authority_renew>(each.asked);
    return each.node == node && is_renewal && scope_.leases == lease_mode::timed;
  });
}

void views_setup::expire(state& at, const explore_choice& choice, outcome& came_to) const {
  const std::size_t node = choice.place;
  const auto later = std::make_shared<actor>(*at.nodes[node]);
  if (choice.first == expire_lease) later->now += gate_length(lease_length, later->core.in_force().drift_ppm);
  if (choice.first == expire_freeze) later->now += freeze_max;
  at.nodes[node] = later;
  // A yes to an earlier question would grant a lease that is over already. After a no, the next answer has the same
  // effect.
  if (choice.first != expire_retry) drop_renewals(at, node);
  run(at, node, came_to, [](core& replica, const step_context& step_context) {
    replica.expire(step_context);
    check_deadline_moved(replica, step_context.now);
  });
  if (choice.first != expire_retry && !scope_.renews) drop_renewals(at, node);
}

// --- operations ---

void views_setup::write(state& at, std::size_t number, std::size_t node, outcome& came_to) const {
  const std::string value = explore_answers::value_of(number);
  const bool is_open = at.nodes[node]->has_client;
  run(at, node, came_to, [&](core& replica, const step_context& step_context) {
    frame message;
    came_to.client_opened = true;
    if (!is_open) {
      replica.link(connection::stream(client_stream), link_state::up, step_context);
      encode(message, detail::cluster_tag("artillery"),
             hello{.role = link_role::client, .chain = 1, .epoch = replica.in_force().epoch, .from = {}});
      replica.receive(connection::stream(client_stream), joined(message.header, message.body), step_context);
    }
    write_request request{.request = number,
                          .what = write_request::kind::put,
                          .session = at.session,
                          .number = number + 1,
                          .lowest = 1,
                          .when = {},
                          .key = object_key,
                          .value = value,
                          .checksum = detail::crc32c(as_bytes(value))};
    if (at.session == 0) request.what = write_request::kind::open_session;
    encode(message, replica.in_force().epoch, request);
    replica.receive(connection::stream(client_stream), joined(message.header, message.body), step_context);
  });
}

/// If there is no session yet, a write opens one.
void views_setup::ask_session(state& at) const {
  outcome came_to;
  write(at, 0, 0, came_to);
}

void views_setup::read(state& at, std::size_t node, outcome& came_to) const {
  --at.reads_left;
  const std::uint64_t number = at.answers.read_asked(node);
  run(at, node, came_to, [&](core& replica, const step_context& step_context) {
    replica.read(number, object_key, strong, {}, std::nullopt, step_context);
  });
  // A read that is refused at once counts as not asked.
  const auto refused = std::erase_if(came_to.reads, [&](const outcome::read_end& end) {
    return end.error && end.node == node && end.request == number;
  });
  if (refused == 0) return;
  ++at.reads_left;
  at.answers.read_over(node, number);
}

void views_setup::crash(state& at, std::size_t node) const {
  const core& gone = at.nodes[node]->core;
  at.ended.insert_or_assign(gone.self(), gone.log());
  at.network.crash(static_cast<std::uint8_t>(node), true);
  at.network.set_down(static_cast<std::uint8_t>(node), true, true);
  at.nodes[node] = nullptr;
  std::erase_if(at.questions, [&](const question& each) { return each.node == node && !each.is_given_up; });
}

// --- effects of a choice ---

void views_setup::make_happen(state& at, const explore_choice& choice, outcome& came_to) const {
  switch (choice.what) {
    case kind::step:
      if (choice.first == step_decide) return decide(at, choice.place);
      return tell(at, choice.place, came_to);
    case kind::lose: --at.left.give_ups; return give_up(at, choice.place, came_to);
    case kind::deliver: return deliver(at, choice.place, choice.first, came_to);
    case kind::expire:
      if (choice.first == expire_freeze) --at.left.thaws;
      return expire(at, choice, came_to);
    case kind::ask:
      if (choice.place == scope_.writes) return read(at, choice.first, came_to);
      if (choice.place == at.writes_asked) {
        at.answers.write_asked(at.writes_asked++);
      } else {
        --at.left.resends;
      }
      return write(at, choice.place, choice.first, came_to);
    case kind::hasten:
      --at.left.doubts;
      return run(at, choice.place, came_to, [&](core& replica, const step_context& step_context) {
        replica.hint(first_life(choice.first).node, peer_hint::failed, step_context);
      });
    case kind::crash: --at.left.crashes; return crash(at, choice.place);
    case kind::duplicate:
    case kind::cut:
    case kind::restart: return;  // not used here
  }
}

std::optional<std::string> views_setup::apply(state& at, const explore_choice& choice) const {
  outcome came_to;
  make_happen(at, choice, came_to);
  bring_up(at, came_to);
  return judge(at, came_to);
}

// --- answers to questions ---

void views_setup::tell(state& at, std::size_t which, outcome& came_to) const {
  const question told = std::move(at.questions[which]);
  at.questions.erase(at.questions.begin() + static_cast<std::ptrdiff_t>(which));
  run(at, told.node, came_to,
      [&](core& replica, const step_context& step_context) { replica.answered(*told.answer, step_context); });
}

/// Reports the outcome of a proposal as unknown. If it is not decided yet, it may still be chosen.
void views_setup::give_up(state& at, std::size_t which, outcome& came_to) const {
  question& one = at.questions[which];
  const std::size_t node = one.node;
  const authority_cas_done unknown{.id = std::get<authority_cas>(one.asked).id, .now = {}};
  one.is_given_up = true;
  if (one.answer) at.questions.erase(at.questions.begin() + static_cast<std::ptrdiff_t>(which));
  run(at, node, came_to,
      [&](core& replica, const step_context& step_context) { replica.answered(unknown, step_context); });
}

// --- checks of answers ---

std::optional<std::string> views_setup::judge(state& at, outcome& came_to) const {
  if (came_to.fault) return came_to.fault;
  for (const write_reply& reply : came_to.writes) {
    if (reply.status != reply_status::ok) continue;
    if (at.session == 0) {
      at.session = reply.session;
      continue;
    }
    if (auto fault = at.answers.write_answered(static_cast<std::size_t>(reply.request), reply.result)) return fault;
  }
  for (const outcome::read_end& end : came_to.reads) {
    if (end.error) {
      at.answers.read_over(end.node, end.request);
    } else if (auto fault = at.answers.read_answered(end.node, end.request, end.result)) {
      return fault;
    }
  }
  std::erase_if(at.ended, [&](const auto& life) { return !is_replica(at.chosen.back(), life.first); });
  if (auto fault = check_logs(at)) return fault;
  return check_leases(at);
}

// The authority over the views of a small chain, and the invariants of views and logs.

using namespace replication;

// --- the register ---

bool views_setup::holds_lease(const actor& one) noexcept {
  const time_point until = one.core.serving().lease_until;
  return until > one.now && until != time_point::max();
}

/// Whether no replica in `whom` has a lease of an epoch before this one, or can still get one from a yes that was
/// given. An empty `whom` means all replicas.
bool views_setup::are_without_lease(const state& at, const std::vector<replica_id>& whom, std::uint64_t before) {
  const auto is_meant = [&](const replica_id& who) {
    return whom.empty() || std::find(whom.begin(), whom.end(), who) != whom.end();
  };
  for (const auto& each : at.nodes) {
    if (each == nullptr || !is_meant(each->core.self())) continue;
    if (each->core.in_force().epoch < before && holds_lease(*each)) return false;
  }
  return std::none_of(at.questions.begin(), at.questions.end(), [&](const question& each) {
    const auto* renewal = std::get_if<authority_renew>(&each.asked);
    const bool may_count = renewal != nullptr && each.answer && renewal->epoch < before;
    return may_count && std::get<authority_renewed>(*each.answer).yes && is_meant(at.nodes[each.node]->core.self());
  });
}

/// A tail's gate ends in the same time as a lease. So this time may pass at a tail only after the leases have ended
/// that its gate waits for.
bool views_setup::lease_may_fall(const state& at, std::size_t node) {
  if (at.nodes[node] == nullptr || !holds_lease(*at.nodes[node])) return false;
  return time_may_pass(at, node);
}

bool views_setup::time_may_pass(const state& at, std::size_t node) {
  const core& here = at.nodes[node]->core;
  const view& now = here.in_force();
  const bool is_tail = !now.replicas.empty() && now.replicas.back().id == here.self();
  if (!is_tail || here.opening().is_open() || !has_gate(now)) return true;
  std::vector<replica_id> left_out = now.readers;
  std::erase_if(left_out, [&](const replica_id& reader) { return is_replica(now, reader); });
  return are_without_lease(at, left_out, now.epoch);
}

bool views_setup::may_decide(const state& at, const question& one) const {
  const auto* quiet = std::get_if<authority_quiet>(&one.asked);
  if (quiet == nullptr) return true;
  return quiet->chosen_in.round <= at.chosen.size() && are_without_lease(at, quiet->whom, quiet->epoch);
}

void views_setup::decide(state& at, std::size_t which) const {
  question& one = at.questions[which];
  const auto chosen = [](const view& which_one) {
    return chosen_view{which_one, {.round = which_one.epoch, .proposer = {}, .incarnation = 0}};
  };
  const view& newest = at.chosen.back();
  if (const auto* read = std::get_if<authority_read>(&one.asked)) {
    one.answer = authority_view{.id = read->id, .newest = chosen(newest), .fences = scope_.fences};
    for (question& other : at.questions) {
      const auto* cas = std::get_if<authority_cas>(&other.asked);
      const bool is_before = cas != nullptr && other.node == one.node && !other.answer && cas->id < read->id;
      if (scope_.fences && is_before) other.is_void = true;
    }
    std::erase_if(at.questions, [](const question& each) { return each.is_void && each.is_given_up; });
    return;
  }
  if (const auto* renewal = std::get_if<authority_renew>(&one.asked)) {
    const bool yes = renewal->epoch == newest.epoch && is_replica(newest, at.nodes[one.node]->core.self());
    one.answer = authority_renewed{.id = renewal->id, .yes = yes};
    return;
  }
  if (const auto* quiet = std::get_if<authority_quiet>(&one.asked)) {
    one.answer = authority_quieted{.id = quiet->id, .yes = true};
    return;
  }
  using fate = authority_cas_done::outcome;
  const auto cas = std::get<authority_cas>(one.asked);
  if (one.is_void) {
    one.answer = authority_cas_done{.id = cas.id, .what = fate::unknown, .now = {}};
  } else if (cas.expected == newest.epoch) {
    at.chosen.push_back(cas.next);
    one.answer = authority_cas_done{.id = cas.id, .what = fate::chosen, .now = chosen(cas.next)};
  } else {
    one.answer = authority_cas_done{.id = cas.id, .what = fate::refused, .now = chosen(newest)};
  }
  if (one.is_given_up) at.questions.erase(at.questions.begin() + static_cast<std::ptrdiff_t>(which));
}

// --- invariants ---

/// Records which records are committed, as far as that is visible. Each log position has only one.
std::optional<std::string> views_setup::note_commits(state& at, const actor& before, const actor& after) {
  const bool is_same_life = before.core.self() == after.core.self();
  const std::uint64_t first = is_same_life ? before.core.serving().commit : 0;
  const std::uint64_t last = after.core.serving().commit;
  const bool stayed_frozen = before.core.opening().is_frozen() && after.core.opening().is_frozen() &&
                             before.core.counters().freezes == after.core.counters().freezes &&
                             before.core.in_force().epoch == after.core.in_force().epoch;
  if (stayed_frozen && last > first) return "I9: a tail commits while it is frozen";
  for (std::uint64_t seq = first + 1; seq <= last; ++seq) {
    std::uint64_t epoch = 0;
    if (seq == after.core.log().committed().seq) epoch = after.core.log().committed().epoch;
    if (before.core.log().holds(seq)) epoch = before.core.log().at(seq).record.epoch;
    for (const auto& other : at.nodes) {
      if (epoch == 0 && other != nullptr && other->core.log().holds(seq))
        epoch = other->core.log().at(seq).record.epoch;
    }
    if (at.committed.size() < seq) at.committed.resize(seq);
    std::uint64_t& known = at.committed[seq - 1];
    if (known == 0) known = epoch;
    if (epoch != 0 && known != epoch) return "I4: two records are committed at one place";
  }
  return std::nullopt;
}

std::optional<std::string> views_setup::check_logs(const state& at) {
  std::map<replica_id, const core*> running;
  for (const auto& each : at.nodes) {
    if (each == nullptr) continue;
    const view& here = each->core.in_force();
    if (here.epoch > at.chosen.size()) return "I1: a view is in force that was not chosen";
    if (here.epoch > 0 && !(here == at.chosen[here.epoch - 1])) return "I1: another view is in force than was chosen";
    running.emplace(each->core.self(), &each->core);
  }
  for (const auto& [who, above] : running) {
    const std::vector<member>& in = above->in_force().replicas;
    const auto place = std::find_if(in.begin(), in.end(), [wanted = who](const member& m) { return m.id == wanted; });
    if (place == in.end() || place + 1 == in.end()) continue;
    const auto below = running.find((place + 1)->id);
    if (below == running.end() || below->second->in_force().epoch != above->in_force().epoch) continue;
    const version last = below->second->log().last();
    if (last.seq > 0 && !above->log().knows(last) && last.seq > above->log().committed().seq) {
      return "I3: a replica holds what its predecessor does not";
    }
  }
  if (at.committed.empty()) return std::nullopt;
  const version newest{at.committed.back(), at.committed.size()};
  for (const member& each : at.chosen.back().replicas) {
    const auto alive = running.find(each.id);
    const auto over = at.ended.find(each.id);
    if (alive == running.end() && over == at.ended.end()) continue;  // it has not learned of its own admission yet
    const log& records = alive != running.end() ? alive->second->log() : over->second;
    if (!records.knows(newest)) return "I4: a replica of the newest view lacks what was committed";
  }
  return std::nullopt;
}

/// Once a tail has opened, no replica that its view leaves out holds a lease of an earlier epoch.
std::optional<std::string> views_setup::check_leases(const state& at) {
  for (const auto& tail : at.nodes) {
    if (tail == nullptr || !tail->core.opening().is_open()) continue;
    const view& now = tail->core.in_force();
    for (const auto& other : at.nodes) {
      if (other == nullptr || other->core.in_force().epoch >= now.epoch || !holds_lease(*other)) continue;
      if (!is_replica(now, other->core.self())) return "I6: a tail has opened, and who is left out holds a lease";
    }
  }
  return std::nullopt;
}

// --- the state ---

std::uint64_t views_setup::hash_of(const state& at, const question& one) {
  detail::state_hash into;
  into.add(one.node).add(one.answer.has_value()).add(one.is_void).add(one.is_given_up);
  if (one.is_given_up) {
    into.add(one.asked.index());
  } else {
    into.add(at.nodes[one.node]->core.hash_of(one.asked));
  }
  if (const auto* cas = std::get_if<authority_cas>(&one.asked)) hash_view(cas->next, into.add(cas->expected));
  if (const auto* renewal = std::get_if<authority_renew>(&one.asked)) into.add(renewal->epoch);
  if (const auto* quiet = std::get_if<authority_quiet>(&one.asked)) {
    into.add(quiet->epoch).add(quiet->chosen_in.round).add(quiet->whom.size());
    for (const replica_id& each : quiet->whom) into.add(each.node).add(each.incarnation);
  }
  if (!one.answer) return into.value();
  if (const auto* told = std::get_if<authority_view>(&*one.answer)) into.add(told->newest.view.epoch);
  if (const auto* told = std::get_if<authority_cas_done>(&*one.answer)) {
    into.add(told->what).add(told->now ? told->now->view.epoch : 0);
  }
  if (const auto* told = std::get_if<authority_renewed>(&*one.answer)) into.add(told->yes);
  return into.value();
}

void views_setup::hash_view(const view& one, detail::state_hash& into) {
  into.add(one.replicas.size()).add(one.learners.size()).add(one.readers.size());
  for (const auto* list : {&one.replicas, &one.learners}) {
    for (const member& m : *list) into.add(m.id.node).add(m.id.incarnation);
  }
  for (const replica_id& each : one.readers) into.add(each.node).add(each.incarnation);
}

std::uint64_t views_setup::hash(const state& at) const {
  detail::state_hash into;
  for (const auto& each : at.nodes) into.add(each == nullptr ? 0 : each->hash);
  at.network.hash(into);
  // Any of them may be next, so their order does not matter.
  std::uint64_t questions = 0;
  for (const question& each : at.questions) questions += hash_of(at, each);
  into.add(at.questions.size()).add(questions);
  into.add(at.chosen.size());
  for (const view& each : at.chosen) hash_view(each, into);
  into.add(at.ended.size());
  for (const auto& [who, records] : at.ended) {
    detail::state_hash life = coarse();
    records.hash(life.add(who.node).add(who.incarnation), time_point::max());
    into.add(life.value());
  }
  into.add(at.committed.size());
  for (const std::uint64_t epoch : at.committed) into.add(epoch);
  at.answers.hash(into);
  into.add(at.writes_asked).add(at.reads_left);
  into.add(at.left.doubts).add(at.left.crashes).add(at.left.resends).add(at.left.give_ups).add(at.left.thaws);
  return into.value();
}

}  // namespace artillery::sim
