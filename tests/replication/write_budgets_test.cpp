// The messages and syncs that one write may cost in a chain of three, including probes. The writer is beside the head.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "catch.hpp"
#include "replication/chain_with_window.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

struct write_load {
  bool is_entry = false;
  bool is_durable = false;
  std::uint64_t in_flight = 1;
  duration ack_delay_max = replica_config{}.ack_delay_max;
  bool knows_local_head = true;
};

struct write_cost {
  double messages = 0;
  double syncs = 0;
};

class metered_chain : public chain_with_window {
public:
  explicit metered_chain(const write_load& load) : chain_with_window{setup_for(load)}, load_{load} {
    sim::link_faults fast;
    fast.delay_min = 40us;
    fast.delay_mean = 1ns;
    world.set_faults(fast);
    client_config config;
    config.replicas = {world.at(host(0))};
    if (load.knows_local_head) config.local_node = node(0);
    auto writer = std::make_unique<sim::client_program>(
        config, 6, nullptr, [this](auto, std::error_code error, const auto&) { written_ += error ? 0U : 1U; });
    writer->on_plan = [this](auto, const auto&, const bytes& outcome) {
      written_ += append_outcome_of(outcome).error ? 0U : 1U;
    };
    writer_ = world.add(endpoint::v4(10, 0, 3, 1, 9000), std::move(writer));
    for (std::size_t i = 0; i < 3; ++i) {
      if (load.is_entry) set_log(i, true);
      if (load.is_durable) disk(i).stop_copying();
    }
    await_log_at(0);
  }

  void await_log_at(std::size_t i) {
    at_replica(i, [](sim::replica_program& p, time_point now, network_effects& out) {
      p.run([](core& c, const step_context&) { c.set_log_awaited(true); }, now, out);
    });
  }

  /// Runs until `count` more writes are answered.
  void write_more(std::uint64_t count) {
    for (const std::uint64_t goal = written_ + count; written_ < goal;) {
      while (begun_ < written_ + load_.in_flight) begin_write();
      REQUIRE(world.run_until([this, before = written_] { return written_ > before; }, 1s));
    }
  }

  [[nodiscard]] write_cost measure() {
    constexpr std::uint64_t count = 128;
    write_more(std::max<std::uint64_t>(20, 2 * load_.in_flight));
    std::uint64_t messages = 0;
    world.watch([&](const auto& seen) {
      const bool is_local =
          (seen.where == writer_ && seen.other == host(0)) || (seen.where == host(0) && seen.other == writer_);
      if (seen.what == sim::happening::kind::frame && !is_local) ++messages;
    });
    const std::uint64_t syncs_before = syncs();
    write_more(count);
    world.watch({});
    return {static_cast<double>(messages) / count, static_cast<double>(syncs() - syncs_before) / count};
  }

private:
  static setup setup_for(const write_load& load) {
    const auto adapt = [load](std::size_t, replica_config& config, sim::replica_driving& driving) {
      config.failed_after = replica_config{}.failed_after;
      config.ack_delay_max = load.ack_delay_max;
      if (load.in_flight > 1) driving.flush_delay = 50us;  // a driver flushes once for the frames of one read
    };
    return {.sync_takes_max = load.is_durable ? std::optional<duration>{400us} : std::nullopt,
            .adapt = adapt,
            .engines = sim::replica_disk::engines::never};
  }

  void begin_write() {
    world.call(writer_, [id = ++begun_, this](sim::program& p, time_point now, network_effects& out) {
      auto& writer = static_cast<sim::client_program&>(p);
      load_.is_entry ? writer.execute(id, encode_plan(plan_of({"entry"})), std::nullopt, now, out)
                     : writer.write(id, write::put("k", "value"), std::nullopt, now, out);
    });
  }
  [[nodiscard]] std::uint64_t syncs() { return replica(0).syncs() + replica(1).syncs() + replica(2).syncs(); }

  write_load load_;
  sim::host writer_ = 0;
  std::uint64_t begun_ = 0;
  std::uint64_t written_ = 0;
};

write_cost cost_of(const write_load& load) {
  return metered_chain{load}.measure();
}

}  // namespace

TEST_CASE("a durable put or entry takes five messages, a share of an acknowledgement, and three syncs",
          "[replication][budgets]") {
  const write_cost cost = cost_of({.is_entry = GENERATE(false, true), .is_durable = true});
  CHECK(cost.messages <= 5.5);
  CHECK(cost.syncs == 3);
}

TEST_CASE("a put or entry in memory takes three messages and a share of an acknowledgement", "[replication][budgets]") {
  CHECK(cost_of({.is_entry = GENERATE(false, true)}).messages <= 3.2);
}

TEST_CASE("64 writes in flight share their messages and syncs", "[replication][budgets]") {
  const write_cost cost =
      cost_of({.is_entry = GENERATE(false, true), .is_durable = GENERATE(false, true), .in_flight = 64});
  CHECK(cost.messages <= 0.6);
  CHECK(cost.syncs <= 0.3);
}

TEST_CASE("a caller at the middle replica costs one more message", "[replication][budgets]") {
  metered_chain chain{{.is_entry = true, .is_durable = true}};
  chain.await_log_at(1);
  CHECK(chain.measure().messages <= 6.3);
  CHECK(chain.replica(2).delayed_acks() == 0);
}

TEST_CASE("a write exceeds its budget with prompt acknowledgements, or with an answer of the tail",
          "[replication][budgets]") {
  CHECK(cost_of({.is_durable = true, .ack_delay_max = 0ms}).messages >= 7);
  CHECK(cost_of({.is_durable = true, .knows_local_head = false}).messages > 6);
}

TEST_CASE("the head's log gets each entry after one round, whoever answers the writer", "[replication][budgets]") {
  metered_chain chain{
      {.is_entry = true, .is_durable = GENERATE(false, true), .knows_local_head = GENERATE(false, true)}};
  chain.write_more(20);
  chain.world.hold(chain.host(1), chain.host(0));
  chain.write_more(5);
  chain.world.run_for(10us);
  CHECK(chain.notices[0].size() == 25);
}

TEST_CASE("plain writes need no upkeep", "[replication][budgets]") {
  metered_chain chain{{.is_entry = true, .is_durable = GENERATE(false, true)}};
  chain.write_more(20);
  for (std::size_t i = 0; i < 3; ++i) CHECK(chain.replica(i).core().skips_upkeep());
}
