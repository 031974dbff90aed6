#include "worlds/chains/simulated_table.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include "chains/table/root_rows.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using chains::table_reply;

void simulated_table::read(machine& from, const std::vector<std::string>& keys, duration timeout, handler done) {
  if (refused_ == from.index)
    return from.process->modules().schedule(world_.now() + timeout, [done] { done({errc::timed_out}); });
  const auto checked = [this, before = checks_.before_read(keys), done = std::move(done)](table_reply reply) {
    if (!reply.error) checks_.on_read(before, reply.rows);
    done(std::move(reply));
  };
  if (!from.config.chains.has_root)
    return ask_outside(from, [this, keys] { return outside_.read(keys); }, timeout, checked);
  const time_point deadline = from.clock.local(world_.now()) + timeout;
  const auto send = [asked = chains::root_query_of(keys), deadline](client_program& client, replication::request_id id,
                                                                    time_point now, network_effects& out) {
    const bool is_weak = chains::mutant(chains::chains_mutation::renews_by_weak_read);
    client.query(id, asked, is_weak ? replication::eventual : replication::strong, replication::routing::round_robin(),
                 deadline, now, out);
  };
  ask_root(from, send, deadline, [checked](const call_answer& answer) {
    ARTILLERY_INVARIANT(answer.query.found.cursor.empty());  // this table fits into one page
    table_reply reply{answer.error};
    chains::add_root_rows(answer.query.found, reply);
    checked(std::move(reply));
  });
}

void simulated_table::write(machine& from, chains::table_write what, duration timeout, handler done) {
  if (refused_ == from.index)
    return from.process->modules().schedule(world_.now() + timeout, [done] { done({errc::timed_out}); });
  checks_.before_write(what);
  const chains::table_write stamps = split_off_stamps(what);
  send_write(from, what, timeout, [this, &from, stamps, timeout, done = std::move(done)](const table_reply& reply) {
    done(reply);
    if (stamps.changes.empty() || !reply.applied) return;
    from.process->modules().schedule(
        world_.now() + std::chrono::milliseconds{random_.below(100)},
        [this, &from, stamps, timeout] { send_write(from, stamps, timeout, [](const table_reply&) {}); });
  });
}

void simulated_table::send_write(machine& from, const chains::table_write& what, duration timeout,
                                 const handler& done) {
  const auto serve = [this, what] {
    const bool is_applied = outside_.write(what);
    if (is_applied) checks_.on_applied(what, outside_.newest());
    return table_reply{.applied = is_applied};
  };
  if (!from.config.chains.has_root) return ask_outside(from, serve, timeout, done);
  const time_point deadline = from.clock.local(world_.now()) + timeout;
  const auto send = [plan = chains::root_plan_of(what), deadline](client_program& client, replication::request_id id,
                                                                  time_point now, network_effects& out) {
    client.execute(id, plan, deadline, now, out);
  };
  ask_root(from, send, deadline, [this, what, done](const call_answer& answer) {
    const auto error = answer.error ? answer.error : replication::decode_outcome(answer.outcome)->refusal.error;
    if (!error && answer.write.applied) checks_.on_applied(what, answer.write.version);
    done({.error = error, .applied = !error && answer.write.applied});
  });
}

/// As in a real node, a call waits until the root serves.
void simulated_table::ask_root(machine& from, const simulated_modules::client_input& input, time_point deadline,
                               const answer_handler& done) {
  static constexpr duration pause = std::chrono::milliseconds{100};
  from.process->call(input, [this, &from, input, deadline, done](const call_answer& answer) {
    if (answer.error != errc::not_serving || from.clock.local(world_.now() + pause) >= deadline) return done(answer);
    from.process->modules().schedule(world_.now() + pause,
                                     [this, &from, input, deadline, done] { ask_root(from, input, deadline, done); });
  });
}

// --- the table outside ---

void simulated_table::cut_off(std::set<std::size_t> machines, time_point until) {
  cut_off_ = std::move(machines);
  cut_until_ = until;
}

/// Some messages are late, so that others overtake them.
time_point simulated_table::arrival(const machine& at) {
  const std::uint64_t microseconds_max = random_.chance(1, 20) ? 400'000 : 4000;
  const time_point leaves = cut_off_.contains(at.index) ? std::max(world_.now(), cut_until_) : world_.now();
  return leaves + std::chrono::microseconds{1 + random_.below(microseconds_max)};
}

void simulated_table::ask_outside(machine& from, std::function<table_reply()> serve, duration timeout, handler done) {
  const auto end_call = [open = std::make_shared<handler>(std::move(done))](const table_reply& reply) {
    if (*open) std::exchange(*open, {})(reply);
  };
  from.process->modules().schedule(world_.now() + timeout, [end_call] { end_call({errc::timed_out}); });
  world_.schedule(arrival(from),
                  [this, &from, asker = std::weak_ptr{from.process}, serve = std::move(serve), end_call] {
                    const table_reply reply = serve();
                    if (const auto process = asker.lock())
                      process->modules().schedule(arrival(from), [end_call, reply] { end_call(reply); });
                  });
}

}  // namespace artillery::sim
