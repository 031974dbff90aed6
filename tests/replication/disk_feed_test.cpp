// A durable replica that was away catches up from the tail's log on disk.
#include "replication/views/disk_feed.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/codec/crc32c.hpp"
#include "catch.hpp"
#include "replication/chain_on_disks.hpp"

using namespace std::chrono_literals;

namespace {

/// Two replicas that keep no committed records in memory. The second one has crashed.
struct chain_with_absent_replica : chain_on_disks {
  explicit chain_with_absent_replica(engines with_engines = engines::never)
      : chain_on_disks{2, with_engines, [](std::size_t, auto& config, auto&) { config.backlog_bytes_max = 1; }} {
    for (const std::size_t each : {0U, 1U}) disk(each).stop_copying();
    write_and_rest({"1"});
    crash(1);
    REQUIRE(becomes({0}));
  }

  /// Returns the counters of the first replica, once the second one is back.
  artillery::replication::replica_counters bring_back() {
    restart(1);
    REQUIRE(becomes({0, 1}));
    return replica(0).core().counters();
  }

  /// Restarts the first replica with one more record on its disk, which appends "2" to the value "1".
  void restart_with_suffix() {
    namespace replication = artillery::replication;
    const version at{newest().epoch, disk(0).last().seq + 1};
    replication::record next{.seq = at.seq, .epoch = at.epoch, .result = {true, at}, .effects = {}};
    next.effects.push_back({.key = "k",
                            .value = "2",
                            .checksum = artillery::detail::crc32c(artillery::bytes{"12"}),
                            .kept = 1,
                            .is_suffix = true});
    crash(0);
    write_to_disk(0, replication::kept_record{next});
    restart(0);
    put("other", "value");
  }

  void write_to_disk(std::size_t i, const artillery::replication::kept_item& what) {
    disk(i).write(what, {});
    disk(i).synced(artillery::time_point::max());
    disk(i).crash();
  }
};

}  // namespace

TEST_CASE("a replica that missed more than the tail has in memory catches up from the tail's disk",
          "[replication][durable]") {
  chain_with_absent_replica chain{GENERATE(chain_on_disks::engines::never, chain_on_disks::engines::always)};
  for (int i = 0; i < 30; ++i) chain.put("k", std::to_string(i));
  if (GENERATE(false, true)) {  // all restart
    chain.crash(0);
    chain.restart(0);
  }
  chain.put("other", "value");
  const auto counted = chain.bring_back();
  CHECK(counted.checkpoints == 0);
  CHECK(counted.records_from_disk == 31);
  CHECK(chain.read("k", 1) == "29");
}

TEST_CASE("a replica receives a checkpoint if the tail's log fails or is much larger", "[replication][durable]") {
  using artillery::replication::log_gap;
  const log_gap gap = GENERATE(log_gap::compacted, log_gap::damaged, log_gap::none);
  chain_with_absent_replica chain;
  for (int i = 0; i < 30; ++i) chain.put("k", std::to_string(i));
  chain.disk(0).on_read = [gap](artillery::replication::log_batch& batch) {
    if (batch.next.seq < 20) return;
    batch.gap = gap;
    batch.copy_bytes = 1000;
    batch.bytes_left = gap == log_gap::none ? 10'000'000U : 0U;
  };
  const auto counted = chain.bring_back();
  CHECK(counted.records_from_disk > 0);
  CHECK(counted.checkpoints == 1);
  CHECK(counted.malformed == 0);
  CHECK(chain.read("k", 1) == "29");
}

TEST_CASE("a replica completes the suffix of an append from the tail's disk", "[replication][durable]") {
  chain_with_absent_replica chain;
  chain.restart_with_suffix();
  CHECK(chain.bring_back().checkpoints == 0);
  CHECK(chain.read("k", 1) == "12");
}

TEST_CASE("a replica whose objects are newer than its log returns although the tail's disk has a suffix",
          "[replication][durable]") {
  namespace replication = artillery::replication;
  const bool is_replaced = GENERATE(false, true);
  chain_with_absent_replica chain;
  chain.restart_with_suffix();
  if (is_replaced) chain.put("k", "new");
  chain.write_to_disk(1, replication::kept_checkpoint{chain.disk(1).last()});
  const auto rows = chain.replica(0).core().sessions().rows();
  chain.write_to_disk(
      1, replication::kept_part{{rows.begin(), rows.end()}, {{"k", chain.replica(0).objects().fetch("k")}}});
  chain.write_to_disk(1, replication::kept_whole{});
  CHECK(chain.bring_back().checkpoints == (is_replaced ? 1U : 0U));
  CHECK(chain.read("k", 1) == (is_replaced ? "new" : "12"));
  CHECK(chain.replica(1).core().counters().checksum_mismatches == 0);
  CHECK(chain.disk(1).is_readable());
}
