#include "bench/peers/redis_plan.hpp"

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

/// artillery replies when all replicas have a write, so WAIT would add nothing.
redis_plan plan_for_artillery(const redis_facts& facts, redis_wait wait, const run_scope& scope, std::size_t copies) {
  if (scope.has_scans)
    throw failure{exit_code::failed,
                  "scans need a sorted set, which artillery's Redis port lacks: leave out --target, or choose a "
                  "workload without scans"};
  if (wait == redis_wait::fsync)
    throw failure{exit_code::failed, "--redis-wait fsync: artillery's Redis port has no WAITAOF: leave the option out"};
  return {.description = {.name = "artillery, Redis port",
                          .version = info_field(facts, "artillery_version"),
                          .guarantees = "Writes: acknowledged by every replica (" + std::to_string(copies) +
                                        "); fsync unknown. Reads: linearizable.",
                          .replicas = copies}};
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

std::string redis_guarantees(const redis_plan& plan, std::size_t replicas, const std::string& persistence) {
  const std::string others = std::to_string(replicas) + (replicas == 1 ? " replica" : " replicas");
  std::string text = plan.awaits_fsync ? "Writes: fsynced" : "Writes: acknowledged";
  text += " by the primary (" + persistence + ')';
  if (replicas == 0)
    text += ", which has no replicas";
  else if (plan.awaited_replicas == 0)
    text += ", and copied asynchronously to " + others;
  else
    text += " and " + others + (plan.awaits_fsync ? " (WAITAOF)" : " (WAIT; fsync unknown)");
  return text + ". Reads: at the primary" + (replicas == 0 ? "." : "; may return writes that no replica has yet.");
}

}  // namespace

redis_plan plan_redis_run(const redis_facts& facts, redis_wait wait, const run_scope& scope) {
  const std::size_t replicas = parse_number(info_field(facts, "connected_slaves")).value_or(0);
  if (!info_field(facts, "artillery_version").empty()) return plan_for_artillery(facts, wait, scope, replicas + 1);
  require_single_primary(facts);
  const bool has_log = info_field(facts, "aof_enabled") == "1";
  const bool always_syncs = has_log && facts.appendfsync == "always" && !facts.skips_fsync_in_rewrites;
  if (wait == redis_wait::fsync && !(facts.has_waitaof && has_log && facts.appendfsync != "no"))
    throw failure{exit_code::failed,
                  "--redis-wait fsync: needs WAITAOF (Valkey, or Redis 7.2), `appendonly yes`, and an appendfsync "
                  "other than `no`. Change the server, or leave the option out"};
  if (wait == redis_wait::replicas && replicas == 0)
    throw failure{exit_code::failed,
                  "--redis-wait replicas: the server has no connected replica: start one, or leave the option out"};

  redis_plan plan;
  plan.awaited_replicas = wait == redis_wait::none ? 0 : replicas;
  // With `appendfsync everysec`, WAITAOF would measure the server's timer.
  plan.awaits_fsync = wait == redis_wait::fsync ||
                      (wait == redis_wait::automatic && facts.has_waitaof && always_syncs && replicas != 0);
  std::string policy = facts.appendfsync.empty() ? "unknown" : artillery::admin::printable(facts.appendfsync);
  if (facts.skips_fsync_in_rewrites) policy += ", except during rewrites";
  const bool is_valkey = !info_field(facts, "valkey_version").empty();
  const std::string version = info_field(facts, is_valkey ? "valkey_version" : "redis_version");
  plan.description = {
      .name = is_valkey ? "Valkey" : "Redis",
      .version = version.empty() ? "unknown" : version,
      .guarantees = redis_guarantees(plan, replicas, has_log ? "appendfsync " + policy : "no append-only file"),
      .replicas = replicas + 1,
      .is_durable = always_syncs || plan.awaits_fsync};
  return plan;
}

}  // namespace tool::bench
