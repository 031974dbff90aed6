#include "artillery/replication/memory_budget.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "catch.hpp"
#include "replication/io/memory_share.hpp"
#include "replication/simulated_healing_chain.hpp"

using namespace std::chrono_literals;
using namespace artillery::replication;

TEST_CASE("a chain refuses only growth while other chains fill the memory of any replica", "[replication][memory]") {
  const auto budget = std::make_shared<memory_budget>(memory_limits{.objects_bytes_max = 1000});
  const std::size_t full = GENERATE(0U, 1U, 2U);
  simulated_healing_chain chain{{.adapt = [&](std::size_t node, replica_config& config, auto& /*driving*/) {
    if (node == full) config.memory = budget;
  }}};
  chain.put("a", "12");
  chain.put("b", "12");
  budget->update(0, 1000);
  chain.world.run_for(1s);
  CHECK(chain.outcome_of(write::put("c", "1")) == artillery::errc::store_full);
  CHECK(chain.outcome_of(write::put("a", "123")) == artillery::errc::store_full);
  CHECK_FALSE(chain.outcome_of(write::put("a", "34")));
  CHECK_FALSE(chain.outcome_of(write::erase("b")));

  chain.crash(full);
  chain.world.run_for(2s);
  chain.put("c", "1");
  chain.restart(full);
  chain.world.run_for(5s);
  REQUIRE(chain.order().size() == 3);
  CHECK(chain.read("a", full) == "34");
  CHECK(chain.outcome_of(write::put("d", "1")) == artillery::errc::store_full);

  budget->update(1000, 999);
  chain.world.run_for(300ms);
  chain.put("d", "1");
}

TEST_CASE("a node takes over a lost replica only when the copy fits its memory", "[replication][memory]") {
  const auto budget = std::make_shared<memory_budget>(memory_limits{.objects_bytes_max = 1000});
  constexpr std::size_t spare = 3;
  simulated_healing_chain chain{{.spares = 1, .adapt = [&](std::size_t node, replica_config& config, auto& driving) {
                                   driving.is_always_direct = true;
                                   config.backlog_bytes_max = std::size_t{1} << 20U;
                                   if (node == spare) config.memory = budget;
                                 }}};
  const std::string large(60'000, 'v');
  for (int i = 0; i < 8; ++i) chain.put(std::to_string(i), large);  // more than the tail keeps as records
  budget->update(0, 2000);
  chain.crash(2);
  REQUIRE(chain.world.run_until([&] { return !chain.replica(spare).core().status().memory_remark.empty(); }, 30s));
  chain.world.run_for(2s);
  CHECK(chain.order().size() == 2);
  chain.put("a", "1");

  budget->update(2000, 1100);
  REQUIRE(chain.becomes({0, 1, spare}));
  CHECK(chain.read("0", spare) == large);
}

TEST_CASE("the stores of a node count together, with their index, until they end", "[replication][memory]") {
  const auto budget = std::make_shared<memory_budget>(memory_limits{.objects_bytes_max = 1000, .source = "ulimit -d"});
  memory_share large{budget};
  std::optional<memory_share> small{budget};
  CHECK_FALSE(large.update({.bytes = 600, .objects = 1}));
  CHECK(small->update({.bytes = 100, .objects = 20}));
  CHECK_FALSE(small->update({.bytes = 101, .objects = 20}));
  CHECK(large.remark().ends_with("(ulimit -d)"));
  small.reset();
  CHECK(large.remark().empty());
}
