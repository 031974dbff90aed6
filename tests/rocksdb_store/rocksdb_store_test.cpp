#include "artillery/rocksdb_store.hpp"

#include <pthread.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "artillery/replication/check_store.hpp"
#include "catch.hpp"
#include "net/no_descriptors.hpp"
#include "replication/store/engine_buffer.hpp"
#include "replication/store/store_damage.hpp"
#include "replication/store/store_failure.hpp"
#include "rocksdb_store/empty_ranges.hpp"
#include "rocksdb_store/io/replaceable_engine.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;

namespace {

std::atomic<int> error_of_disk{0};
std::atomic<bool> fails_for_compactions_only{false};
std::atomic<const char*> fails_for_files_named{""};
thread_local const std::function<void()>* during_next_read = nullptr;

std::error_code error_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const std::system_error& error) {
    return error.code();
  }
  return {};
}

std::vector<replication::object> one_object(const std::string& key, std::uint64_t seq) {
  return {{bytes{key}, {.version = {1, seq}, .value = bytes{"value of " + key}}}};
}

/// Returns the text in which RocksDB notes the options of a database.
std::string stored_options(const std::string& directory) {
  for (const auto& each : std::filesystem::directory_iterator{directory}) {
    if (!each.path().filename().string().starts_with("OPTIONS")) continue;
    std::ifstream file{each.path()};
    return {std::istreambuf_iterator<char>{file}, {}};
  }
  return {};
}

/// Looks again if a file disappears meanwhile, since RocksDB merges files in the background.
std::uintmax_t size_of_tables(const std::string& directory) {
  std::error_code gone;
  std::uintmax_t size = 0;
  do {
    gone.clear();
    size = 0;
    for (const auto& each : std::filesystem::directory_iterator{directory}) {
      if (!gone && each.path().extension() == ".sst") size += each.file_size(gone);
    }
  } while (gone);
  return size;
}

std::filesystem::path manifest_in(const std::string& directory) {
  std::string name;
  std::ifstream{directory + "/CURRENT"} >> name;
  return std::filesystem::path{directory} / name;
}

bool is_named(int file, std::string_view part) {
  std::error_code ignored;
  const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file), ignored);
  return path.filename().string().find(part) != std::string::npos;
}

std::string job(std::size_t number) {
  return "jobs/" + std::to_string(1'000'000 + number);
}

/// Writes or erases the jobs from `first` on.
void change_jobs(replication::engine& of, std::size_t first, std::size_t count, const std::optional<bytes>& value) {
  std::vector<replication::object> changes;
  for (std::size_t i = first; i < first + count; ++i) changes.push_back({job(i), {.version = {1, 1}, .value = value}});
  of.write(changes, {1, 1});
}

/// Returns how many deletion markers RocksDB visits on this thread during the call.
std::uint64_t markers_visited_by(const std::function<void()>& call) {
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  call();
  return rocksdb::get_perf_context()->internal_delete_skipped_count;
}

}  // namespace

/// Takes the place of the system's function, also in RocksDB, so that a test can let the disk fail.
extern "C" ssize_t write(int file, const void* data, std::size_t size) {
  std::array<char, 16> thread{};
  ::pthread_getname_np(::pthread_self(), thread.data(), thread.size());
  const bool is_compaction = std::string_view{thread.data()} == "rocksdb:low";
  const int error = is_compaction || !fails_for_compactions_only ? error_of_disk.load() : 0;
  if (error != 0 && file > STDERR_FILENO && is_named(file, fails_for_files_named.load())) {
    errno = error;
    return -1;
  }
  return ::syscall(SYS_write, file, data, size);
}

TEST_CASE("RocksDB keeps objects as a replica needs it", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  CHECK(replication::check_engine([&] { return open_rocksdb(options); }) == std::vector<std::string>{});
}

TEST_CASE("a database that is in use is refused", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  const rocksdb_store first{options};
  try {
    const rocksdb_store second{options};
    FAIL("it was opened twice");
  } catch (const std::system_error& error) {
    CHECK(error.code() == errc::directory_in_use);
  }
}

TEST_CASE("a large value stays valid after it was overwritten and the database was closed", "[rocksdb]") {
  const support::scratch_directory scratch;
  auto engine = open_rocksdb({.path = scratch.file("objects")});
  const std::string text(100'000, 'v');
  engine->write(std::vector<replication::object>{{"k", {.version = {1, 1}, .value = text}}}, {1, 1});
  const replication::stored found = engine->fetch("k");
  engine->write(std::vector<replication::object>{{"k", {.version = {1, 2}, .value = "new"}}}, {1, 2});
  engine.reset();
  CHECK(found.value == bytes{text});
}

TEST_CASE("a database goes on when there is space again after a full disk or a used-up quota", "[rocksdb]") {
  const int reason = GENERATE(ENOSPC, EDQUOT);
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  engine->write(one_object("k", 1), {1, 1});
  error_of_disk = reason;
  for (int attempt = 0; attempt < 2; ++attempt)
    CHECK(error_of([&] { engine->sync(); }) == std::errc::no_space_on_device);
  CHECK(engine->fetch("k").value == bytes{"value of k"});
  error_of_disk = 0;
  engine->sync();
  engine->write(one_object("l", 2), {1, 2});
  CHECK(engine->last_applied().seq == 2);
}

TEST_CASE("a database goes on after the disk has filled at its manifest", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  engine->write(one_object("k", 1), {1, 1});
  for (const char* files : {"MANIFEST", "MANIFEST", ".sst", ".sst", "MANIFEST", ""}) {
    fails_for_files_named = files;
    error_of_disk = ENOSPC;
    CHECK(error_of([&] { engine->sync(); }) == std::errc::no_space_on_device);
  }
  error_of_disk = 0;
  engine->write(one_object("l", 2), {1, 2});
  engine->sync();
  CHECK(open_rocksdb_to_read({.path = scratch.file("objects")})->fetch("k").value == bytes{"value of k"});
}

TEST_CASE("a database that has space for writes only, not for compactions, says so after a while", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  fails_for_compactions_only = true;
  error_of_disk = EDQUOT;
  std::error_code error;
  for (std::uint64_t seq = 1; seq <= 100 && !error; ++seq) {
    error = error_of([&] {
      engine->write(one_object("k", seq), {1, seq});
      engine->sync();
    });
  }
  CHECK(error == std::errc::no_space_on_device);
  error_of_disk = 0;
  fails_for_compactions_only = false;
  engine->sync();
  CHECK(engine->fetch("k").value == bytes{"value of k"});
}

TEST_CASE("a database frees the space of its objects when it is cleared", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  for (std::uint64_t seq = 1; seq <= 6; ++seq) {
    std::string noise(200'000, ' ');
    std::generate(noise.begin(), noise.end(), [next = seq]() mutable {
      next = next * 6'364'136'223'846'793'005U + 1'442'695'040'888'963'407U;
      return static_cast<char>(next >> 56U);
    });
    engine->write(std::vector<replication::object>{{"k" + std::to_string(seq), {.version = {1, seq}, .value = noise}}},
                  {1, seq});
    engine->sync();
  }
  CHECK(size_of_tables(scratch.file("objects")) > 1'000'000);
  engine->clear();
  CHECK(size_of_tables(scratch.file("objects")) < 100'000);
}

TEST_CASE("a database counts its objects across a restart, and reclaims the space of erased ones", "[rocksdb]") {
  const support::scratch_directory scratch;
  auto engine = open_rocksdb({.path = scratch.file("objects")});
  const auto space = [&engine] { return engine->report_space().value(); };
  change_jobs(*engine, 0, 1000, bytes{"first"});
  engine->sync();
  CHECK(space().garbage == 0);
  change_jobs(*engine, 0, 100, bytes{"second"});
  for (int attempt = 0; attempt < 2; ++attempt) change_jobs(*engine, 100, 900, std::nullopt);
  engine.reset();
  engine = open_rocksdb({.path = scratch.file("objects")});
  const replication::engine_space before = space();
  CHECK(before.objects == 100 * (job(0).size() + 6));
  CHECK(before.garbage > before.files * 3 / 4);

  engine->reclaim_space();
  const time_point deadline = clock::now() + std::chrono::seconds{60};
  while (space().is_compacting && clock::now() < deadline) std::this_thread::yield();
  CHECK(space().garbage == 0);
  CHECK(space().files < before.files / 4);
  engine->reclaim_space();
  engine->clear();
  CHECK(space().objects == 0);
}

/// Lets a test act in the middle of a lookup.
extern "C" ssize_t pread(int descriptor, void* into, std::size_t size, off_t offset) {
  if (const auto* const action = std::exchange(during_next_read, nullptr)) (*action)();
  return ::syscall(SYS_pread64, descriptor, into, size, offset);
}

TEST_CASE("a database that may compact beside others claims the space of one compaction", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects"), .compactions_max = 4});
  change_jobs(*engine, 0, 1000, bytes{"first"});
  engine->sync();
  const replication::engine_space space = engine->report_space().value();
  CHECK(space.compaction > 0);
  CHECK(space.compaction <= space.files + space.unwritten);
}

TEST_CASE("a read that outlasts a compaction does not keep the replaced tables on the disk", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  change_jobs(*engine, 0, 1000, bytes{"first"});
  engine->sync();
  change_jobs(*engine, 900, 100, std::nullopt);
  engine->sync();
  const std::function<void()> compact = [&engine] {
    engine->reclaim_space();
    while (engine->report_space().value().is_compacting) std::this_thread::yield();
  };
  during_next_read = &compact;
  CHECK(engine->fetch(job(500)).value == bytes{"first"});
  REQUIRE(std::exchange(during_next_read, nullptr) == nullptr);
  CHECK(size_of_tables(scratch.file("objects")) == engine->report_space().value().files);
}

TEST_CASE("a database above its limit refuses growth until objects are erased", "[rocksdb]") {
  const support::scratch_directory scratch;
  rocksdb_store objects{{.path = scratch.file("objects")}};
  replication::engine_buffer& buffer = *replication::engine_buffer::of(objects);
  buffer.limit(100);
  const auto write = [&](std::uint64_t seq, const std::optional<bytes>& value) {
    objects.apply_committed("k", {.version = {1, seq}, .value = value});
    buffer.end_batch_early({1, seq});
    buffer.write(buffer.take_batch());
  };
  write(1, std::string(120, 'v'));
  CHECK_THROWS_AS(objects.admits("other", "v"), replication::store_failure);
  CHECK_THROWS_AS(objects.admits("k", std::string(121, 'v')), replication::store_failure);
  CHECK_FALSE(objects.admits("k", std::string(110, 'v')));
  write(2, std::nullopt);
  CHECK_FALSE(objects.admits("other", "v"));
}

TEST_CASE("a damaged database is set aside, and continues empty", "[rocksdb]") {
  const support::scratch_directory folder;
  const std::string& path = folder.path();
  auto database = open_rocksdb({.path = path});
  const bytes large{std::string(10'000, 'x')};
  database->write(std::vector<replication::object>{{bytes{"k"}, {.version = {1, 1}, .value = large}}}, {1, 1});
  database->sync();
  const replication::stored held = database->fetch("k");
  const std::uintmax_t size = size_of_tables(path);
  std::ofstream{path + "/CURRENT"} << "damaged";
  if (GENERATE(false, true)) {
    database.reset();
    CHECK(error_of([&] { database = open_rocksdb({.path = path}); }) == errc::damaged_data);
    database = replication::make_replaceable(path, [&] { return open_rocksdb({.path = path}); });
    CHECK_THAT(replication::find_damage_at_start(*database, {}), Catch::Contains("Corruption"));
  }
  REQUIRE(database->set_files_aside());
  CHECK(size_of_tables(path + "/damaged-1") == size);
  CHECK(database->last_applied().is_none());
  database->write(one_object("k", 2), {1, 2});
  CHECK(database->fetch("k").version.seq == 2);
  CHECK(held.value == large);
}

TEST_CASE("a database leaves half of the file descriptors to the rest of the process", "[rocksdb]") {
  const support::scratch_directory scratch;
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few{100, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  {
    const rocksdb_store opened{{.path = scratch.file("objects")}};
  }
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(stored_options(scratch.file("objects")).find("\n  max_open_files=50\n") != std::string::npos);
}

TEST_CASE("a database without file descriptors names the limit, and does not blame the disk", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto open = [&] {
    const net::no_descriptors none;
    const rocksdb_store opened{{.path = scratch.file("objects")}};
  };
  CHECK(error_of(open) == std::errc::too_many_files_open);
  CHECK_THROWS_WITH(open(), Catch::Contains("raise its limit (ulimit -n)"));
}

TEST_CASE("only a database that is in use is reported as such", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("missing/blocks")};
  CHECK(error_of([&] { const rocksdb_store opened{options}; }) == std::errc::io_error);
}

TEST_CASE("only its owner can enter the directory of a database, also one of an earlier release", "[rocksdb]") {
  namespace fs = std::filesystem;
  const support::scratch_directory scratch;
  const std::string path = scratch.file("objects");
  if (GENERATE(false, true)) {
    fs::create_directory(path);
    fs::permissions(path, fs::perms{0755});
  }
  const rocksdb_store opened{{.path = path}};
  CHECK((fs::status(path).permissions() & fs::perms::all) == fs::perms::owner_all);
}

TEST_CASE("a scan visits no erased key outside its range", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  engine->write(one_object("config/limit", 1), {1, 1});
  change_jobs(*engine, 0, 1000, std::nullopt);
  const auto range = replication::key_range::prefix("config/");
  CHECK(markers_visited_by([&] { CHECK(engine->read_forwards(range, 1000).size() == 1); }) == 0);
}

TEST_CASE("taking a job from a queue costs the same however many were taken before", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  const bool from_front = GENERATE(true, false);
  const bool is_refilled = GENERATE(false, true);
  constexpr std::size_t jobs = 1000;
  const auto in_turn = [&](std::size_t i) { return from_front ? i : jobs - i; };
  if (!is_refilled) change_jobs(*engine, 0, jobs + 1, "v");
  const auto range = replication::key_range::prefix("jobs/");
  const std::uint64_t visited = markers_visited_by([&] {
    for (std::size_t i = 0; i < jobs; ++i) {
      if (is_refilled) change_jobs(*engine, in_turn(i), 1, "v");
      const auto next = from_front ? engine->read_forwards(range, 100) : engine->read_backwards(range, 100);
      REQUIRE(next.at(0).key.text() == job(in_turn(i)));
      change_jobs(*engine, in_turn(i), 1, std::nullopt);
    }
  });
  CHECK(visited < 50 * jobs);
}

TEST_CASE("scans find every object that is written among erased keys", "[rocksdb]") {
  const support::scratch_directory scratch;
  const auto engine = open_rocksdb({.path = scratch.file("objects")});
  std::minstd_rand draw{1};  // NOLINT(cert-*): the same steps in each run
  std::set<std::string> present;
  for (int step = 0; step < 600; ++step) {
    const bool erases = draw() % 3 == 0;
    const std::size_t first = draw() % 500;
    const std::size_t count = 1 + draw() % (erases ? 150 : 12);
    change_jobs(*engine, first, count, erases ? std::nullopt : std::optional{bytes{"v"}});
    for (std::size_t i = first; i < first + count; ++i) {
      present.erase(job(i));
      if (!erases) present.insert(job(i));
    }
    const std::string from = draw() % 4 == 0 ? "" : job(draw() % 300);
    const std::string to = draw() % 4 == 0 ? "" : job(300 + draw() % 300);
    const bool ascends = draw() % 2 == 0;
    std::vector<std::string> found;
    for (const auto& each :
         ascends ? engine->read_forwards({from, to}, 1U << 20U) : engine->read_backwards({from, to}, 1U << 20U))
      found.emplace_back(each.key.text());
    if (!ascends) std::reverse(found.begin(), found.end());
    REQUIRE(found ==
            std::vector<std::string>(present.lower_bound(from), to.empty() ? present.end() : present.lower_bound(to)));
  }
}

TEST_CASE("a range does not count as empty where a write overlaps the scan that found it", "[rocksdb]") {
  using replication::empty_ranges;
  using replication::key_order;
  empty_ranges known;
  empty_ranges::scanning scan{known};
  {
    const empty_ranges::writing finished{known, {"c"}};
  }
  const empty_ranges::writing unfinished{known, {"m"}};
  scan.found_empty({"a", "z"}, 5);
  CHECK(scan.first_in({}, key_order::ascending, 5) == replication::key_range{"a", "c"});
  for (const char* const key : {"c", "m"})
    CHECK_FALSE(scan.first_in(replication::key_range::only(key), key_order::ascending, 5));
  CHECK_FALSE(scan.first_in({}, key_order::ascending, 4));  // an older snapshot may have objects there
}

TEST_CASE("a database that opens on a full disk answers reads, and takes writes once there is space", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  change_jobs(*open_rocksdb(options), 0, 3, bytes{"v"});
  error_of_disk = ENOSPC;
  std::shared_ptr<replication::engine> engine;
  REQUIRE_FALSE(error_of([&] { engine = open_rocksdb(options); }));
  CHECK(engine->fetch(job(2)).value == bytes{"v"});
  CHECK(error_of([&] { change_jobs(*engine, 0, 4, bytes{"w"}); }) == std::errc::no_space_on_device);
  error_of_disk = 0;
  change_jobs(*engine, 0, 4, bytes{"w"});
  CHECK(engine->size() == 4);
}

TEST_CASE("a database that has lost its file CURRENT counts as damaged, and keeps its tables", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  change_jobs(*open_rocksdb(options), 0, 3, bytes{"v"});
  std::filesystem::rename(options.path + "/CURRENT", scratch.file("CURRENT"));
  CHECK(error_of([&] { static_cast<void>(open_rocksdb(options)); }) == errc::damaged_data);
  std::filesystem::rename(scratch.file("CURRENT"), options.path + "/CURRENT");
  CHECK(open_rocksdb(options)->fetch(job(2)).value == bytes{"v"});
}

TEST_CASE("a database whose manifest was cut short keeps its tables until the replica continues it", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  auto database = open_rocksdb(options);
  database->write(one_object("k", 1), {1, 1});
  database->sync();
  const std::uintmax_t end_of_first = std::filesystem::file_size(manifest_in(options.path));
  database->write(one_object("l", 2), {1, 2});
  database.reset();
  const std::uintmax_t tables = size_of_tables(options.path);
  std::filesystem::resize_file(manifest_in(options.path), end_of_first + GENERATE(0U, 5U));

  CHECK(open_rocksdb(options)->last_applied().seq == 1);
  CHECK(size_of_tables(options.path) == tables);
  database = open_rocksdb(options);
  SECTION("the log has the lost batch") {
    database->write(one_object("l", 2), {1, 2});
    CHECK(database->size() == 2);
    database->clear();
    CHECK_FALSE(std::filesystem::exists(options.path + "/damaged-1"));
  }
  SECTION("the replica needs a new copy") {
    database->clear();
    CHECK(database->size() == 0);
    CHECK(size_of_tables(options.path + "/damaged-1") == tables);
  }
}

TEST_CASE("a database that a crash has left half set aside ends up whole in one folder", "[rocksdb]") {
  const support::scratch_directory scratch;
  const rocksdb_options options{.path = scratch.file("objects")};
  change_jobs(*open_rocksdb(options), 0, 3, bytes{"v"});
  std::filesystem::create_directory(options.path + "/damaged-partial");
  std::filesystem::rename(options.path + "/CURRENT", options.path + "/damaged-partial/CURRENT");
  CHECK(open_rocksdb(options)->size() == 0);
  CHECK(open_rocksdb_to_read({.path = options.path + "/damaged-1"})->fetch(job(2)).value == bytes{"v"});
}
