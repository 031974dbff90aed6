// The files of a durable replica: what it reads back after crashes, power failures and damage, and what it says about a
// disk that fails.
#include "replication/storage/io/chain_disk.hpp"

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <optional>
#include <span>

#include "artillery/error.hpp"
#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/storage/disk_process.hpp"
#include "replication/storage/made_up_items.hpp"
#include "replication/storage/segment.hpp"
#include "replication/storage/simulated_files.hpp"
#include "support/scratch_directory.hpp"

using namespace storage_items;
using namespace std::chrono_literals;
using artillery::errc;
using namespace tests;

TEST_CASE("a replica finds on its disk what it kept", "[replication][storage]") {
  const support::scratch_directory scratch;
  const std::string path = scratch.file("chain");
  memory_store objects{1};
  {
    std::promise<void> done;
    chain_disk log{{.synced =
                        [&](std::uint64_t items) {
                          if (items == 4) done.set_value();
                        },
                    .failed = {},
                    .full = {},
                    .free_again = {}}};
    REQUIRE_FALSE(log.open(path, meant, objects));
    CHECK_FALSE(log.found().was_used);
    log.keep(kept_name{5});
    log.keep(kept_epoch{3});
    log.flush();
    log.keep(kept_record{put(1, "a", "1")});
    log.keep(kept_record{put(2, "b", std::string(100'000, 'x'))});
    log.flush();
    REQUIRE(done.get_future().wait_for(30s) == std::future_status::ready);
    log.keep(kept_record{put(3, "c", "3")});  // the destructor writes it
  }
  std::uint64_t progress = 0;
  chain_disk log{{}};
  REQUIRE_FALSE(log.open(path, meant, objects, [&](std::uint64_t read, std::uint64_t all) {
    CHECK(read <= all);
    progress = read;
  }));
  CHECK(progress > 100'000);
  CHECK(log.found().was_used);
  CHECK(log.found().incarnation == 5);
  CHECK(log.found().data.epoch == 3);
  REQUIRE(numbers(log.found().data.records) == std::vector<std::uint64_t>{1, 2, 3});
  CHECK(log.found().data.records[1] == put(2, "b", std::string(100'000, 'x')));
}

TEST_CASE("a killed process leaves zeroes after its log, which change nothing", "[replication][storage]") {
  const support::scratch_directory scratch;
  const std::string path = scratch.file("chain");
  const std::string killed = scratch.file("killed");
  memory_store objects{1};
  std::array<std::promise<void>, 2> synced;
  chain_disk log{{.synced = [&](std::uint64_t items) { synced.at(items - 1).set_value(); },
                  .failed = {},
                  .full = {},
                  .free_again = {}}};
  REQUIRE_FALSE(log.open(path, meant, objects));
  for (std::uint64_t seq = 1; seq <= synced.size(); ++seq) {
    log.keep(kept_record{put(seq, "a", "1")});
    log.flush();
    REQUIRE(synced.at(seq - 1).get_future().wait_for(30s) == std::future_status::ready);
  }
  std::filesystem::copy(path, killed);
  for (std::uint64_t seq = 3; seq <= 4; ++seq) {
    chain_disk next{{}};
    REQUIRE_FALSE(next.open(killed, meant, objects));
    CHECK(next.found().data.records.size() == seq - 1);
    next.keep(kept_record{put(seq, "c", "3")});
  }
}

TEST_CASE("a log whose disk hangs does not keep its user, and is written when the disk works again",
          "[replication][storage]") {
  simulated_disk disk;
  std::promise<void> works;
  std::promise<void> ended;
  disk.before_sync_of_directory = [hangs = works.get_future().share()](const std::string&) { hangs.wait(); };
  memory_store objects{1};
  {
    chain_disk::events on;
    on.synced = [until_the_end = std::shared_ptr<void>{nullptr, [&](void*) { ended.set_value(); }}](std::uint64_t) {};
    chain_disk log{std::move(on), {}, 1s, 1ms};
    REQUIRE_FALSE(log.open(std::make_unique<simulated_files>(disk), "simulated", meant, objects));
    log.keep(kept_record{put(1, "a", "1")});
    log.flush();
    CHECK_FALSE(log.close());
  }
  works.set_value();
  REQUIRE(ended.get_future().wait_for(30s) == std::future_status::ready);
  CHECK(process{disk}.records() == 1);
}

TEST_CASE("what waits for the disk is synced together", "[replication][storage]") {
  simulated_disk disk;
  process at{disk};
  at.put(1, 1);
  at.run();
  const std::size_t syncs = disk.syncs;
  at.put(2, 100);
  CHECK(at.log.bytes_waiting() > 0);
  at.run();
  CHECK(disk.syncs == syncs + 1);
  CHECK(at.synced == 100);
  CHECK(at.log.bytes_waiting() == 0);
}

TEST_CASE("a write that a power failure cut short is ignored", "[replication][storage]") {
  const simulated_disk before = with_records(2);
  simulated_disk after = before;
  process{after}.keep({kept_record{put(3, "k", std::string(100, 'x'))}});  // the destructor writes it
  const auto& old_segment = before.files.begin()->second.seen;
  const auto& new_segment = after.files.begin()->second.seen;
  const auto whole = new_segment.size() - group_header_size;  // without the proof
  for (std::size_t size = old_segment.size() - group_header_size; size < whole; ++size) {
    simulated_disk torn = after;
    segment_of(torn).seen.resize(size);
    process restarted{torn};
    REQUIRE_FALSE(restarted.problem);
    REQUIRE(restarted.records() == 2);
    // A group begins with a random mark, and zeros look like space that was never written.
    const auto rest = std::span{new_segment}.first(size).subspan(old_segment.size() - group_header_size);
    const bool looks_unused = std::ranges::all_of(rest, [](std::byte each) { return each == std::byte{0}; });
    CHECK(restarted.log.found().torn_bytes == (looks_unused ? 0 : rest.size()));
    restarted.keep({kept_mark{}});
    restarted.run();
    process again{torn};
    REQUIRE_FALSE(again.problem);
    REQUIRE(again.records() == 2);
    REQUIRE(again.log.found().torn_bytes == 0);
  }
}

TEST_CASE("zeroes in the last group are the end of the log, and before it they are damage", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  const std::size_t end = segment_of(disk).seen.size() - group_header_size;
  {
    process next{disk};
    next.keep({kept_record{put(2, "big", std::string(10'000, 'x'))}});
    next.run();
  }
  auto& segment = segment_of(disk).seen;
  const auto page = segment.begin() + 4096;
  std::fill(page, page + 4096, std::byte{0});
  SECTION("the last group was not synced") {
    segment.resize(segment.size() - group_header_size);
    process restarted{disk};
    REQUIRE_FALSE(restarted.problem);
    CHECK(restarted.records() == 1);
    CHECK(restarted.log.found().torn_bytes == segment.size() - end);
  }
  SECTION("the last group was synced") {
    const process restarted{disk};
    CHECK(restarted.problem.code == errc::damaged_data);
    CHECK(restarted.problem.explanation.find("DIR/log-0000000000000001, byte " + std::to_string(end)) !=
          std::string::npos);
  }
}

TEST_CASE("every damaged byte of what was synced is noticed", "[replication][storage]") {
  const simulated_disk disk = with_records(3);
  const std::size_t end = disk.files.begin()->second.seen.size() - group_header_size;
  for (std::size_t at = 0; at < end; ++at) {
    simulated_disk damaged = disk;
    segment_of(damaged).seen[at] ^= std::byte{0x10};
    const process restarted{damaged};
    CAPTURE(at);
    REQUIRE(restarted.problem);
  }
}

TEST_CASE("after any power failure, a replica finds what was synced, and a beginning of the rest",
          "[replication][storage][one_thread]") {
  artillery::detail::random random{GENERATE(range<std::uint64_t>(1, 200))};
  simulated_disk disk;
  std::uint64_t kept = 0;
  std::uint64_t certain = 0;
  for (int round = 0; round < 12; ++round) {
    // At the end of a round, the destructor of the process writes on, to a disk that is thrown away.
    simulated_disk used = std::exchange(disk, {});
    process at{used};
    std::optional<simulated_disk> at_power_failure;
    CAPTURE(round, at.problem.explanation, kept, certain);
    REQUIRE_FALSE(at.problem);
    const version last = at.records() > 0 ? at.log.found().data.records.back().version() : at.log.found().data.base;
    REQUIRE(last.seq >= certain);
    REQUIRE(last.seq <= kept);
    std::vector<std::uint64_t> holds;  // newest record as of each item
    const auto newest_synced = [&] {
      return at.synced > 0 ? std::max(certain, holds[static_cast<std::size_t>(at.synced - 1)]) : certain;
    };
    std::uint64_t certain_then = certain;
    used.before_sync = [&] {
      if (at_power_failure || random.below(4) != 0) return;
      at_power_failure = used;
      certain_then = newest_synced();
    };
    kept = last.seq;
    for (std::uint64_t step = random.below(20); step > 0; --step) {
      const std::uint64_t what = random.below(10);
      if (what == 0) {
        at.keep({kept_copy{{1, kept}, {}}, kept_part{{}, {held("k", "v", kept + 1)}}});
        holds.insert(holds.end(), {kept, kept});
        if (random.below(2) == 0) {
          at.keep({kept_copied{}});
          holds.push_back(kept);
        }
      } else if (what < 7) {
        ++kept;
        at.keep({kept_record{put(kept, "k", std::string(static_cast<std::size_t>(random.below(2000)), 'x'))}});
        holds.push_back(kept);
      } else if (what < 9) {
        at.context.run_one();
        at.context.restart();
      } else {
        at.run();
      }
    }
    used.before_sync = {};
    if (at_power_failure) {
      disk = *std::move(at_power_failure);
      disk.before_sync = {};
      certain = certain_then;
      if (random.below(3) != 0) disk.lose_power(random);  // otherwise only the process ends
      continue;
    }
    certain = newest_synced();
    disk = used;
    if (random.below(2) == 0) disk.lose_power(random);
  }
}

TEST_CASE("a first start that was interrupted is repeated", "[replication][storage]") {
  const support::scratch_directory scratch;
  const std::string path = scratch.file("chain");
  std::filesystem::create_directory(path);
  std::ofstream{path + "/lock"} << "";
  std::ofstream{path + "/log-0000000000000001.new"} << "artillery ch";
  memory_store objects{1};
  {
    chain_disk log{{}};
    REQUIRE_FALSE(log.open(path, meant, objects));
    CHECK_FALSE(log.found().was_used);
    log.keep(kept_epoch{4});
  }
  chain_disk log{{}};
  REQUIRE_FALSE(log.open(path, meant, objects));
  CHECK(log.found().was_used);
  CHECK(log.found().data.epoch == 4);
}

TEST_CASE("the log ends with a sync that fails, and goes on in the next process", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  {
    process at{disk};
    at.put(2, 2);
    at.run();
    disk.fails_to_sync = true;
    at.keep({kept_record{put(3, "large", std::string(10'000, 'x'))}});
    at.run();
    REQUIRE(at.failures.size() == 1);
    CHECK(at.failures.front().code == std::errc::io_error);
    CHECK(at.failures.front().explanation.find("check the disk") != std::string::npos);
    disk.fails_to_sync = false;
    const std::size_t syncs = disk.syncs;
    at.put(4, 9);
    at.run();
    CHECK(disk.syncs == syncs);
    CHECK(at.synced == 1);
    CHECK(at.failures.size() == 1);
  }
  // The record can be read, but is not on the disk until the next process has written it again.
  process restarted{disk};
  REQUIRE_FALSE(restarted.problem);
  REQUIRE(restarted.records() == 3);
  restarted.keep({kept_mark{}});
  restarted.run();
  CHECK(restarted.synced == 1);
  simulated_disk after = disk;
  artillery::detail::random random{1};
  after.lose_power(random);
  process again{after};
  REQUIRE_FALSE(again.problem);
  CHECK(again.records() == 3);
}

TEST_CASE("a full disk is reported once, and writes go on when there is space again", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  process at{disk};
  disk.space = disk.used() + 100;
  at.put(2, 20);
  for (int attempt = 0; attempt < 3; ++attempt) at.context.run_one();
  CHECK(at.synced == 0);
  CHECK(at.full.size() == 1);
  CHECK(at.full.front().explanation.find("free space there") != std::string::npos);
  CHECK(at.freed == 0);
  disk.space = static_cast<std::uint64_t>(-1);
  at.run();
  CHECK(at.synced == 19);
  CHECK(at.freed == 1);
  CHECK(at.failures.empty());
  process restarted{disk};
  REQUIRE_FALSE(restarted.problem);
  CHECK(restarted.records() == 20);
}

TEST_CASE("a log continues in its reserve, also after a restart, and renews it later", "[replication][storage]") {
  simulated_disk disk;
  disk.reports_space = GENERATE(true, false);
  {
    process first{disk, [] {}};
    first.put(1, 1);
    first.run();
  }
  const std::uint64_t whole = disk.reserve;
  CHECK(whole == disk_usage{}.unit);
  disk.space = disk.used();
  process at{disk, [] {}};
  at.put(2, 20);
  at.run();
  CHECK(at.synced == 19);
  CHECK(at.full.empty());
  CHECK(at.log.usage().free == 0);
  CHECK(disk.reserve > whole / 2);  // what is not needed yet stays safe from other programs

  at.keep({kept_record{put(21, "large", std::string(2 * whole, 'x'))}});
  while (at.full.empty()) at.context.run_one();
  CHECK(at.log.usage().is_blocked);

  disk.space += 2 * whole;
  at.run();
  CHECK(at.synced == 20);
  CHECK(at.log.usage().free == 0);
  disk.space += 100 * whole;
  at.log.measure();
  at.run();
  CHECK(at.log.usage().free > 90 * whole);
  CHECK(disk.reserve == 2 * whole);
}

TEST_CASE("a disk that reports only at a sync that it is full is full like any other", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  disk.fails_to_sync = true;
  disk.sync_error = std::make_error_code(std::errc::no_space_on_device);
  {
    process at{disk};
    at.put(2, 2);
    for (int attempt = 0; attempt < 3; ++attempt) at.context.run_one();
    disk.fails_to_sync = false;
    at.run();
    CHECK(at.synced == 1);
    disk.fails_to_sync = true;
    at.put(3, 3);
    for (int attempt = 0; attempt < 3; ++attempt) at.context.run_one();
    disk.fails_to_sync = false;
    at.put(4, 4);
    at.run();
    CHECK(at.synced == 3);
    CHECK(at.full.size() == 2);
    CHECK(at.freed == 2);
    CHECK(at.failures.empty());
  }
  artillery::detail::random random{1};
  disk.lose_power(random);
  process restarted{disk};
  REQUIRE_FALSE(restarted.problem);
  CHECK(restarted.records() == 4);
}

TEST_CASE("a disk that became read-only ends the log with an explanation", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  process at{disk};
  disk.write_error = std::make_error_code(std::errc::read_only_file_system);
  at.put(2, 2);
  at.run();
  REQUIRE(at.failures.size() == 1);
  CHECK(at.failures.front().explanation.find("mount it so that it can be written to") != std::string::npos);
  CHECK(at.synced == 0);
}

TEST_CASE("a log that the disk cannot read any more is damaged", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  disk.read_error = std::make_error_code(std::errc::io_error);
  const process at{disk};
  CHECK(at.problem.code == errc::damaged_data);
}

TEST_CASE("a read of the log that fails once is no damage", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  disk.reads_before_passing_error = GENERATE(0U, 1U);  // of the header, or of the groups
  const process at{disk};
  CHECK(at.problem.code == std::error_code{});
  CHECK_FALSE(disk.reads_before_passing_error.has_value());
}

TEST_CASE("a segment that has become large is followed by another one", "[replication][storage][one_thread]") {
  simulated_disk disk;
  const std::string large(std::size_t{13} << 20U, 'x');
  {
    process at{disk};
    for (std::uint64_t seq = 1; seq <= 7; ++seq) {
      at.keep({kept_record{put(seq, "k", large)}});
      at.run();
    }
  }
  REQUIRE(disk.files.size() == 2);
  for (const auto& [name, each] : disk.files) CHECK(each.seen.size() < (std::size_t{80} << 20U));
  process restarted{disk};
  REQUIRE_FALSE(restarted.problem);
  CHECK(numbers(restarted.log.found().data.records) == std::vector<std::uint64_t>{1, 2, 3, 4, 5, 6, 7});
}

TEST_CASE("a segment is read in parts, and damage in any of them is noticed", "[replication][storage][one_thread]") {
  constexpr std::uint64_t count = 3000;
  const auto value_of = [](std::uint64_t seq) { return std::string(400, static_cast<char>('a' + seq % 26)); };
  simulated_disk disk;
  {
    process at{disk};
    for (std::uint64_t seq = 1; seq <= count; ++seq) {
      at.keep({kept_record{put(seq, std::to_string(seq), value_of(seq))}, kept_committed{std::min(seq, count / 2)}});
      if (seq % 50 == 0) at.run();
    }
  }
  {
    process restarted{disk};
    REQUIRE_FALSE(restarted.problem);
    REQUIRE(restarted.records() == count / 2);
    for (const record& each : restarted.log.found().data.records) {
      REQUIRE(each.effects.front().value.text() == value_of(each.seq));
      REQUIRE(each.effects.front().value.retained() == 400);
      REQUIRE(restarted.objects.fetch(std::to_string(each.seq - count / 2)).value == value_of(each.seq - count / 2));
    }
  }
  segment_of(disk).seen.at(GENERATE(1'000U, 262'200U, 700'000U)) ^= std::byte{1};
  const process restarted{disk};
  CHECK(restarted.problem.code == errc::damaged_data);
}

TEST_CASE("old files are removed also while there is always something to write", "[replication][storage]") {
  simulated_disk disk;
  process at{disk};
  constexpr int copies = 10;
  for (int i = 0; i < copies; ++i) at.keep({kept_copy{}, kept_part{{}, {held("a", "1", 1)}}, kept_copied{}});
  for (int i = 0; i < copies; ++i) {
    CHECK(at.log.bytes_waiting() > 0);
    at.context.run_one();
    CHECK(disk.files.size() <= 2);
  }
  CHECK(at.log.bytes_waiting() == 0);
}

TEST_CASE("files of different copies of a directory are refused", "[replication][storage]") {
  simulated_disk disk = with_records(2);
  const simulated_disk older = disk;
  {
    process at{disk};
    at.put(3, 3);
    at.keep({kept_copy{{1, 3}, {}}, kept_part{{}, {held("a", "1", 2)}}});  // never completed
    at.run();
  }
  REQUIRE(disk.files.size() == 2);
  SECTION("the first is older") {
    disk.files["log-0000000000000001"] = older.files.begin()->second;
  }
  SECTION("the first is of another log") {
    disk.files["log-0000000000000001"] = with_records(3).files.begin()->second;
  }
  SECTION("the first is missing") {
    disk.files.erase("log-0000000000000001");
  }
  const process restarted{disk};
  CHECK(restarted.problem.code == errc::damaged_data);
  CHECK(restarted.problem.explanation.find("nothing was changed") != std::string::npos);
}

TEST_CASE("a log of another node, chain or version is refused", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  const auto open = [&](const chain_disk::meaning& other) {
    chain_disk log{{}};
    memory_store objects{1};
    return log.open(std::make_unique<tests::simulated_files>(disk), "DIR", other, objects);
  };
  CHECK(open({8, meant.node}).code == errc::foreign_data);
  CHECK(open({meant.chain, {1, 3}}).code == errc::foreign_data);
  CHECK_FALSE(open(meant));
  segment_of(disk).seen[16] = std::byte{segment_format_with_engine + 1};
  CHECK(open(meant).code == errc::newer_format);
}

TEST_CASE("a directory that cannot be used is refused with the reason", "[replication][storage]") {
  const support::scratch_directory scratch;
  memory_store objects{1};
  chain_disk log{{}};
  const auto is_refused = [&](const std::string& path, const std::string& saying) {
    const disk_problem problem = log.open(path, meant, objects);
    CAPTURE(problem.explanation);
    CHECK(problem);
    CHECK(problem.explanation.find(path) != std::string::npos);
    CHECK(problem.explanation.find(saying) != std::string::npos);
    return problem.code;
  };
  is_refused(scratch.file("none/chain"), "create the directory that it is in");
  std::ofstream{scratch.file("file")} << "";
  is_refused(scratch.file("file"), "name a directory, not a file");
  chain_disk other{{}};
  memory_store others{1};
  REQUIRE_FALSE(other.open(scratch.file("chain"), meant, others));
  CHECK(is_refused(scratch.file("chain"), "is in use by another process") == errc::directory_in_use);
}

TEST_CASE("data that does not fit into memory is not called a failure of the store", "[replication][storage]") {
  simulated_disk disk = with_records(1);
  memory_store objects{1};
  chain_disk log{{}};
  const disk_problem problem = log.open(std::make_unique<tests::simulated_files>(disk), "DIR", meant, objects,
                                        [](std::uint64_t, std::uint64_t) { throw std::bad_alloc{}; });
  CHECK(problem.code == std::errc::not_enough_memory);
  CHECK(problem.explanation.find("needs more memory") != std::string::npos);
}

TEST_CASE("a damaged log is set aside, and a new one begins", "[replication][storage]") {
  const support::scratch_directory scratch;
  const std::string path = scratch.file("chain");
  memory_store objects{1};
  for (const char* folder : {"damaged-1", "damaged-2"}) {
    {
      chain_disk log{{}};
      REQUIRE_FALSE(log.open(path, meant, objects));
      log.keep(kept_epoch{4});
    }
    std::ofstream{path + "/log-0000000000000001"} << "something else";
    {
      chain_disk log{{}};
      CHECK(log.open(path, meant, objects).code == errc::damaged_data);
    }
    std::string where;
    REQUIRE_FALSE(chain_disk::set_aside(path, where));
    CHECK(where == path + "/" + folder);
    CHECK(std::filesystem::file_size(where + "/log-0000000000000001") == 14);
    chain_disk log{{}};
    REQUIRE_FALSE(log.open(path, meant, objects));
    CHECK_FALSE(log.found().was_used);
  }
}
