// Mutants of mutant.hpp that need a damaged log or another history. Each test runs the same events with and without the
// mutant.
#include <chrono>
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/chain_on_disks.hpp"
#include "sim/planting.hpp"

namespace {

/// Two replicas have written "1" and "2". After a power cut, the log of the head lacks "2". Only the head has
/// restarted.
void restart_short_head(chain_on_disks& chain) {
  chain.write_and_rest({"1", "2"});
  chain.cut_power();
  chain.lose_last_record(0);
  chain.restart(0);
}

std::string read_after_both_restart() {
  chain_on_disks chain{2};
  restart_short_head(chain);
  chain.restart(1);
  REQUIRE(chain.grows_to(2));
  return chain.read("k", 0);
}

std::vector<std::string> set_aside_by_late_replica() {
  chain_on_disks chain{2};
  restart_short_head(chain);
  REQUIRE(chain.becomes({0}));
  chain.restart(1);
  REQUIRE(chain.becomes({0, 1}));
  return chain.set_aside(1);
}

/// A head returns with a write that the chain never received. The tail has the record in its place only on disk.
std::string read_at_former_head() {
  chain_on_disks chain{2, chain_on_disks::engines::never,
                       [](std::size_t, auto& config, auto&) { config.backlog_bytes_max = 1; }};
  chain.disk(1).stop_copying();
  chain.write_and_rest({"1"});
  chain.crash(1);
  chain.begin_put("k", "lost", std::chrono::milliseconds{10});
  chain.world.run_for(std::chrono::milliseconds{20});
  chain.crash(0);
  chain.restart(1);
  REQUIRE(chain.becomes({1}));
  for (const char* key : {"a", "b", "c"}) chain.put(key, "value");
  chain.restart(0);
  REQUIRE(chain.becomes({1, 0}));
  return chain.read("k", 0);
}

std::error_code watch_after_other_chain() {
  chain_on_disks chain{1};
  chain.write_and_rest({"1", "2"});
  return chain.watch_after({chain.newest().epoch + 1000, 1});
}

}  // namespace

TEST_CASE("mutant: a head that restarts without comparing logs loses a write", "[sim][views][mutants]") {
  CHECK(read_after_both_restart() == "2");
  const planting mistake{artillery::replication::mutation::shorter_log_restarts};
  CHECK(read_after_both_restart() == "1");
}

TEST_CASE("mutant: a learner that sets nothing aside erases the last copy of a write", "[sim][views][mutants]") {
  CHECK(set_aside_by_late_replica() == std::vector<std::string>{"2"});
  const planting mistake{artillery::replication::mutation::erases_unshared_data};
  CHECK(set_aside_by_late_replica().empty());
}

TEST_CASE("mutant: a tail continues another log from its disk", "[sim][views][mutants]") {
  CHECK(read_at_former_head() == "1");
  const planting mistake{artillery::replication::mutation::disk_continues_any_log};
  CHECK(read_at_former_head() == "lost");
}

TEST_CASE("mutant: a watch continues from the position of another chain", "[sim][views][mutants]") {
  CHECK(watch_after_other_chain() == artillery::errc::compacted);
  const planting mistake{artillery::replication::mutation::takes_foreign_position};
  CHECK(!watch_after_other_chain());
}
