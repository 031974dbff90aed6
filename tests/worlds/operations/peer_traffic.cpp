#include "worlds/operations/peer_traffic.hpp"

#include <algorithm>
#include <chrono>
#include <variant>

#include "membership/knobs.hpp"

namespace artillery::sim::operations {

using namespace std::chrono_literals;

namespace {

/// Makes a call of membership whose result comes later.
template <class Call>
void call_membership(host_record& at, simulated_modules::reply_handler done, Call call) {
  simulated_modules& modules = at.at.process->modules();
  modules.with_membership([&modules, call, id = modules.expect_reply(std::move(done))](membership::core& cluster,
                                                                                       time_point now, auto& out) {
    if (const std::error_code error = call(cluster, id, now, out)) modules.reply(id, error);
  });
}

}  // namespace

peer_traffic::peer_traffic(site& where) : site_{where}, random_{where.random_for("traffic")} {
  site_.cluster.on_member = [this](machine& at, const membership::event& what) {
    on_event(site_.hosts[at.index], what);
  };
  const traffic_plan& traffic = site_.plan.traffic;
  each_pause(traffic.message_pause, &peer_traffic::send_messages);
  each_pause(traffic.event_pause, &peer_traffic::broadcast);
  each_pause(traffic.query_pause, &peer_traffic::ask);
  each_pause(traffic.search_pause, &peer_traffic::search);
}

void peer_traffic::each_pause(duration pause, void (peer_traffic::*what)()) {
  if (pause == 0s) return;
  site_.repeat(pause, [this, what] {
    if (awake_hosts().size() >= 2) (this->*what)();
    return true;
  });
}

bool peer_traffic::has_promises() const {
  const traffic_plan& traffic = site_.plan.traffic;
  return traffic.message_pause != 0s || traffic.event_pause != 0s || traffic.query_pause != 0s;
}

std::vector<host_record*> peer_traffic::awake_hosts() {
  return site_.hosts_where([](const host_record& each) { return each.is_awake() && each.is_in_cluster(); });
}

peer_traffic::process_id peer_traffic::process_of(const host_record& at) {
  return {at.at.index, at.at.process->started_at()};
}

peer_traffic::process_record& peer_traffic::record_of(const host_record& at) {
  return processes_.try_emplace(process_of(at), process_record{at.at.directory.id}).first->second;
}

bool peer_traffic::are_connected(const host_record& one, const host_record& other, time_point since) const {
  const auto is_calm = [&](const host_record& at) {
    if (!at.is_awake() || at.role != host_role::member) return false;
    const time_point disturbed_at = std::max({at.silent_until, at.moved_at, at.at.process->started_at()});
    return disturbed_at + (disturbed_at < formed_at_ ? 10s : connected_after) < since;
  };
  const bool have_firewalls = std::min(one.firewalled_until, other.firewalled_until) + connected_after >= since;
  // A twin takes the place of its original.
  return is_calm(one) && is_calm(other) && !have_firewalls && !site_.plan.has(step_kind::twin);
}

bytes peer_traffic::payload_of(const host_record& from, std::uint64_t number, std::size_t padding) {
  const auto [index, started_at] = process_of(from);
  return bytes{std::to_string(index) + ' ' + std::to_string(started_at.time_since_epoch().count()) + ' ' +
               std::to_string(number) + std::string(padding, ' ')};
}

// --- messages ---

/// The first member is the host of a game: it exchanges messages with each other one.
void peer_traffic::send_messages() {
  const std::vector<host_record*> all = awake_hosts();
  for (host_record* each : all) {
    if (each == all.front()) continue;
    send_message(*each, *all.front());
    send_message(*all.front(), *each);
  }
}

/// "Each takes only as much as it leaves free": beside a bulk transfer, a topic can count on one message, or on a
/// sixteenth of `messages_max`. A knob can make that fewer than a slow path holds.
void peer_traffic::send_message(host_record& from, host_record& to) {
  std::size_t& open = record_of(from).open_messages[to.at.index];
  const std::size_t share = membership::knobs::messages_max.value(membership::config{}.messages_max) / 16;
  const bool is_above_share = ++open > std::max<std::size_t>(share, 1);
  call_membership(
      from,
      [this, &from, &to, &open, is_above_share, sent_at = site_.now()](const detail::node_reply& reply) {
        --open;
        if (reply.error == errc::would_overflow && is_above_share) return;
        if (reply.error) on_failed_message(from, to, sent_at, reply.error);
      },
      [id = to.at.directory.id, payload = payload_of(from, ++record_of(from).messages)](
          membership::core& cluster, auto call, auto now, auto& out) {
        return cluster.send(call, id, "moves", payload, {}, now, out);
      });
}

void peer_traffic::on_failed_message(const host_record& from, const host_record& to, time_point sent_at,
                                     std::error_code error) {
  if (!are_connected(from, to, sent_at)) return;
  site_.verdicts.breach(promise::messages,
                        "a message from " + from.name() + " to " + to.name() + " fails: " + error.message());
}

void peer_traffic::send_bulk(const step& what) {
  detail::random random{what.seed};
  const std::vector<host_record*> all = awake_hosts();
  if (all.size() < 2) return;
  host_record& from = *all[1 + static_cast<std::size_t>(random.below(all.size() - 1))];
  host_record& to = *all.front();
  site_.cluster.note(name_of(what.kind), from.at);
  const bytes part{std::string(static_cast<std::size_t>(draw_scale(random, 4096, 65'536)), 'x')};
  for (std::uint64_t left = draw_scale(random, 8, 128); left > 0; --left) {
    call_membership(
        from, [](const auto&) {},
        [id = to.at.directory.id, part](membership::core& cluster, auto call, auto now, auto& out) {
          return cluster.send(call, id, "parts", part, {.timeout = 1min, .wait_for_room = true}, now, out);
        });
  }
}

// --- queries ---

void peer_traffic::ask() {
  std::vector<host_record*> all = awake_hosts();
  random_.shuffle(all);
  host_record& from = *all[0];
  host_record& to = *all[1];
  call_membership(
      from,
      [this, &from, &to, asked_at = site_.now()](const detail::node_reply& reply) {
        // A refusal tells the application that it has too many open queries.
        if (!reply.answers.empty() || reply.error == errc::would_overflow || !are_connected(from, to, asked_at)) return;
        site_.verdicts.breach(promise::queries, to.name() + " does not answer a query of " + from.name());
      },
      [id = to.at.directory.id](membership::core& cluster, auto call, auto now, auto& out) {
        return cluster.query(call, "load", {}, {.members = {id}}, now, out);
      });
}

/// "Who has this file?" Nobody has.
void peer_traffic::search() {
  call_membership(
      *draw_from(random_, awake_hosts()), [](const auto&) {},
      [timeout = site_.plan.traffic.search_timeout](membership::core& cluster, auto call, auto now, auto& out) {
        return cluster.query(call, "search", {}, {.timeout = timeout}, now, out);
      });
}

// --- events ---

void peer_traffic::broadcast() {
  if (!sends_events_) return;
  for (host_record* each : awake_hosts()) {
    const bool is_large = random_.chance(1, 4) && site_.plan.traffic.has_large_events;
    each->at.process->modules().with_membership(
        [this, each, is_large](membership::core& cluster, time_point now, auto& out) {
          std::uint64_t& sent = record_of(*each).events;
          const bytes payload = payload_of(*each, sent + 1, is_large ? 4000 : 0);
          if (cluster.has_room(payload.size()) && !cluster.broadcast("news", payload, now, out)) ++sent;
        });
  }
}

/// A receiver must have each event of a running sender that started after it had joined, or a gap.
void peer_traffic::check_events() {
  for (const host_record* from : awake_hosts()) {
    for (const host_record* to : awake_hosts()) {
      if (record_of(*to).joined_at >= from->at.process->started_at() || !are_connected(*from, *to, site_.now()))
        continue;
      const received& got = received_[{process_of(*from), process_of(*to)}];
      const std::uint64_t sent = record_of(*from).events;
      if (from == to || got.has_gap || got.events.size() == sent) continue;
      site_.verdicts.breach(promise::events, to->name() + " has " + std::to_string(got.events.size()) + " of " +
                                                 std::to_string(sent) + " events of " + from->name() + ", and no gap");
    }
  }
}

// --- the receivers ---

void peer_traffic::on_event(host_record& at, const membership::event& what) {
  if (std::holds_alternative<membership::joined>(what))
    record_of(at).joined_at = std::min(record_of(at).joined_at, site_.now());
  if (const auto* event = std::get_if<membership::user_event>(&what)) on_payload(at, event->payload, true);
  if (const auto* message = std::get_if<membership::message>(&what); message != nullptr && message->topic == "moves")
    on_payload(at, message->payload, false);
  if (const auto* gap = std::get_if<membership::gap>(&what)) {
    for (const auto& [sender, record] : processes_) {
      if (record.node == gap->origin) received_[{sender, process_of(at)}].has_gap = true;
    }
  }
  if (const auto* query = std::get_if<membership::query>(&what); query != nullptr && query->topic == "load") {
    at.at.process->modules().with_membership([asked = *query](membership::core& cluster, time_point now, auto& out) {
      static_cast<void>(cluster.answer(asked.origin, asked.number, "low", now, out));
    });
  }
}

void peer_traffic::on_payload(host_record& at, const bytes& payload, bool is_event) {
  std::string rest{payload.text().substr(0, 64)};
  const auto take_number = [&rest] {
    std::size_t length = 0;
    const std::uint64_t number = std::stoull(rest, &length);
    rest.erase(0, length);
    return number;
  };
  const auto index = static_cast<std::size_t>(take_number());
  const time_point started_at{duration{take_number()}};
  const std::uint64_t number = take_number();
  received& got = received_[{{index, started_at}, process_of(at)}];
  const std::uint64_t last =
      is_event ? (got.events.empty() ? 0 : *got.events.rbegin()) : std::exchange(got.last_message, number);
  if (is_event) got.events.insert(number);
  if (number > last) return;
  site_.verdicts.breach(is_event ? promise::events : promise::messages,
                        at.name() + " receives number " + std::to_string(number) + " of " + site_.hosts[index].name() +
                            " after " + std::to_string(last));
}

}  // namespace artillery::sim::operations
