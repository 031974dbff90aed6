#include "replication/chain/write_gathering.hpp"

#include <chrono>

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using replication::write_gathering;

namespace {

constexpr duration sync_takes = 400us;
constexpr time_point begin{1h};

}  // namespace

TEST_CASE("the head passes on a single client's writes at once", "[replication]") {
  write_gathering head;
  for (int i = 0; i < 10; ++i) CHECK_FALSE(head.wait_for_more(1, 1, sync_takes, begin + i * 1ms));
}

TEST_CASE("the head waits until all clients have written again, but not longer than half a sync", "[replication]") {
  write_gathering head;
  CHECK(head.wait_for_more(5, 16, sync_takes, begin) == begin + 200us);
  CHECK(head.wait_for_more(11, 16, sync_takes, begin + 50us) == begin + 200us);
  CHECK(head.next_deadline() == begin + 200us);
  CHECK_FALSE(head.wait_for_more(16, 16, sync_takes, begin + 90us));
  CHECK_FALSE(head.next_deadline());
  SECTION("one client has stopped writing") {
    CHECK(head.wait_for_more(15, 15, sync_takes, begin + 1ms) == begin + 1200us);
    head.expire(begin + 1200us);
    CHECK_FALSE(head.next_deadline());
    CHECK_FALSE(head.wait_for_more(15, 15, sync_takes, begin + 1200us));
    CHECK_FALSE(head.wait_for_more(15, 15, sync_takes, begin + 2ms));  // it is no longer expected
  }
}

TEST_CASE("the head commits at the tail's notice or the acknowledgement, whichever is first", "[replication]") {
  simulated_healing_chain chain{simulated_healing_chain::setup{.length = 3, .sync_takes_max = 200us}};
  chain.put("k", "acknowledged");
  chain.world.run_for(5ms);
  const replication::core& head = chain.replica(0).core();
  chain.world.hold(chain.host(1), chain.host(0));
  chain.put("k", "answered on the tail's watermark");
  chain.world.run_for(5ms);
  CHECK(head.log().empty());

  chain.world.hold(chain.host(2), chain.host(0));
  const auto next = chain.begin_put("k", "answered on the acknowledgement");
  chain.world.run_for(5ms);
  CHECK(head.log().size() == 1);
  chain.world.release(chain.host(1), chain.host(0));
  REQUIRE(chain.written(next));
  chain.world.run_for(5ms);
  CHECK(head.log().empty());
}
