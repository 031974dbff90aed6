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
  const redis_plan plan = plan_redis_run(valkey_with(2, "always"), redis_wait::automatic, {});
  CHECK(plan.awaits_fsync);
  CHECK(plan.awaited_replicas == 2);
  CHECK(plan.description.name + ' ' + plan.description.version == "Valkey 9.1.0");
  CHECK(plan.description.guarantees.starts_with("Writes: fsynced by the primary (appendfsync always) and 2 replicas"));
  CHECK_FALSE(plan_redis_run(valkey_with(2, "everysec"), redis_wait::automatic, {}).awaits_fsync);
  CHECK_FALSE(plan_redis_run(valkey_with(0, "always"), redis_wait::automatic, {}).awaits_fsync);
}

TEST_CASE("a server that hides its configuration is not reported as durable", "[peers]") {
  const system_description found = plan_redis_run(valkey_with(1, ""), redis_wait::automatic, {}).description;
  CHECK_FALSE(found.is_durable);
  CHECK(found.guarantees.starts_with("Writes: acknowledged by the primary (appendfsync unknown) and 1 replica (WAIT;"));
}

TEST_CASE("a wait that the server cannot satisfy is refused", "[peers]") {
  CHECK_THROWS_AS(plan_redis_run(valkey_with(0, "always"), redis_wait::replicas, {}), tool::failure);
  CHECK_THROWS_AS(plan_redis_run(valkey_with(2, "no"), redis_wait::fsync, {}), tool::failure);
}
