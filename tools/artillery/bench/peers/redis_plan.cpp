#include "bench/peers/redis_plan.hpp"

#include <algorithm>

#include "admin/text/printable.hpp"
#include "exit_code.hpp"
#include "notation.hpp"

namespace tool::bench {
namespace {

/// Returns an empty text if INFO has no such field. The first line of INFO is a heading.
std::string info_field(const redis_facts& facts, const std::string& name) {
  constexpr std::size_t columns_max = 256;
  const std::size_t line = facts.info.find('\n' + name + ':');
  if (line == std::string::npos) return {};
  const std::string_view rest = std::string_view{facts.info}.substr(line + name.size() + 2);
  return artillery::admin::printable(rest.substr(0, rest.find_first_of("\r\n")), columns_max);
}

std::uint64_t info_number(const redis_facts& facts, const std::string& name) {
  return parse_number(info_field(facts, name)).value_or(0);
}

bool is_artillery(const redis_facts& facts) {
  return !info_field(facts, "artillery_version").empty();
}

bool has_append_only_file(const redis_facts& facts) {
  return info_field(facts, "aof_enabled") == "1";
}

bool always_syncs(const redis_facts& facts) {
  return has_append_only_file(facts) && facts.appendfsync == "always" && !facts.skips_fsync_in_rewrites;
}

bool can_evict(const redis_facts& facts) {
  return info_number(facts, "maxmemory") != 0 && info_field(facts, "maxmemory_policy") != "noeviction";
}

/// The policies `volatile-*` evict only keys that expire, which those of a run do not.
bool can_evict_own_keys(const redis_facts& facts) {
  return can_evict(facts) && !info_field(facts, "maxmemory_policy").starts_with("volatile-");
}

/// A replica that still receives its first copy is connected, but has no writes.
std::size_t online_replicas(const redis_facts& facts) {
  constexpr std::uint64_t replicas_max = 1000;
  const std::uint64_t connected = std::min(info_number(facts, "connected_slaves"), replicas_max);
  std::size_t online = 0;
  for (std::uint64_t i = 0; i < connected; ++i) {
    const std::string line = info_field(facts, "slave" + std::to_string(i));
    if (line.empty() || line.find("state=online") != std::string::npos) ++online;
  }
  return online;
}

/// artillery replies when all replicas have a write, so WAIT would add nothing.
void plan_for_artillery(const redis_facts& facts, redis_wait wait, const run_scope& scope, redis_plan& plan) {
  if (scope.has_scans)
    throw failure{exit_code::failed,
                  "scans need a sorted set, which artillery's Redis port lacks: leave out --target, or choose a "
                  "workload without scans"};
  if (wait == redis_wait::fsync)
    throw failure{exit_code::failed, "--redis-wait fsync: artillery's Redis port has no WAITAOF: leave the option out"};
  plan.limits.limit_room(info_number(facts, "maxmemory") * std::max<std::uint64_t>(1, info_number(facts, "chains")),
                         info_number(facts, "used_memory_dataset"), "the agents' --memory-max");
}

void require_single_primary(const redis_facts& facts) {
  if (info_field(facts, "cluster_enabled") == "1")
    throw failure{exit_code::failed, "--target: Redis Cluster is not supported: give a primary without cluster mode"};
  if (const std::string host = info_field(facts, "master_host"); !host.empty())
    throw failure{exit_code::failed, "--target: the server is a replica: give its primary, which is " + host +
                                         " at port " + info_field(facts, "master_port")};
  if (info_field(facts, "role") != "master")
    throw failure{exit_code::failed,
                  "--target: INFO does not report a primary: give a primary, not a Sentinel or proxy"};
}

void plan_for_redis(const redis_facts& facts, const peer_options& wanted, redis_plan& plan) {
  require_single_primary(facts);
  if (can_evict(facts) && !wanted.allows_eviction)
    throw failure{exit_code::failed,
                  "the server has maxmemory with the policy " + info_field(facts, "maxmemory_policy") +
                      ", so the load could evict the keys of other clients. Set `maxmemory-policy noeviction`, or "
                      "accept that with --allow-eviction"};
  const std::size_t replicas = online_replicas(facts);
  if (wanted.wait == redis_wait::fsync &&
      !(facts.has_waitaof && has_append_only_file(facts) && facts.appendfsync != "no"))
    throw failure{exit_code::failed,
                  "--redis-wait fsync: needs WAITAOF (Valkey, or Redis 7.2), `appendonly yes`, and an appendfsync "
                  "other than `no`. Change the server, or leave the option out"};
  if (wanted.wait == redis_wait::replicas && replicas == 0)
    throw failure{exit_code::failed,
                  "--redis-wait replicas: the server has no connected replica: start one, or leave the option out"};
  plan.awaited_replicas = wanted.wait == redis_wait::none ? 0 : replicas;
  // With `appendfsync everysec`, WAITAOF would measure the server's timer.
  plan.awaits_fsync = wanted.wait == redis_wait::fsync || (wanted.wait == redis_wait::automatic && facts.has_waitaof &&
                                                           always_syncs(facts) && replicas != 0);
  if (plan.awaited_replicas != 0 || plan.awaits_fsync) plan.limits.connections_per_client = 3;
  if (can_evict_own_keys(facts)) return;
  const std::uint64_t used = can_evict(facts) ? 0 : info_number(facts, "used_memory");
  plan.limits.limit_room(info_number(facts, "total_system_memory"), used, "the server's memory");
  plan.limits.limit_room(info_number(facts, "maxmemory"), used, "the server's maxmemory");
}

/// A connection is idle for at most two intervals. A proxy may have a timeout even if the server has none.
artillery::duration ping_interval_for(const redis_facts& facts) {
  constexpr std::uint64_t hidden_seconds = 2;
  constexpr std::uint64_t seconds_max = 20;
  const std::uint64_t seconds = facts.idle_seconds.value_or(is_artillery(facts) ? 0 : hidden_seconds);
  return std::chrono::milliseconds{250} * (seconds == 0 ? seconds_max : std::min(seconds, seconds_max));
}

std::string redis_guarantees(const redis_facts& facts, const redis_plan& plan, std::size_t replicas) {
  std::string policy = facts.appendfsync.empty() ? "unknown" : artillery::admin::printable(facts.appendfsync);
  if (facts.skips_fsync_in_rewrites) policy += ", except during rewrites";
  const std::string others = std::to_string(replicas) + (replicas == 1 ? " replica" : " replicas");
  std::string text = plan.awaits_fsync ? "Writes: fsynced" : "Writes: acknowledged";
  text += " by the primary (" + (has_append_only_file(facts) ? "appendfsync " + policy : "no append-only file") + ')';
  if (replicas == 0)
    text += ", which has no replicas";
  else if (plan.awaited_replicas == 0)
    text += ", and copied asynchronously to " + others;
  else
    text += " and " + others + (plan.awaits_fsync ? " (WAITAOF)" : " (WAIT; fsync unknown)");
  text += replicas == 0 ? ". Reads: at the primary."
                        : ". Reads: at the primary; may return writes that no replica has yet.";
  return can_evict(facts) ? text + " Keys may be evicted." : text;
}

}  // namespace

redis_plan plan_redis_run(const redis_facts& facts, const peer_options& wanted, const run_scope& scope) {
  redis_plan plan{.description = {},
                  .ping_interval = ping_interval_for(facts),
                  .evicted_before = info_number(facts, "evicted_keys")};
  if (is_artillery(facts))
    plan_for_artillery(facts, wanted.wait, scope, plan);
  else
    plan_for_redis(facts, wanted, plan);
  if (const std::uint64_t most = info_number(facts, "maxclients"); most != 0)
    plan.limits.connections_left = most - std::min(most, info_number(facts, "connected_clients"));
  plan.limits.connections_setting = is_artillery(facts) ? "the agent's limit on open files" : "the server's maxclients";
  plan.description = describe_redis_run(facts, plan);
  return plan;
}

system_description describe_redis_run(const redis_facts& facts, const redis_plan& plan) {
  std::size_t replicas = online_replicas(facts);
  if (is_artillery(facts))
    return {.name = "artillery, Redis port",
            .version = info_field(facts, "artillery_version"),
            .guarantees = "Writes: acknowledged by every replica (" + std::to_string(replicas + 1) +
                          "); fsync unknown. Reads: linearizable.",
            .replicas = replicas + 1,
            .changes = info_number(facts, "chain_epoch") + info_number(facts, "chain_epoch_sum")};
  // Writes do not wait for a replica that has connected since the start.
  if (plan.awaited_replicas != 0) replicas = std::min(replicas, plan.awaited_replicas);
  const bool is_valkey = !info_field(facts, "valkey_version").empty();
  const std::string version = info_field(facts, is_valkey ? "valkey_version" : "redis_version");
  const std::uint64_t evicted = info_number(facts, "evicted_keys");
  return {.name = is_valkey ? "Valkey" : "Redis",
          .version = version.empty() ? "unknown" : version,
          .guarantees = redis_guarantees(facts, plan, replicas),
          .replicas = replicas + 1,
          .is_durable = always_syncs(facts) || plan.awaits_fsync,
          // Each replica that reconnects counts here.
          .changes = info_number(facts, "sync_full") + info_number(facts, "sync_partial_ok"),
          .evicted_keys = evicted - std::min(evicted, plan.evicted_before),
          .may_miss = can_evict_own_keys(facts)};
}

}  // namespace tool::bench
