// Writes of a client that cannot reach the head. Other replicas pass them on.
#include "catch.hpp"
#include "replication/simulated_chain.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

void cut_off(simulated_chain& chain, std::size_t replica) {
  chain.world.cut(chain.client_host(), chain.host(replica));
  chain.world.cut(chain.host(replica), chain.client_host());
}

}  // namespace

TEST_CASE("a client that cannot reach the head writes through another replica", "[replication][forwarding]") {
  simulated_chain chain{4};
  chain.put("k", "0");
  std::size_t relay = 1;
  SECTION("the next one") {
    cut_off(chain, 0);
  }
  SECTION("the tail, if it reaches no other") {
    for (std::size_t i = 0; i < 3; ++i) cut_off(chain, i);
    relay = 3;
  }
  for (int i = 1; i <= 20; ++i) {
    const auto written = chain.put("k", std::to_string(i), condition::is({1, static_cast<std::uint64_t>(i) + 1}));
    REQUIRE_FALSE(written.error);
    CHECK(written.result.applied);
  }
  CHECK(chain.read("k", strong, 3).value() == "20");
  CHECK(chain.replica(relay).core().counters().forwarded_writes >= 20);
  CHECK(chain.client().counters().sessions == 1);
  CHECK_FALSE(chain.client().status().cut_off_since);
}

TEST_CASE("a client that never reached the head opens its session through another replica",
          "[replication][forwarding]") {
  simulated_chain chain{3};
  chain.speak_as(chain.add_client());
  cut_off(chain, 0);
  chain.run(1s);
  CHECK_FALSE(chain.client().status().cut_off_since);  // it could write
  CHECK(chain.put("k", "1").result.applied);
  CHECK(chain.read("k").value() == "1");
}

TEST_CASE("a forwarded write whose reply was lost is repeated and applied only once", "[replication][forwarding]") {
  simulated_chain chain{3};
  chain.put("k", "0");
  cut_off(chain, 0);
  REQUIRE(chain.put("k", "1").result.applied);
  chain.world.set_stream_timeout(100ms);
  cut_off(chain, 2);  // the tail would answer
  chain.hold(0);      // the head receives the write, and can neither pass its record on nor answer
  const auto request = chain.begin_write(write::put("k", "2", condition::is({1, 3})));
  chain.run(2s);
  CHECK_FALSE(chain.answered(request));
  chain.release(0);
  const auto answer = chain.end_write(request);
  CHECK_FALSE(answer.error);
  CHECK(answer.result.applied);
  CHECK(chain.replica(0).core().counters().duplicate_writes > 0);
  CHECK(chain.replica(2).objects().applied().size() == 3);
}

TEST_CASE("a forwarded write that may have been accepted ends with an unknown outcome, not as refused",
          "[replication][forwarding]") {
  simulated_chain chain{3};
  chain.put("k", "0");
  cut_off(chain, 0);
  REQUIRE(chain.put("k", "1").result.applied);
  chain.world.set_stream_timeout(100ms);
  chain.hold(0);
  const auto request = chain.begin_write(write::put("k", "2"), 3s);
  CHECK(chain.end_write(request).error == errc::outcome_unknown);
  CHECK(chain.client().status().unanswered_since);
  chain.release(0);
  chain.run(2s);
  CHECK(chain.read("k").value() == "2");
  CHECK_FALSE(chain.client().status().unanswered_since);
  CHECK(chain.put("k", "3").result.applied);
  CHECK_FALSE(chain.client().status().unanswered_since);
}

TEST_CASE("a replica of an older release passes no writes on, and another one does", "[replication][forwarding]") {
  simulated_chain chain{
      3, read_mode::apportioned, {}, [](std::size_t i, replica_config&, sim::replica_driving& driving) {
        driving.is_older = i == 2;
      }};
  cut_off(chain, 0);
  CHECK(chain.put("k", "1").result.applied);
  CHECK(chain.replica(1).core().counters().forwarded_writes > 0);
  cut_off(chain, 1);
  CHECK(chain.end_write(chain.begin_write(write::put("k", "2"), 5s)).error);
  CHECK(chain.client().status().cut_off_since);
}
