#include "worlds/explorer/explore_chain.hpp"

#include <algorithm>

#include <string>
#include <string_view>
#include <utility>
#include "base/assert.hpp"
#include "base/codec/wire.hpp"
#include "sim/deadline_check.hpp"
#include "sim/protocols/older_release.hpp"
#include "worlds/chain/chain_checks.hpp"

namespace artillery::sim {

namespace {

explore_choice choice_of(explore_choice::kind what, std::size_t place, std::size_t first = 0, std::size_t second = 0) {
  return {what, static_cast<std::uint8_t>(place), static_cast<std::uint8_t>(first), static_cast<std::uint8_t>(second)};
}

void spend(std::uint8_t& budget) {
  if (budget != chain_budget::unlimited) --budget;
}

}  // namespace

// --- choices ---

void chain_setup::add_arrivals(const state& at, std::vector<explore_choice>& out) const {
  const auto& streams = at.network.streams();
  for (std::size_t i = 0; i < streams.size(); ++i) {
    for (const std::size_t end : {std::size_t{0}, std::size_t{1}}) {
      if (!streams[i].to[end].empty()) out.push_back(choice_of(kind::deliver, i, end));
    }
  }
  for (std::size_t i = 0; i < scope_.replicas; ++i) {
    const replica_actor* replica = running(at, i);
    if (replica != nullptr && replica->unsent) out.push_back(choice_of(kind::step, i, step_flush));
  }
  for (std::size_t i = 0; i < at.stepping.size(); ++i) {
    if (at.stepping[i].at != stepping_read::phase::waiting) out.push_back(choice_of(kind::step, i, step_read));
  }
  for (std::size_t node = 0; at.left.retries > 0 && node < nodes(); ++node) {
    if (retries(at, node)) out.push_back(choice_of(kind::expire, node, expire_retry));
  }
}

void chain_setup::add_requests(const state& at, std::vector<explore_choice>& out) const {
  if (at.writes_asked < scope_.writes.size() && at.clients.front() != nullptr) {
    out.push_back(choice_of(kind::ask, ask_write));
  }
  // All reads are alike, so only the next one is offered.
  for (std::size_t i = 0; at.reads_asked < scope_.reads && i < scope_.replicas; ++i) {
    if (!scope_.steps_reads || running(at, i) != nullptr) out.push_back(choice_of(kind::ask, ask_read, i));
  }
}

void chain_setup::add_faults(const state& at, std::vector<explore_choice>& out) const {
  const auto& streams = at.network.streams();
  for (std::size_t i = 0; at.left.cuts > 0 && i < streams.size(); ++i) {
    const explore_network::stream& s = streams[i];
    if (s.over[0] || s.over[1]) continue;
    for (std::size_t first = 0; first <= s.to[0].size(); ++first) {
      for (std::size_t second = 0; second <= s.to[1].size(); ++second) {
        out.push_back(choice_of(kind::cut, i, first, second));
      }
    }
  }
  for (std::size_t node = 0; node < nodes(); ++node) {
    const bool may_crash = is_replica(node)
                               ? at.left.replica_crashes > 0 && !at.down[node]
                               : at.left.client_crashes > 0 && node == scope_.replicas && at.clients.front() != nullptr;
    if (may_crash) {
      out.push_back(choice_of(kind::crash, node, 1));
      out.push_back(choice_of(kind::crash, node, 0));
    }
    const bool may_restart = is_replica(node) && at.down[node] && at.strangers[node] == nullptr;
    if (may_restart && at.left.restarts > 0) out.push_back(choice_of(kind::restart, node));
    if (at.left.hastened > 0 && deadline(at, node) && !retries(at, node)) out.push_back(choice_of(kind::hasten, node));
  }
}

void chain_setup::choices(const state& at, std::vector<explore_choice>& out) const {
  add_arrivals(at, out);
  const bool idle = out.empty();
  add_requests(at, out);
  if (idle && at.left.idle > 0 && !settled(at)) {
    for (std::size_t node = 0; node < nodes(); ++node) {
      if (deadline(at, node)) out.push_back(choice_of(kind::expire, node, expire_idle));
    }
  }
  add_faults(at, out);
}

// --- effects of a choice ---

std::optional<std::string> chain_setup::apply(state& at, const explore_choice& choice) const {
  outcome came_to;
  switch (choice.what) {
    case kind::deliver: {
      const explore_network::stream& stream = at.network.streams()[choice.place];
      const std::size_t node = stream.node(choice.first);
      const connection from = stream.as_seen_at(choice.first);
      receive(at, node, from, at.network.take(choice.place, choice.first), came_to);
      break;
    }
    case kind::step:
      if (choice.first == step_flush) {
        flush(at, choice.place, came_to);
      } else {
        step(at, choice.place, came_to);
      }
      break;
    case kind::expire:
      spend(choice.first == expire_idle ? at.left.idle : at.left.retries);
      expire(at, choice.place, came_to);
      break;
    case kind::hasten:
      spend(at.left.hastened);
      expire(at, choice.place, came_to);
      break;
    case kind::ask: ask(at, choice, came_to); break;
    case kind::cut:
      spend(at.left.cuts);
      at.network.cut(choice.place, choice.first, choice.second);
      break;
    case kind::crash:
      spend(is_replica(choice.place) ? at.left.replica_crashes : at.left.client_crashes);
      crash(at, choice.place, choice.first != 0);
      break;
    case kind::restart:
      spend(at.left.restarts);
      restart(at, choice.place, came_to);
      break;
    case kind::lose:
    case kind::duplicate: break;  // only for datagrams: there are none here
  }
  return judge(at, came_to);
}

std::optional<std::string> chain_setup::judge(state& at, const outcome& came_to) const {
  if (came_to.fault) return came_to.fault;
  if (!at.down[0]) {
    if (auto fault = at.monitor.observe(at.members[0]->core.log())) return fault;
  }
  if (auto fault = check_members(at)) return fault;
  std::uint64_t held_by_all = ~std::uint64_t{0};
  for (const auto& each : at.members) held_by_all = std::min(held_by_all, each->core.log().last_seq());
  for (const read_answer& answer : came_to.reads) {
    const auto number = static_cast<std::size_t>(answer.request);
    std::erase_if(at.stepping, [&](const stepping_read& read) { return read.operation == number; });
    if (answer.error) {
      at.monitor.abandoned(number);
    } else if (auto fault = at.monitor.read_answered(number, answer.result, held_by_all)) {
      return fault;
    }
  }
  for (const write_answer& answer : came_to.writes) {
    const auto number = static_cast<std::size_t>(answer.request);
    if (number >= scope_.writes.size()) continue;  // the write that opened the session
    if (answer.error) {
      at.monitor.abandoned(number);
    } else if (auto fault = at.monitor.write_answered(number, scope_.writes[number], answer.result, held_by_all)) {
      return fault;
    }
  }
  return std::nullopt;
}

std::optional<std::string> chain_setup::check_members(const state& at) const {
  chain_members members(scope_.replicas);
  for (std::size_t i = 0; i < scope_.replicas; ++i) {
    const auto& member = at.members[i];
    members[i].objects = {member, &member->objects};
    look_at(member->core, members[i]);
  }
  for (const auto check :
       {check_prefix_order, check_equal_prefixes, check_commit_order, check_committed_held_by_all, check_no_hole}) {
    if (auto fault = check(members)) return fault;
  }
  return settled(at) ? check_converged(members) : std::nullopt;
}

/// Whether all members are up, nothing is in progress, and no client waits.
bool chain_setup::settled(const state& at) const {
  const std::size_t members = scope_.replicas;
  const auto present = static_cast<std::size_t>(
      std::count_if(at.clients.begin(), at.clients.end(), [](const auto& client) { return client != nullptr; }));
  const std::size_t links = 2 * (members - 1) + members * present;
  return std::none_of(at.down.begin(), at.down.end(), [](bool down) { return down; }) && at.network.quiet() &&
         at.network.streams().size() == links && !at.monitor.waits() &&
         std::none_of(at.members.begin(), at.members.end(), [](const auto& each) { return each->unsent; });
}

/// Continues as an ordinary run does, until nothing happens by itself any more.
void chain_setup::settle(state& at) const {
  std::vector<explore_choice> next;
  for (add_arrivals(at, next); !next.empty(); add_arrivals(at, next)) {
    const auto fault = apply(at, next.front());
    ARTILLERY_INVARIANT(!fault);
    next.clear();
  }
}

std::optional<std::string> chain_setup::check_end(const state& at) const {
  const bool whole = std::none_of(at.down.begin(), at.down.end(), [](bool down) { return down; });
  if (whole && !settled(at)) return "the chain is whole, time has passed, and somebody still waits";
  return std::nullopt;
}

std::uint64_t chain_setup::hash(const state& at) const {
  detail::state_hash into;
  for (const auto& each : at.members) into.add(each->hash);
  for (const auto& each : at.strangers) into.add(each == nullptr ? 0 : each->hash);
  for (const auto& each : at.clients) into.add(each == nullptr ? 0 : each->hash);
  for (const bool down : at.down) into.add(down);
  at.network.hash(into);
  at.monitor.hash(into);
  into.add(at.stepping.size());
  for (const stepping_read& read : at.stepping) {
    into.add(read.operation).add(read.replica).add(read.at).add(read.noted.epoch).add(read.noted.commit);
    into.add(read.found.version.seq);
  }
  const chain_budget& left = at.left;
  into.add(at.writes_asked).add(at.reads_asked).add(left.cuts).add(left.client_crashes).add(left.replica_crashes);
  into.add(left.restarts).add(left.hastened).add(left.idle).add(left.retries);
  return into.value();
}

// How the cores of a small chain are driven. A step copies the core that it concerns, and passes its effects to the
// network.

using namespace std::chrono_literals;
using namespace replication;

namespace {

/// Length of a pause before a retry. Deadlines that are no further away may pass at any moment.
constexpr duration pause = 1ns;

/// Request number of the write that opens the session. Those of the operations count from 0.
constexpr request_id first_request = 1'000;

}  // namespace

// --- effects ---

class chain_setup::replica_sink final : public core_effects {
public:
  replica_sink(explore_network& network, std::size_t node, time_point now, outcome& came_to)
      : network_{network}, node_{static_cast<std::uint8_t>(node)}, now_{now}, came_to_{came_to} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    if (is_settings(header)) return;  // all are the same: they would only multiply the possible orders of events
    network_.send(node_, to, joined(header, body));
  }
  void open(std::uint64_t number, const endpoint& to) override {
    network_.open(node_, number, explore_network::node_at(to));
  }
  void close(std::uint64_t number) override { network_.close(node_, number); }
  void persist(operation, std::span<const bytes>) override {}
  void deliver(event told) override {
    // No member loses its data. So no replica may conclude that its successor has.
    if (told.what == event::kind::fenced) came_to_.fault = "a successor is fenced off that is as it should be";
  }
  void answer(request_id request, std::error_code error, const read_result& result) override {
    came_to_.reads.push_back({request, error, result});
  }
  void changed(request_id /*request*/, std::error_code /*error*/) override {}
  void ask(const authority_question& /*question*/) override {}
  time_point sample_clock() override { return now_; }

private:
  explore_network& network_;
  std::uint8_t node_;
  time_point now_;
  outcome& came_to_;
};

class chain_setup::client_sink final : public client_effects {
public:
  client_sink(explore_network& network, std::size_t node, outcome& came_to)
      : network_{network}, node_{static_cast<std::uint8_t>(node)}, came_to_{came_to} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    if (is_settings(header)) return;
    network_.send(node_, to, joined(header, body));
  }
  void open(std::uint64_t number, const endpoint& to) override {
    network_.open(node_, number, explore_network::node_at(to));
  }
  void close(std::uint64_t number) override { network_.close(node_, number); }
  void persist(operation, std::span<const bytes>) override {}
  void answer(request_id request, std::error_code error, const read_result& result) override {
    came_to_.reads.push_back({request, error, result});
  }
  void answer(request_id request, std::error_code error, const write_result& result) override {
    came_to_.writes.push_back({request, error, result});
  }

private:
  explore_network& network_;
  std::uint8_t node_;
  outcome& came_to_;
};

// --- nodes ---

view chain_setup::view() const {
  replication::view chain;
  chain.chain = 1;
  chain.epoch = 1;
  for (std::size_t i = 0; i < scope_.replicas; ++i) {
    chain.replicas.push_back({{{1, i + 1}, 1}, explore_network::address_of(i)});
  }
  return chain;
}

std::shared_ptr<chain_setup::replica_actor> chain_setup::make_replica(std::size_t position,
                                                                      std::uint64_t incarnation) const {
  replica_config config;
  config.self = {{1, position + 1}, incarnation};
  config.value_size_max = 64;
  config.history_bytes_max = 0;
  config.silence_max = 1h;
  config.stopped_after = 1h;
  config.reconnect_min = config.reconnect_max = pause;
  const detail::random seed{(incarnation << 8U) + position};
  return std::make_shared<replica_actor>(
      replica_actor{.core = replication::core{config, seed}, .objects = {}, .now = {}, .published = {}});
}

std::shared_ptr<chain_setup::client_actor> chain_setup::make_client(std::size_t index) const {
  client_config config;
  for (std::size_t i = 0; i < scope_.replicas; ++i) config.replicas.push_back(explore_network::address_of(i));
  config.value_size_max = 64;
  config.silence_max = 1h;
  config.attempt_timeout = 1s;
  config.retry_min = config.retry_max = config.reconnect_min = config.reconnect_max = pause;
  const detail::random seed{1'000 + index};
  return std::make_shared<client_actor>(client_actor{.core = client_core{config, seed}, .now = {}});
}

std::shared_ptr<const chain_setup::replica_actor>* chain_setup::running(state& at, std::size_t position) noexcept {
  if (!at.down[position]) return &at.members[position];
  return at.strangers[position] == nullptr ? nullptr : &at.strangers[position];
}

const chain_setup::replica_actor* chain_setup::running(const state& at, std::size_t position) noexcept {
  return at.down[position] ? at.strangers[position].get() : at.members[position].get();
}

template <class Call>
void chain_setup::run_replica(state& at, std::size_t position, outcome& came_to, bool flushes, Call call) const {
  std::shared_ptr<const replica_actor>* place = running(at, position);
  if (place == nullptr) return;
  const auto actor = std::make_shared<replica_actor>(**place);
  const std::uint64_t committed = actor->core.serving().commit;
  replica_sink effects{at.network, position, actor->now, came_to};
  const step_context step_context{actor->now, actor->objects, effects};
  call(actor->core, step_context);
  actor->unsent = !flushes;
  if (flushes) {
    actor->core.flush(step_context);
    actor->published = actor->core.serving();
  }
  if (actor->core.serving().commit < committed) came_to.fault = "the watermark fell at " + name_of(position);
  detail::state_hash hash;
  hash.add(actor->core.hash(actor->now)).add(actor->published.epoch).add(actor->published.commit).add(actor->unsent);
  actor->objects.hash(hash);
  actor->hash = hash.value();
  *place = actor;
}

template <class Call>
void chain_setup::run_client(state& at, std::size_t index, outcome& came_to, Call call) const {
  if (at.clients[index] == nullptr) return;
  const auto actor = std::make_shared<client_actor>(*at.clients[index]);
  client_sink effects{at.network, scope_.replicas + index, came_to};
  call(actor->core, actor->now, effects);
  actor->hash = actor->core.hash(actor->now);
  at.clients[index] = actor;
}

void chain_setup::receive(state& at, std::size_t node, const connection& from, const explore_network::arrival& what,
                          outcome& came_to) const {
  const auto hand_in = [&](auto& core, auto&... rest) {
    switch (what.what) {
      case explore_network::arrival::kind::up: return core.link(from, link_state::up, rest...);
      case explore_network::arrival::kind::down: return core.link(from, link_state::down, rest...);
      case explore_network::arrival::kind::frame: return core.receive(from, what.content, rest...);
    }
  };
  if (is_replica(node)) {
    return run_replica(at, node, came_to, !scope_.gathers,
                       [&](core& replica, const step_context& step_context) { hand_in(replica, step_context); });
  }
  run_client(at, node - scope_.replicas, came_to,
             [&](client_core& client, time_point now, client_effects& effects) { hand_in(client, now, effects); });
}

std::optional<time_point> chain_setup::deadline(const state& at, std::size_t node) const {
  if (!is_replica(node)) {
    const auto& client = at.clients[node - scope_.replicas];
    return client == nullptr ? std::nullopt : client->core.next_deadline();
  }
  const replica_actor* replica = running(at, node);
  return replica == nullptr ? std::nullopt : replica->core.next_deadline();
}

time_point chain_setup::clock(const state& at, std::size_t node) const {
  return is_replica(node) ? running(at, node)->now : at.clients[node - scope_.replicas]->now;
}

bool chain_setup::retries(const state& at, std::size_t node) const {
  const auto due = deadline(at, node);
  return due && *due <= clock(at, node) + pause;
}

void chain_setup::expire(state& at, std::size_t node, outcome& came_to) const {
  const time_point due = std::max(clock(at, node), *deadline(at, node));
  if (is_replica(node)) {
    std::shared_ptr<const replica_actor>* place = running(at, node);
    const auto later = std::make_shared<replica_actor>(**place);
    later->now = due;
    *place = later;
    return run_replica(at, node, came_to, !scope_.gathers, [](core& replica, const step_context& step_context) {
      replica.expire(step_context);
      check_deadline_moved(replica, step_context.now);
    });
  }
  std::shared_ptr<const client_actor>& place = at.clients[node - scope_.replicas];
  const auto later = std::make_shared<client_actor>(*place);
  later->now = due;
  place = later;
  run_client(at, node - scope_.replicas, came_to, [](client_core& client, time_point now, client_effects& effects) {
    client.expire(now, effects);
    check_deadline_moved(client, now);
  });
}

void chain_setup::flush(state& at, std::size_t position, outcome& came_to) const {
  run_replica(at, position, came_to, true, [](core&, const step_context&) {});
}

void chain_setup::ask(state& at, const explore_choice& choice, outcome& came_to) const {
  if (choice.place == ask_write) {
    const std::size_t number = at.writes_asked++;
    at.monitor.asked(number);
    return run_client(at, 0, came_to, [&](client_core& client, time_point now, client_effects& effects) {
      client.write(number, scope_.writes[number], std::nullopt, now, effects);
    });
  }
  const std::size_t number = scope_.writes.size() + at.reads_asked++;
  at.monitor.asked(number);
  if (scope_.steps_reads) {
    at.stepping.push_back({.operation = static_cast<std::uint8_t>(number),
                           .replica = choice.first,
                           .noted = note(running(std::as_const(at), choice.first)->published),
                           .found = {}});
    return;
  }
  run_client(at, 1, came_to, [&](client_core& client, time_point now, client_effects& effects) {
    client.read(number, explore_object, strong, routing::to({1, choice.first + std::uint64_t{1}}), {}, std::nullopt,
                now, effects);
  });
}

void chain_setup::step(state& at, std::size_t which, outcome& came_to) const {
  stepping_read& read = at.stepping[which];
  const replica_actor& here = *running(std::as_const(at), read.replica);
  if (read.at == stepping_read::phase::noted) {
    read.found = fetch(here.objects, explore_object);
    read.at = stepping_read::phase::fetched;
    return;
  }
  if (check(here.published, read.noted, read.found, strong, here.now) == local_verdict::answer) {
    came_to.reads.push_back({read.operation, {}, result_of(read.found, {as_of(read.noted, read.found)}, true)});
    return;
  }
  read = {.operation = read.operation,
          .replica = read.replica,
          .at = stepping_read::phase::waiting,
          .noted = {},
          .found = {}};
  run_replica(at, read.replica, came_to, !scope_.gathers, [&](core& replica, const step_context& step_context) {
    replica.read(read.operation, explore_object, strong, {}, std::nullopt, step_context);
  });
}

void chain_setup::crash(state& at, std::size_t node, bool keeps_sent) const {
  at.network.crash(static_cast<std::uint8_t>(node), keeps_sent);
  if (!is_replica(node)) {
    at.clients[node - scope_.replicas].reset();
    for (std::size_t i = 0; i < scope_.writes.size(); ++i) at.monitor.abandoned(i);
    return;
  }
  at.down[node] = true;
  at.network.set_down(static_cast<std::uint8_t>(node), true, true);
  for (const stepping_read& read : at.stepping) {
    if (read.replica == node) at.monitor.abandoned(read.operation);
  }
  std::erase_if(at.stepping, [&](const stepping_read& read) { return read.replica == node; });
}

void chain_setup::restart(state& at, std::size_t position, outcome& came_to) const {
  at.network.set_down(static_cast<std::uint8_t>(position), false, false);
  at.strangers[position] = make_replica(position, 2);
  run_replica(at, position, came_to, true, [&](core& replica, const step_context& step_context) {
    replica.adopt(view(), duration::max(), step_context.now, step_context);
  });
}

chain_setup::state chain_setup::initial() const {
  state at;
  outcome came_to;
  at.monitor = explore_chain_monitor{scope_.writes.size() + scope_.reads};
  at.strangers.resize(scope_.replicas);
  at.down.resize(scope_.replicas);
  at.left = scope_.budget;
  for (std::size_t i = 0; i < scope_.replicas; ++i) at.members.push_back(make_replica(i, 1));
  for (std::size_t i = 0; i < clients(); ++i) at.clients.push_back(make_client(i));
  for (std::size_t i = 0; i < scope_.replicas; ++i) {
    run_replica(at, i, came_to, true, [&](core& replica, const step_context& step_context) {
      replica.adopt(view(), duration::max(), step_context.now, step_context);
    });
  }
  for (std::size_t i = 0; i < clients(); ++i) {
    run_client(at, i, came_to,
               [](client_core& client, time_point now, client_effects& effects) { client.start(now, effects); });
  }
  settle(at);
  // Writes another object, so that there is a session.
  run_client(at, 0, came_to, [](client_core& client, time_point now, client_effects& effects) {
    client.write(first_request, write::put("first", "write"), std::nullopt, now, effects);
  });
  settle(at);
  ARTILLERY_INVARIANT(settled(at) && !check_members(at));
  return at;
}

// Describes the events in a small chain in words.

using namespace replication;

namespace {

std::string words_of(const write_request& request) {
  switch (request.what) {
    case write_request::kind::plan: return "plan";
    case write_request::kind::put:
      return "write " + std::to_string(request.number) + " (" + std::string{request.value.text()} + ")";
    case write_request::kind::erase: return "write " + std::to_string(request.number) + " (erase)";
    case write_request::kind::open_session: return "open session";
    case write_request::kind::close_session: return "close session";
  }
  return {};
}

std::string words_of(const bytes& frame) {
  std::error_code error;
  const std::uint32_t cluster = detail::cluster_tag(replica_config{}.cluster);
  if (decode_hello(frame, cluster, error)) return "hello";
  if (const auto m = decode_welcome(frame, cluster, error)) {
    if (m->status != reply_status::ok) return "refusal";
    return "welcome (holds " + std::to_string(m->last.seq) + ", commit " + std::to_string(m->commit) + ")";
  }
  const auto header = decode_header(frame);
  switch (header ? header->kind : frame_kind::hello) {
    case frame_kind::append: {
      const auto records = decode_append(frame, frame.size());
      if (!records || records->empty()) return "append";
      return "append " + std::to_string(records->front().seq) + ".." + std::to_string(records->back().seq);
    }
    case frame_kind::ack: return "ack " + std::to_string(decode_ack(frame).value_or(watermark_ack{}).watermark);
    case frame_kind::watermark_query: return "watermark question";
    case frame_kind::watermark_reply: {
      const auto reply = decode_watermark_reply(frame);
      return "watermark " + std::to_string(reply ? reply->watermark : 0);
    }
    case frame_kind::read: return "read";
    case frame_kind::read_reply: {
      const auto reply = decode_read_reply(frame);
      return "answer of version " + std::to_string(reply ? reply->result.version.seq : 0) + " to a read";
    }
    case frame_kind::write: {
      const auto request = decode_write_request(frame);
      return request ? words_of(*request) : "write";
    }
    case frame_kind::write_reply: {
      const auto reply = decode_write_reply(frame);
      return "answer of version " + std::to_string(reply ? reply->result.version.seq : 0) + " to a write";
    }
    case frame_kind::ping: return "ping";
    case frame_kind::pong: return "pong";
    default: return "frame";
  }
}

}  // namespace

std::string chain_setup::name_of(std::size_t node) const {
  if (!is_replica(node)) return node == scope_.replicas ? "the writer" : "the reader";
  return "replica " + std::to_string(node);
}

std::string chain_setup::describe(const state& at, const explore_choice& choice) const {
  const auto stream = [&] {
    const explore_network::stream& s = at.network.streams()[choice.place];
    return "stream " + std::to_string(s.number) + " of " + name_of(s.opener) + " to " + name_of(s.acceptor);
  };
  switch (choice.what) {
    case kind::deliver: {
      const explore_network::stream& s = at.network.streams()[choice.place];
      const explore_network::arrival& first = s.to[choice.first].front();
      const std::string to = name_of(s.node(choice.first));
      if (first.what == explore_network::arrival::kind::up) return to + " hears that " + stream() + " is up";
      if (first.what == explore_network::arrival::kind::down) return to + " hears that " + stream() + " is down";
      return to + " receives " + words_of(first.content) + " on " + stream();
    }
    case kind::step: {
      if (choice.first == step_flush) return name_of(choice.place) + " sends what it gathered";
      const stepping_read& read = at.stepping[choice.place];
      const char* next = read.at == stepping_read::phase::noted ? " fetches the object" : " checks what it fetched";
      return "a read at " + name_of(read.replica) + next;
    }
    case kind::expire:
      return choice.first == expire_idle ? "nothing is under way, and time passes at " + name_of(choice.place)
                                         : name_of(choice.place) + " tries again";
    case kind::hasten: return "time passes at " + name_of(choice.place);
    case kind::ask: {
      if (choice.place == ask_read) return "a read is asked for at " + name_of(choice.first);
      const write& wanted = scope_.writes[at.writes_asked];
      const bool always = wanted.when.what() == condition::kind::always;
      return "the writer asks for a write (" + std::string{wanted.value.text()} + (always ? ")" : ", if absent)");
    }
    case kind::cut:
      return stream() + " breaks, after " + std::to_string(choice.first) + " more to its opener and " +
             std::to_string(choice.second) + " more to the other end";
    case kind::crash:
      return name_of(choice.place) + " crashes, " + (choice.first != 0 ? "and" : "but nothing of") +
             " what it sent arrives";
    case kind::restart: return name_of(choice.place) + " comes back as a stranger";
    case kind::lose:
    case kind::duplicate: break;
  }
  return {};
}

}  // namespace artillery::sim
