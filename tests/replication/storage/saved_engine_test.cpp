// The objects of an engine are saved with its log, and are never cleared for a log of another history.
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "catch.hpp"
#include "log/io/stored_files.hpp"
#include "replication/map_engine.hpp"
#include "replication/storage/disk_process.hpp"
#include "replication/storage/io/stored_log.hpp"
#include "replication/store/engine_fit.hpp"
#include "replication/views/epoch_layout.hpp"
#include "support/scratch_directory.hpp"

using namespace storage_items;
using namespace tests;

namespace {

struct watched_engine : map_engine {
  [[nodiscard]] std::vector<object> read_range(std::string_view from, std::size_t bytes_max) const override {
    ++reads;
    if (is_broken) throw std::runtime_error{"bad block"};
    return map_engine::read_range(from, bytes_max);
  }
  mutable int reads = 0;
  bool is_broken = false;
};

/// A log whose engine has the objects "1" to "20".
struct log_with_engine {
  explicit log_with_engine(std::size_t value_size) {
    for (std::uint64_t seq = 1; seq <= 20; ++seq)
      objects->write(std::vector{held(std::to_string(seq), std::string(value_size, 'v'), seq)}, {1, seq});
    log.use_engine(objects);
  }
  /// Writes the items, and then orders that all is saved and erased. Runs until that ends or meets a problem.
  void set_aside(std::vector<kept_item> items) {
    items.insert(items.end(), {kept_aside{{1, 20}}, kept_nothing{}});
    for (const kept_item& each : items) log.keep(each);
    log.flush();
    while (problem.empty() && context.run_one() != 0) {
    }
  }

  std::shared_ptr<watched_engine> objects = std::make_shared<watched_engine>();
  memory_store unused{1};
  asio::io_context context;
  std::uint64_t synced = 0;
  std::string problem;
  chain_disk log{{.synced = [this](std::uint64_t items) { synced = items; },
                  .failed = [this](const disk_problem& what) { problem = what.explanation; },
                  .full = [this](const disk_problem& what) { problem = what.explanation; },
                  .free_again = {}},
                 context.get_executor(),
                 std::chrono::milliseconds{1}};
};

}  // namespace

TEST_CASE("the saved objects of an engine and the records after them become one backup", "[replication][storage]") {
  const support::scratch_directory scratch;
  log_with_engine one{std::size_t{1} << 20U};  // two files
  REQUIRE_FALSE(one.log.open(scratch.file("chain"), meant, one.unused));
  one.set_aside({kept_checkpoint{{1, 20}}, kept_elsewhere{}, kept_whole{}, kept_record{erase(21, "1")},
                 kept_record{put(22, "2", "new")}, kept_committed{21, true}});
  const std::string folder = scratch.file("chain/aside-1-20");
  stored_log saved;
  SECTION("if they are intact") {
    REQUIRE_FALSE(saved.read(folder, {}));
    backup_info info;
    REQUIRE_FALSE(saved.back_up(machines::stored_files_source(), [](const bytes&) { return std::error_code{}; }, info));
    CHECK(saved.committed() == version{1, 21});
    CHECK(info.last == version{1, 22});
    CHECK(info.objects == 19);
    CHECK(info.bytes >> 20U == 20);
  }
  SECTION("but not if a file is missing") {
    REQUIRE(std::filesystem::remove(folder + "/objects-2"));
    CHECK(saved.read(folder, {}).code == artillery::errc::damaged_data);
  }
  SECTION("or damaged") {
    std::fstream{folder + "/objects-1"}.seekp(5000).put('x');
    CHECK(saved.read(folder, {}).code == artillery::errc::damaged_data);
  }
}

TEST_CASE("a log does not release an engine that cannot be saved", "[replication][storage]") {
  simulated_disk disk;
  disk.reports_space = true;
  log_with_engine one{1000};
  REQUIRE_FALSE(one.log.open(std::make_unique<tests::simulated_files>(disk), "DIR", meant, one.unused));
  SECTION("until the disk has space") {
    disk.space = 10'000;
    one.set_aside({kept_name{1}});
    const int reads = one.objects->reads;
    for (int retry = 0; retry < 3; ++retry) one.context.run_one();
    CHECK(one.objects->reads == reads);
    CHECK(one.synced == 1);
    disk.space *= 10;
    one.context.run();
    CHECK(one.synced == 3);
    CHECK(disk.files.contains("aside-1-20/objects-1"));
  }
  SECTION("if the engine fails") {
    one.objects->is_broken = true;
    one.set_aside({kept_name{1}});
    CHECK(one.synced == 1);
    CHECK_THAT(one.problem, Catch::Contains("bad block"));
  }
  CHECK_THAT(one.problem, Catch::Contains("Nothing was deleted"));
}

TEST_CASE("a log fills an engine anew only if it has all that the engine has", "[replication][engine]") {
  restored log;
  CHECK(fit_of_engine({2, 5}, log) == engine_fit::without_log);
  log.epoch = 3;
  log.base = {3, 10};
  log.records = {put(11, "k", "v", 3)};
  log.branches = {{.epoch = 3, .base = {2, 5}}};
  CHECK(fit_of_engine({3, 11}, log) == engine_fit::continues);
  CHECK(fit_of_engine({2, 5}, log) == engine_fit::rebuilt);
  CHECK(fit_of_engine({2, 6}, log) == engine_fit::foreign);
  CHECK(fit_of_engine({3, 12}, log) == engine_fit::damaged);
  log.epoch = epoch_of_restored(1);
  CHECK(fit_of_engine({3, 12}, log) == engine_fit::foreign);
  CHECK(fit_of_engine({}, log) == engine_fit::rebuilt);
  log.in_engine = true;
  CHECK(fit_of_engine({}, log) == engine_fit::damaged);
}
