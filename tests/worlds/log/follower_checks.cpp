#include "worlds/log/follower_checks.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

namespace {

/// Returns whether all entries have succeeded.
bool writes_entries(world& where, log_users& users, const machine& at, std::size_t count) {
  std::vector<log_users::outcome> calls(count);
  for (auto& each : calls) each = users.submit(at, 0);
  const auto has_ended = [](const log_users::outcome& each) { return each->has_value(); };
  for (const time_point end = where.now() + 2 * log_users::timeout;
       where.now() < end && !std::ranges::all_of(calls, has_ended);)
    where.run_for(5ms);
  return std::ranges::all_of(calls, [](const auto& each) { return *each && !(*each)->error; });
}

/// A lost packet may delay some of the entries. Reports alone would delay all but the first.
bool follows_promptly(world& where, log_users& users, const log_checks& checks, const machine& writer,
                      const machine& follower) {
  int prompt = 0;
  for (int round = 0; round < 8 && prompt < 2; ++round) {
    if (!writes_entries(where, users, writer, 1)) return true;
    const std::uint64_t index = checks.newest().index;
    where.run_for(100ms);
    prompt = log_status_at(&follower).committed >= index ? prompt + 1 : 0;
    where.run_for(200ms);
  }
  return prompt == 2;
}

}  // namespace

bool check_followers(world& where, node_cluster& cluster, log_users& users, const std::vector<machine*>& machines) {
  const auto found = std::ranges::find_if(machines, is_follower);
  if (found == machines.end()) return false;
  machine& follower = **found;
  const machine& writer = **std::ranges::find_if_not(machines, is_follower);
  log_checks& checks = cluster.checks_of_log();
  cluster.note("followers_checked", follower);
  if (!follows_promptly(where, users, checks, writer, follower)) checks.fail(follower, "learns of new entries late");

  const std::uint64_t fault = detail::random{where.seed_for("followers")}.below(6);
  follower.ailments = {
      .entry_takes = 90ms, .disk_takes = fault == 0 ? 3s : 0s, .hangs = fault == 1, .throws = fault == 2};
  if (fault == 3) follower.process->modules().pause();
  const time_point began = where.now();
  constexpr int rounds = 8;  // the follower needs 14 s for them
  bool has_written = true;
  for (int round = 0; round < rounds && has_written; ++round) has_written = writes_entries(where, users, writer, 20);
  if (!has_written || where.now() > began + 7s) checks.fail(writer, "waits for the follower " + follower.config.name);
  if (fault == 3) follower.process->modules().resume();
  follower.ailments = {};
  return true;
}

}  // namespace artillery::sim
