#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "replication/simulated_healing_chain.hpp"
#include "replication/views/epoch_layout.hpp"
#include "sim/protocols/chain_store.hpp"

/// A simulated chain with disks, and the accidents and recoveries that concern them.
class chain_on_disks : public simulated_healing_chain {
public:
  using engines = artillery::sim::replica_disk::engines;
  using version = artillery::replication::version;

  explicit chain_on_disks(std::size_t length, engines with_engines = engines::never, decltype(setup::adapt) adapt = {})
      : simulated_healing_chain{setup{.length = length,
                                      .sync_takes_max = std::chrono::milliseconds{2},
                                      .adapt = std::move(adapt),
                                      .engines = with_engines}},
        length_{length} {}

  /// Writes the values under the key "k", and waits until every replica has noted that they are committed.
  void write_and_rest(const std::vector<std::string>& values) {
    for (const std::string& each : values) put("k", each);
    world.run_for(std::chrono::milliseconds{300});
  }
  void cut_power() {
    for (std::size_t i = 0; i < length_; ++i) {
      if (world.is_up(host(i))) crash(i);
    }
  }
  /// Cuts the log of a crashed replica before its last record.
  void lose_last_record(std::size_t i) {
    const version last = disk(i).last();
    while (disk(i).last() == last) disk(i).cut_short(1);
  }
  /// The position that a scan would report.
  [[nodiscard]] version position(std::size_t i) { return {newest().epoch, replica(i).core().committed().seq}; }

  /// Returns the log of a replica whose chain began empty, as a backup holds it.
  [[nodiscard]] std::vector<artillery::replication::record> backup(std::size_t i) {
    const artillery::replication::log& all = replica(i).core().log();
    std::vector<artillery::replication::record> records;
    while (records.size() < all.committed().seq) {
      for (auto& each : all.committed_after(records.size())) records.push_back(std::move(each));
    }
    return records;
  }
  /// Begins another chain at this crashed node. `generation` must rise from call to call.
  void restore(std::size_t i, const std::vector<artillery::replication::record>& records, std::uint64_t generation) {
    namespace replication = artillery::replication;
    const std::uint64_t name = generation << 32U;
    disk(i) = artillery::sim::replica_disk{name, generation, std::chrono::milliseconds{2}, engines::never};
    for (const replication::record& each : records) disk(i).write(replication::kept_record{each}, {});
    disk(i).write(replication::kept_committed{records.size()}, {});
    disk(i).write(replication::kept_epoch{replication::epoch_of_restored(generation)}, {});
    disk(i).synced(artillery::time_point::max());
    disk(i).crash();
    replication::view restored = newest();
    restored.epoch = replication::first_epoch_of(generation, 0);
    restored.replicas = {{{node(i), name}, artillery::endpoint::v4(10, 0, 0, static_cast<std::uint8_t>(i), 7000)}};
    restored.readers = {restored.replicas.front().id};
    found(restored);
    restart(i);
    REQUIRE(becomes({i}));
  }

  /// The values of "k" in the logs that this node has set aside.
  [[nodiscard]] std::vector<std::string> set_aside(std::size_t i) {
    std::vector<std::string> values;
    for (const auto& each : disk(i).asides()) {
      artillery::sim::chain_store objects;
      const auto log = each.read_back(objects);
      auto value = objects.fetch("k").value;
      for (const auto& next : log.records) {
        if (next.seq <= each.committed.seq && !next.effects.empty()) value = next.effects.front().value;
      }
      values.emplace_back(value.value().text());
    }
    return values;
  }

private:
  std::size_t length_;
};
