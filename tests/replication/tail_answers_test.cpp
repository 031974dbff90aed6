// The tail answers single writes, and then delays its acknowledgements.
#include <functional>
#include <memory>
#include <string>

#include "catch.hpp"
#include "replication/model/query.hpp"
#include "replication/simulated_chain.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// Three replicas on a fast network, whose client has a session.
class busy_chain : public simulated_chain {
public:
  explicit busy_chain(duration ack_delay_max = 1ms)
      : simulated_chain{3, read_mode::apportioned, with_delay(ack_delay_max)} {
    sim::link_faults fast;
    fast.delay_min = 10us;
    fast.delay_mean = 1ns;
    world.set_faults(fast);
    put("k", "0");
    run(5ms);
  }

  /// Writes one value after another. Returns the number of frames meanwhile.
  std::uint64_t write_in_a_row(int count) {
    const std::uint64_t before = world.counters().frames_sent;
    for (int i = 1; i <= count; ++i) REQUIRE(put("k", std::to_string(i)).result.applied);
    return world.counters().frames_sent - before;
  }
  [[nodiscard]] bool delays_ack() { return replica(2).core().delays_ack(); }

private:
  static replica_config with_delay(duration ack_delay_max) {
    replica_config config;
    config.ack_delay_max = ack_delay_max;
    return config;
  }
};

}  // namespace

TEST_CASE("the tail answers a single write before any other replica knows of its commit", "[replication][tail]") {
  busy_chain chain;
  chain.world.hold(chain.host(2), chain.host(1));
  chain.world.hold(chain.host(2), chain.host(0));
  const auto written = chain.put("k", "1");
  CHECK(written.result.applied);
  CHECK(written.result.version == version{1, 3});
  const auto failed = chain.put("k", "2", condition::absent());
  CHECK_FALSE(failed.result.applied);
  CHECK(failed.result.version == written.result.version);
  CHECK(chain.end_write(chain.begin_plan(encode_plan(transaction{}.add("n", 4)))).numbers.at(0) == 4);
  CHECK(chain.replica(0).core().committed().seq == 2);

  const auto read = chain.begin_read("k", strong, 0);
  chain.run(5ms);
  CHECK_FALSE(chain.answered(read));  // the head does not return the former value
  chain.world.heal();
  CHECK(chain.end_read(read).value() == "1");
}

TEST_CASE("the head answers a write whose answer from the tail does not arrive", "[replication][tail]") {
  busy_chain chain;
  chain.world.hold(chain.host(2), chain.client_host());
  const std::uint64_t by_tail = chain.client_process().tail_answers();
  chain.write_in_a_row(20);
  chain.world.heal();  // the late answers end no other write
  chain.hold(0);
  const auto open = chain.begin_write(write::put("k", "open"));
  chain.run(5ms);
  CHECK_FALSE(chain.answered(open));
  CHECK(chain.client_process().tail_answers() == by_tail);
  CHECK(chain.client().counters().retries == 0);
}

TEST_CASE("single writes succeed with an older release in any position", "[replication][tail]") {
  const std::size_t older = GENERATE(0U, 1U, 2U);
  const auto adapt = [older](std::size_t i, replica_config&, sim::replica_driving& how) { how.is_older = i == older; };
  simulated_chain chain{3, read_mode::apportioned, {}, adapt};
  for (int i = 0; i < 20; ++i) REQUIRE(chain.put("k", std::to_string(i)).result.applied);
  CHECK((chain.client_process().tail_answers() == 0) == (older == 2));
  CHECK(chain.client().counters().links_lost == 0);
}

TEST_CASE("writes in a row take four messages each, and share their acknowledgements", "[replication][tail]") {
  busy_chain paced;
  CHECK(paced.write_in_a_row(200) < 200 * 4 + 80);
  CHECK(paced.replica(2).core().counters().acks < 30);

  busy_chain prompt{0ms};
  CHECK(prompt.write_in_a_row(200) >= 200 * 6 - 2);
  CHECK(prompt.replica(2).delayed_acks() == 0);
}

TEST_CASE("a delayed acknowledgement is sent in time though nothing else happens", "[replication][tail]") {
  busy_chain chain{20ms};
  chain.write_in_a_row(20);
  REQUIRE(chain.delays_ack());
  chain.run(10ms);
  CHECK_FALSE(chain.replica(0).core().log().empty());
  chain.run(11ms);
  CHECK(chain.replica(0).core().log().empty());
}

TEST_CASE("writers that the tail does not answer do not wait for its acknowledgement", "[replication][tail]") {
  busy_chain chain{500ms};
  chain.write_in_a_row(20);
  const auto first = chain.begin_write(write::put("a", "1"));
  const auto second = chain.begin_write(write::put("b", "1"));
  chain.run(1ms);
  CHECK(chain.answered(first));
  CHECK(chain.answered(second));
  CHECK(chain.delays_ack());
}

TEST_CASE("no commit is delayed for a replica that reads or watches", "[replication][tail]") {
  busy_chain chain{20ms};
  chain.write_in_a_row(20);
  REQUIRE(chain.delays_ack());
  const std::size_t place = GENERATE(0U, 1U);
  const auto pass = [&](const std::function<void(core&, const step_context&)>& input) {
    chain.world.call(chain.host(place), [input](sim::program& p, time_point now, network_effects& out) {
      static_cast<sim::replica_program&>(p).run(input, now, out);
    });
  };
  SECTION("a read of a dirty object") {
    chain.begin_read("k", strong, place);
  }
  SECTION("a read after a session token") {
    session_token token;
    token.include(chain.put("k", "seen").result);
    chain.begin_read("other", strong, place, {}, token);
  }
  SECTION("a watch") {
    const query changes{.what = query::kind::changes, .range = key_range::only("other"), .after = {1, 2}};
    pass([=](core& c, const step_context& at) { c.query(1, std::make_shared<query>(changes), strong, {}, {}, at); });
  }
  SECTION("a log with a caller") {
    pass([](core& c, const step_context&) {
      c.set_log(true, {});
      c.set_log_awaited(true);
    });
  }
  for (int i = 0; i < 20; ++i) {
    chain.run(100us);
    REQUIRE(chain.replica(place).core().log().empty());
    chain.write_in_a_row(1);
  }
}

TEST_CASE("the delay of acknowledgements has limits", "[replication][tail]") {
  replica_config config;
  config.self = {{1, 1}, 1};
  config.ack_delay_max = 1s;
  CHECK(config.validate().empty());
  config.ack_delay_max = GENERATE(as<duration>{}, -1ms, 1001ms);
  CHECK(config.validate().starts_with("ack_delay_max is"));
}

TEST_CASE("the head keeps a tail whose welcome arrives after later commits", "[replication][tail]") {
  simulated_healing_chain chain{4};
  chain.put("k", "before");
  sim::link_faults slow;
  slow.delay_min = 10ms;
  chain.world.set_faults(chain.host(3), chain.host(0), slow);
  REQUIRE_FALSE(chain.change(0, view_change::remove(simulated_healing_chain::node(1)), 1s));
  const std::uint64_t epoch = chain.newest().epoch;
  for (int i = 0; i < 50; ++i) chain.put("k", "meanwhile");
  CHECK(chain.newest().epoch == epoch);
}
