// A replica that was cut off may report after its return that others have failed. Whoever receives such a hint probes
// them before it acts.
#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace std::chrono_literals;
using artillery::replication::peer_hint;

TEST_CASE("a replica that is reported as missed stays in the chain if it answers its neighbours",
          "[replication][hints]") {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  const auto epoch = chain.newest().epoch;
  for (std::size_t at = 0; at < 3; ++at) {
    for (std::size_t of = 0; of < 3; ++of) {
      if (at != of) chain.hint(at, of, peer_hint::missed);
    }
  }
  chain.world.run_for(2s);
  CHECK(chain.newest().epoch == epoch);
  CHECK(chain.order() == std::vector<std::size_t>{0, 1, 2});
  chain.put("k", "2");
}

TEST_CASE("a failed replica is dropped before the silence timeout if it is reported as missed",
          "[replication][hints]") {
  const bool missed = GENERATE(false, true);
  const std::size_t gone = GENERATE(0U, 1U, 2U);
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  chain.world.run_for(5ms);  // an acknowledgement that arrives after the hint would be a sign of life
  chain.world.power_off(chain.host(gone));
  if (missed) chain.hint(gone == 0 ? 1 : gone - 1, gone, peer_hint::missed);
  // The probe's timeout is a quarter of `failed_after` (100 ms), and the authority needs a step. Without the hint,
  // detection takes 300 ms.
  chain.world.run_for(60ms);
  CHECK(chain.newest().replicas.size() == (missed ? 2 : 3));
}

TEST_CASE("a replica that left a probe unanswered is dropped as soon as it is reported as missed",
          "[replication][hints]") {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  chain.world.power_off(chain.host(2));
  chain.hint(1, 2, peer_hint::doubted);
  chain.world.run_for(40ms);
  REQUIRE(chain.newest().replicas.size() == 3);
  chain.hint(1, 2, peer_hint::missed);
  chain.world.run_for(5ms);
  CHECK(chain.newest().replicas.size() == 2);
}

TEST_CASE("a replica ignores a missed hint about a replica that it has no link to", "[replication][hints]") {
  simulated_healing_chain chain{3};
  chain.put("k", "1");
  chain.world.power_off(chain.host(0));
  chain.hint(2, 0, peer_hint::missed);
  chain.world.run_for(60ms);
  CHECK(chain.newest().replicas.size() == 3);
}
