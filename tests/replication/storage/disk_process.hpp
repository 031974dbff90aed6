#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/made_up_items.hpp"
#include "replication/storage/simulated_files.hpp"

// Processes that keep a replica's data on a simulated disk.

namespace tests {

using namespace storage_items;

inline constexpr chain_disk::meaning meant{7, {1, 2}};

/// One process that uses a simulated disk. Nothing is written until `run`.
struct process {
  explicit process(simulated_disk& disk, std::function<void()> measured = {})
      : log{{.synced = [this](std::uint64_t items) { synced = items; },
             .failed = [this](const disk_problem& what) { failures.push_back(what); },
             .full = [this](const disk_problem& what) { full.push_back(what); },
             .free_again = [this] { ++freed; },
             .measured = std::move(measured)},
            context.get_executor(),
            std::chrono::milliseconds{1}},
        problem{log.open(std::make_unique<tests::simulated_files>(disk), "DIR", meant, objects)} {}

  void keep(const std::vector<kept_item>& items) {
    for (const kept_item& each : items) log.keep(each);
    log.flush();
  }
  void run() {
    context.run();
    context.restart();
  }
  void put(std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t seq = first; seq <= last; ++seq) keep({kept_record{put(seq, "k" + std::to_string(seq), "v")}});
  }
  [[nodiscard]] std::size_t records() { return log.found().data.records.size(); }

  asio::io_context context;
  std::uint64_t synced = 0;
  std::vector<disk_problem> failures;
  std::vector<disk_problem> full;
  int freed = 0;
  memory_store objects{1};
  chain_disk log;
  disk_problem problem;

private:
  static record put(std::uint64_t seq, const std::string& key, const std::string& value) {
    return storage_items::put(seq, key, value);
  }
};

/// The only segment of a disk.
inline simulated_disk::file& segment_of(simulated_disk& disk) {
  REQUIRE(disk.files.size() == 1);
  return disk.files.begin()->second;
}

/// A disk with records in groups of one, the last of which is proved to be synced.
inline simulated_disk with_records(std::uint64_t count) {
  simulated_disk disk;
  process first{disk};
  for (std::uint64_t seq = 1; seq <= count; ++seq) {
    first.put(seq, seq);
    first.run();
  }
  CHECK(first.synced == count);
  return disk;
}

}  // namespace tests
