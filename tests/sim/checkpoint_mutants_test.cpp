// Records overtake the parts of a checkpoint, since the link to the learner is slow.
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/simulated_healing_chain.hpp"
#include "sim/planting.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

/// Twenty clients write an object each. When the learner has `objects` of them, each client changes its object. Returns
/// whether the learner ends with the objects and sessions of the tail.
bool copy_is_equal_after(std::size_t objects, replication::write (*change)(const std::string&)) {
  const auto one_item_each = [](std::size_t, auto& config, auto&) { config.append_bytes_max = 1; };
  simulated_healing_chain chain{{.length = 1, .spares = 1, .adapt = one_item_each}};
  client_config contacts;
  contacts.replicas = {chain.newest().replicas.front().at};
  const auto ignore = [](auto, std::error_code, const auto&) {};
  std::vector<sim::host> clients(20);
  for (std::size_t i = 0; i < clients.size(); ++i) {
    clients[i] = chain.world.add(endpoint::v4(10, 0, 2, static_cast<std::uint8_t>(i), 9000),
                                 std::make_unique<sim::client_program>(contacts, i, ignore, ignore));
  }
  const auto all_write = [&](request_id request, auto make) {
    for (const sim::host each : clients) {
      chain.world.call(each, [=](sim::program& client, time_point now, network_effects& out) {
        static_cast<sim::client_program&>(client).write(request, make(std::to_string(each)), std::nullopt, now, out);
      });
    }
    chain.world.run_for(20ms);
  };
  all_write(1, [](const std::string& key) { return write::put(key, "old"); });
  chain.world.set_faults(chain.host(0), chain.host(1), {.delay_min = 5ms});
  REQUIRE(chain.change(0, view_change::add(simulated_healing_chain::node(1)), 5s) == std::error_code{});
  const core& old_tail = chain.replica(0).core();
  const core& joining = chain.replica(1).core();
  REQUIRE(chain.world.run_until(
      [&] { return old_tail.counters().checkpoints == 1 && joining.status().objects_received >= objects; }, 5s));
  all_write(2, change);
  REQUIRE(chain.becomes({0, 1}));
  for (const session_row& row : old_tail.sessions().rows()) {
    if (joining.sessions().find(row.key, row.kept.back().number, 0).what != sessions::finding::known) return false;
  }
  return chain.replica(0).objects().same_as(chain.replica(1).objects());
}

replication::write overwriting(const std::string& key) {
  return write::put(key, "new");
}

}  // namespace

TEST_CASE("mutant: a part of a checkpoint brings back an erased object", "[sim][views][mutants]") {
  const auto erasing = [](const std::string& key) { return write::erase(key); };
  CHECK(copy_is_equal_after(1, erasing));
  const planting mistake{mutation::part_revives_erased};
  CHECK_FALSE(copy_is_equal_after(1, erasing));
}

TEST_CASE("mutant: a part of a checkpoint replaces a newer version", "[sim][views][mutants]") {
  CHECK(copy_is_equal_after(1, overwriting));
  const planting mistake{mutation::part_overwrites_record};
  CHECK_FALSE(copy_is_equal_after(1, overwriting));
}

TEST_CASE("mutant: records that overtake the sessions leave no results", "[sim][views][mutants]") {
  CHECK(copy_is_equal_after(0, overwriting));
  const planting mistake{mutation::records_before_sessions};
  CHECK_FALSE(copy_is_equal_after(0, overwriting));
}
