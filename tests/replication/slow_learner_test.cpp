// A learner that never catches up: the request to promote it fails, and the chain continues.
#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace std::chrono_literals;
using namespace artillery::replication;

TEST_CASE("promoting a learner that never catches up times out and changes nothing", "[replication][views]") {
  simulated_healing_chain chain{{.length = 2, .spares = 1, .wanted = 2}};
  REQUIRE(chain.change(1, view_change::add(simulated_healing_chain::node(2)), 5s) == std::error_code{});
  chain.world.cut(chain.host(2), chain.host(1));
  const auto before = chain.newest();
  CHECK(chain.change(1, view_change::promote(simulated_healing_chain::node(2)), 50ms) == artillery::errc::timed_out);
  CHECK(chain.order() == std::vector<std::size_t>{0, 1});
  CHECK(chain.newest().replicas == before.replicas);
  chain.put("k", "goes on");
}

TEST_CASE("a node that the tail cannot connect to stays a learner, and writes are not interrupted",
          "[replication][views][learners]") {
  simulated_healing_chain chain{{.length = 2, .spares = 1, .wanted = 3, .unreachable = 2}};
  const auto is_fed = [&] {
    const auto learners = chain.replica(1).core().status().learners;
    return learners.size() == 1 && !learners[0].reachable && learners[0].has_checkpoint;
  };
  REQUIRE(chain.world.run_until(is_fed, 10s));
  const std::uint64_t epoch = chain.newest().epoch;
  for (int i = 0; i < 100; ++i) {
    chain.put("k", std::to_string(i));
    chain.world.run_for(100ms);
  }
  CHECK(chain.newest().epoch == epoch);
  CHECK(chain.order() == std::vector<std::size_t>{0, 1});
  const auto& events = chain.replica(1).events();
  CHECK(std::count_if(events.begin(), events.end(),
                      [](const event& each) { return each.what == event::kind::learner_unreachable; }) == 1);
}

TEST_CASE("a learner that cannot be reached gives way to another node", "[replication][views][learners]") {
  simulated_healing_chain chain{{.length = 2, .spares = 2, .wanted = 3, .unreachable = 2}};
  CHECK(chain.becomes({0, 1, 3}));
}

TEST_CASE("a learner gets no backoff for promotions that the authority has not answered", "[replication][views]") {
  simulated_healing_chain chain{{.length = 1, .spares = 1, .wanted = 2, .runs_for = 0ms, .fences = false}};
  int promotions = 0;
  chain.on_question = [&](std::size_t, const auto& asked) {
    const auto* const cas = std::get_if<artillery::replication::authority_cas>(&asked);
    const bool is_lost = cas != nullptr && cas->next.replicas.size() == 2 && ++promotions <= 8;
    return is_lost ? simulated_healing_chain::delay{} : artillery::duration{};
  };
  CHECK(chain.world.run_until([&] { return chain.order().size() == 2; }, 5s));
  CHECK(promotions == 9);
}
