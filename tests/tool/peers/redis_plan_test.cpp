#include "bench/peers/redis_plan.hpp"

#include "catch.hpp"
#include "exit_code.hpp"

using namespace tool::bench;

namespace {

redis_facts valkey_with(int replicas, const char* appendfsync) {
  return {
      "# Server\r\nredis_version:7.2.4\r\nvalkey_version:9.1.0\r\naof_enabled:1\r\nrole:master\r\nconnected_slaves:" +
          std::to_string(replicas) + "\r\n",
      appendfsync, true};
}

}  // namespace

TEST_CASE("by default, a write waits for the fsync of replicas if the primary always syncs", "[peers]") {
  const redis_plan plan = plan_redis_run(valkey_with(2, "always"), {"", redis_wait::automatic}, {});
  CHECK(plan.awaits_fsync);
  CHECK(plan.awaited_replicas == 2);
  CHECK(plan.description.name + ' ' + plan.description.version == "Valkey 9.1.0");
  CHECK(plan.description.guarantees.starts_with("Writes: fsynced by the primary (appendfsync always) and 2 replicas"));
  CHECK_FALSE(plan_redis_run(valkey_with(2, "everysec"), {"", redis_wait::automatic}, {}).awaits_fsync);
  CHECK_FALSE(plan_redis_run(valkey_with(0, "always"), {"", redis_wait::automatic}, {}).awaits_fsync);
}

TEST_CASE("a server that hides its configuration is not reported as durable", "[peers]") {
  const system_description found = plan_redis_run(valkey_with(1, ""), {"", redis_wait::automatic}, {}).description;
  CHECK_FALSE(found.is_durable);
  CHECK(found.guarantees.starts_with("Writes: acknowledged by the primary (appendfsync unknown) and 1 replica (WAIT;"));
}

TEST_CASE("a wait that the server cannot satisfy is refused", "[peers]") {
  CHECK_THROWS_AS(plan_redis_run(valkey_with(0, "always"), {"", redis_wait::replicas}, {}), tool::failure);
  CHECK_THROWS_AS(plan_redis_run(valkey_with(2, "no"), {"", redis_wait::fsync}, {}), tool::failure);
}

TEST_CASE("a server that can evict keys is refused without consent", "[peers]") {
  redis_facts facts = valkey_with(0, "no");
  const std::string policy = GENERATE("allkeys-lru", "volatile-ttl");
  facts.info += "maxmemory_policy:" + policy + "\r\n";
  CHECK_FALSE(plan_redis_run(facts, {}, {}).description.may_miss);  // it has no limit
  facts.info += "maxmemory:1000\r\n";
  CHECK_THROWS_WITH(plan_redis_run(facts, {}, {}), Catch::Contains(policy) && Catch::Contains("--allow-eviction"));
  CHECK(plan_redis_run(facts, {"", redis_wait::automatic, true}, {}).description.may_miss == (policy == "allkeys-lru"));
}

TEST_CASE("only the replicas that a write waits for count", "[peers]") {
  redis_facts facts = valkey_with(2, "always");
  facts.info += "slave0:ip=a,state=online,lag=0\r\nslave1:ip=b,state=wait_bgsave,lag=0\r\n";
  const redis_plan plan = plan_redis_run(facts, {}, {});
  CHECK(plan.awaited_replicas == 1);
  CHECK(describe_redis_run(valkey_with(2, "always"), plan).replicas == 2);
}
