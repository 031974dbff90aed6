// A log that continues in the file of a former segment: when it does so, and what a restart finds there.
#include "replication/storage/io/segment_recycler.hpp"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "replication/storage/disk_process.hpp"
#include "replication/storage/io/live_log.hpp"
#include "replication/storage/io/log_writer.hpp"
#include "support/scratch_directory.hpp"

using namespace std::chrono_literals;
using namespace tests;

namespace {

/// A log whose thresholds are so small that a few records make it long. It ends at the first error.
struct busy_log {
  explicit busy_log(artillery::net::log_files& files) : writer{files, meant.chain, meant.node, {}} {}

  void write(const std::vector<kept_item>& items) {
    log_group group;
    group_summary summary;
    for (const kept_item& each : items) {
      group.add(each);
      summary.add(each, 0);
    }
    has_failed = has_failed || writer.write(group, summary).error;
    if (!has_failed) measure();
  }
  void measure() {
    writer.recycler().review({.log = writer.needed().bytes(), .free = free, .unit = 64, .taken_at = now});
    while (writer.remove_unneeded()) {
    }
  }
  /// All groups have one size, so the end of a new one is the start of an old one.
  void add(int count, char filling = 'n', std::size_t size = 600) {
    for (int i = 0; i < count && !has_failed; ++i) {
      write({kept_record{put(synced + 1, "k", std::string(size, filling))}});
      if (!has_failed) ++synced;
    }
  }
  void compact() { write({kept_copy{{1, synced}, {}}, kept_part{{}, {held("k", "v", synced)}}, kept_copied{}}); }
  void get_spare() {
    add(10, 'o');
    compact();
  }
  void idle() {
    for (int i = 0; i < 2; ++i) {
      now += disk_usage::spare_interval;
      measure();
    }
  }
  [[nodiscard]] std::uint64_t spare() { return writer.recycler().spare_bytes(); }

  log_writer writer;
  artillery::time_point now{1h};
  std::uint64_t free = disk_usage::unlimited;
  std::uint64_t synced = 0;
  bool has_failed = false;
};

struct recycling_disk {
  [[nodiscard]] bool has_old_values() const {
    return std::ranges::any_of(disk.files, [](const auto& each) {
      return artillery::as_text(each.second.seen).find("oooooooo") != std::string_view::npos;
    });
  }
  /// Returns where the groups of the third segment end.
  [[nodiscard]] std::size_t end_of_groups() {
    return disk.files.at(third).seen.size() - log.spare() - group_header_size;
  }

  const std::string third = segment_name(3);
  simulated_disk disk;
  simulated_files files{disk};
  busy_log log{files};
};

std::uint64_t newest_record_of(process& restarted) {
  REQUIRE(restarted.problem.explanation == "");
  const restored& data = restarted.log.found().data;
  return data.records.empty() ? data.base.seq : data.records.back().seq;
}

void require_clean_end(simulated_disk disk, std::uint64_t newest) {
  process restarted{disk};
  REQUIRE(newest_record_of(restarted) == newest);
  REQUIRE(restarted.log.found().torn_bytes == 0);
}

}  // namespace

TEST_CASE_METHOD(recycling_disk, "a busy log overwrites a former segment, whose contents no reader notices",
                 "[replication][storage]") {
  log.get_spare();
  const std::uint64_t used = disk.used();
  for (int i = 0; i < 12; ++i) {
    log.add(1);
    if (i < 9) CHECK(disk.used() == used);
    require_clean_end(disk, log.synced);
    const log_batch live = read_live_log(files, {.after = {1, 11}, .upto = log.synced, .bytes_max = 100'000});
    CHECK(live.records.size() == log.synced - 11);
    log.writer.prove();
    require_clean_end(disk, log.synced);
  }
  CHECK(log.spare() == 0);
  CHECK_FALSE(has_old_values());
}

TEST_CASE("a crash or an error at any step of recycling loses nothing that was synced",
          "[replication][storage][one_thread]") {
  const bool is_crash = GENERATE(true, false);
  for (std::uint64_t steps = 0;; ++steps) {
    recycling_disk at;
    at.log.add(10, 'o');
    at.disk.reseed(steps);
    is_crash ? at.disk.crash_after(steps) : at.disk.fail_after(steps, std::errc::io_error);
    at.log.compact();
    at.log.add(7);
    at.log.compact();  // leaves old contents in a segment that is not the newest
    at.log.add(2);
    at.log.idle();
    at.log.add(1);
    if (!at.disk.has_failed()) break;
    for (std::uint64_t seed = 0; seed < 8; ++seed) {
      CAPTURE(is_crash, steps, seed);
      simulated_disk after = at.disk;
      after.reseed(seed);
      seed == 0 ? after.restart() : after.power_cut();
      process restarted{after};
      const std::uint64_t newest = newest_record_of(restarted);
      REQUIRE((newest == at.log.synced || newest == at.log.synced + 1));
      restarted.put(newest + 1, newest + 1);
      restarted.run();
      REQUIRE_FALSE(after.files.contains(recycled_segment_name));
      require_clean_end(after, newest + 1);
    }
  }
}

TEST_CASE_METHOD(recycling_disk, "damage in a recycled segment does not pass for its old contents",
                 "[replication][storage]") {
  log.add(1, 'o', 400'000);
  log.compact();
  log.add(1);
  const std::size_t first_end = end_of_groups();
  const std::vector<std::byte> earlier = disk.files.at(third).seen;
  log.add(1, 'n', 300'000);  // longer than what a reader loads at first
  log.writer.prove();
  std::vector<std::byte>& segment = disk.files.at(third).seen;
  SECTION("a bit of the last group flips") {
    disk.damage(third, first_end + GENERATE(0U, 8U, 16U, 100U));
    CHECK(process{disk}.problem.code == artillery::errc::damaged_data);
  }
  SECTION("the disk loses the write of a page, which then has the end marker again") {
    std::copy_n(earlier.begin(), 4096, segment.begin());
    CHECK(process{disk}.problem.code == artillery::errc::damaged_data);
  }
  SECTION("the same happens in a segment that is not the newest") {
    log.write({kept_copy{{1, log.synced}, {}}});
    segment = earlier;
    CHECK(process{disk}.problem.code == artillery::errc::damaged_data);
  }
  SECTION("the file is cut short") {
    segment.resize(first_end + 100);
    CHECK(process{disk}.log.found().torn_bytes == 100);
  }
  SECTION("other bytes replace the last group and its proof") {
    std::ranges::fill(std::span{segment}.subspan(first_end), std::byte{'x'});
    CHECK(process{disk}.log.found().torn_bytes != 0);
  }
}

TEST_CASE_METHOD(recycling_disk, "a log frees a recycled file that it does not need soon", "[replication][storage]") {
  log.get_spare();
  log.add(GENERATE(0, 2));
  REQUIRE(log.spare() > 4000);
  SECTION("it is idle") {
    log.idle();
  }
  SECTION("space is short") {
    log.free = 60'000;
    log.measure();
  }
  SECTION("it is saved in a folder") {
    std::string folder;
    REQUIRE_FALSE(log.writer.save(kept_aside{{1, log.synced}}, folder).error);
  }
  SECTION("it is compacted early, as after erasures") {
    log.compact();
  }
  SECTION("it is erased") {
    log.write({kept_nothing{}});
    log.synced = 0;
  }
  CHECK(log.spare() == 0);
  CHECK_FALSE(has_old_values());
  require_clean_end(disk, log.synced);
  log.add(1);
  require_clean_end(disk, log.synced);
}

TEST_CASE_METHOD(recycling_disk, "a log that keeps growing recycles its largest segment each time",
                 "[replication][storage]") {
  for (int round = 0; round < 4; ++round) {
    log.get_spare();
    log.now += disk_usage::spare_interval;
    log.measure();
    CHECK(log.spare() > 6000);
    CHECK(disk.files.size() == 2);
  }
}

TEST_CASE("a segment that has another name or a reader is not overwritten", "[replication][storage]") {
  const support::scratch_directory scratch;
  std::unique_ptr<artillery::net::log_files> files;
  REQUIRE_FALSE(artillery::net::open_log_files(scratch.file("chain"), files));
  busy_log log{*files};
  log.get_spare();
  const std::string first = scratch.file("chain/" + segment_name(1));
  const bool is_linked = GENERATE(false, true);
  std::ifstream reader;
  is_linked ? std::filesystem::create_hard_link(first, scratch.file("saved")) : reader.open(first);
  log.add(2);
  CHECK(log.synced == 12);
  CHECK(log.spare() == 0);
  if (is_linked) reader.open(scratch.file("saved"));
  const std::string kept{std::istreambuf_iterator<char>{reader}, {}};
  CHECK(std::ranges::count(kept, 'o') >= 6000);
  CHECK_FALSE(std::filesystem::exists(scratch.file("chain/") + recycled_segment_name));
}

TEST_CASE("a recycled file keeps its size, and loses its old contents when it is closed", "[replication][storage]") {
  const support::scratch_directory scratch;
  std::unique_ptr<artillery::net::log_files> files;
  REQUIRE_FALSE(artillery::net::open_log_files(scratch.file("chain"), files));
  REQUIRE_FALSE(files->create_beside("probe", {}));
  if (files->reuse("probe")) return;  // this file system does not recycle
  const std::string third = scratch.file("chain/" + segment_name(3));
  {
    busy_log log{*files};
    log.get_spare();
    const std::uint64_t size = log.spare();
    log.add(2);
    CHECK(std::filesystem::file_size(third) == size);
  }
  files.reset();
  CHECK(std::filesystem::file_size(third) < 1500);
}

TEST_CASE("a write to a recycled file fills its last block, but never extends the file", "[replication][storage]") {
  const support::scratch_directory scratch;
  std::unique_ptr<artillery::net::log_files> files;
  REQUIRE_FALSE(artillery::net::open_log_files(scratch.file("chain"), files));
  std::ofstream{scratch.file("chain/old")} << std::string(10'000, 'o');
  if (files->reuse("old")) return;  // this file system does not recycle
  const auto after_writing = [&](std::uint64_t offset, std::size_t size) {
    const std::vector<std::byte> data(size, std::byte{'n'});
    const artillery::bytes_view piece{data};
    REQUIRE_FALSE(files->write(offset, {&piece, 1}));
    std::string all(std::filesystem::file_size(scratch.file("chain/old")), '?');
    std::ifstream{scratch.file("chain/old")}.read(all.data(), std::ssize(all));
    return all;
  };
  CHECK(after_writing(0, 96) == std::string(96, 'n') + std::string(4000, '\0') + std::string(5904, 'o'));
  CHECK(after_writing(96, 8904) == std::string(9000, 'n') + std::string(1000, 'o'));
}
