// The rules of the replicated log's window.
#include <chrono>

#include "catch.hpp"
#include "replication/chain_with_window.hpp"
#include "sim/planting.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

TEST_CASE("a report of an earlier view erases no batch that a new replica needs", "[sim][mutants]") {
  const auto stays_complete = [] {
    chain_with_window chain{{.length = 2, .spares = 1}};
    chain.set_log(2, true, machines::position{});
    chain.append({"a"});
    const machines::log_append late{.stored = 1, .stored_in = chain.newest().epoch};
    chain.crash(1);
    REQUIRE(chain.becomes({0, 2}));
    chain.execute(late);
    return chain.machine_of(2) == machine_state::complete;
  };
  CHECK(stays_complete());
  const planting mistake{mutation::trims_by_earlier_view};
  CHECK_FALSE(stays_complete());
}

TEST_CASE("the head's window has an entry that only the tail knows to be committed", "[sim][mutants]") {
  const auto last_at_head = [] {
    chain_with_window chain;
    chain.append({"a"});
    chain.world.run_for(5ms);
    chain.world.hold(chain.host(1), chain.host(0));
    chain.append({"b"});
    return chain.page_at(0).bounds.last.index;
  };
  CHECK(last_at_head() == 2);
  const planting mistake{mutation::window_ignores_dirty};
  CHECK(last_at_head() == 1);
}
