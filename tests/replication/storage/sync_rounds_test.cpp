// Logs that share their syncs. The tests run the rounds and the watchdog's checks themselves.
#include "replication/storage/io/sync_rounds.hpp"

#include <array>
#include <map>

#include "catch.hpp"
#include "replication/storage/disk_process.hpp"
#include "replication/storage/io/log_queue.hpp"
#include "support/scratch_directory.hpp"

namespace shared_syncs {

using namespace tests;
using artillery::net::sync_batch;
using released = sync_rounds::outcome;

/// A descriptor is the number of its log.
struct scripted_batch final : sync_batch {
  std::size_t submit(std::span<const int> files, std::error_code& refusal) override {
    ++batches;
    if (accepts == 0) refusal = std::make_error_code(std::errc::operation_not_permitted);
    for (std::size_t i = 0; i < std::min(files.size(), accepts); ++i) running[i] = files[i];
    return running.size();
  }
  void collect(std::size_t /*count*/, std::optional<artillery::duration> timeout, std::vector<result>& into) override {
    into.clear();
    if (!timeout) while_hanging();
    for (const auto& [index, file] : running) {
      if (!timeout || file != hangs) into.push_back({index, sync(file)});
    }
    for (const result& each : into) running.erase(each.index);
  }

  std::function<std::error_code(int)> sync;
  std::function<void()> while_hanging;
  std::map<std::size_t, int> running;
  std::size_t accepts = files_max;
  int hangs = -1;
  int batches = 0;
};

/// A log with one record on its disk, and a second one waiting.
struct shared_log final : sync_rounds::member {
  shared_log(sync_rounds& rounds, int own_number)
      : number{own_number},
        queue{{.synced = [this, &rounds](std::uint64_t items) { rounds.deliver([this, items] { synced = items; }); },
               .failed = [this](const disk_problem& why) { problem = why.code; },
               .full = [this](const disk_problem& why) { problem = why.code; },
               .free_again = {}}} {
    auto made = std::make_unique<simulated_files>(disk);
    files = made.get();
    queue.open(std::move(made), "DIR", meant, {});
    add(1);
    run_alone();
    add(2);
    disk.syncs = 0;
  }
  void add(std::uint64_t seq, std::size_t size = 1) {
    queue.keep(kept_record{storage_items::put(seq, "k", std::string(size, 'v'))});
    queue.flush();
  }
  void run_alone() {
    while (queue.step() == log_queue::next::step) {
    }
  }
  [[nodiscard]] std::size_t durable_records() const {
    simulated_disk after = disk;
    for (auto& [name, file] : after.files) file.seen = file.on_disk;
    return tests::process{after}.records();
  }

  bool begin_append() noexcept override {
    before_write();
    return queue.begin_append();
  }
  std::optional<int> begin_sync() noexcept override { return number; }
  void note_sync(std::error_code error) noexcept override { queue.note_sync(error); }
  bool finish_append() noexcept override {
    before_finish();
    return queue.finish_append();
  }
  void release(released given) noexcept override {
    CHECK_FALSE(std::exchange(how, given));
    if (given != released::done) run_alone();
  }

  int number;
  simulated_disk disk;
  simulated_files* files = nullptr;
  log_queue queue;
  std::function<void()> before_write = [] {};
  std::function<void()> before_finish = [] {};
  std::optional<released> how;
  std::uint64_t synced = 0;
  std::error_code problem;
};

struct three_logs {
  three_logs() {
    batch->sync = [this](int file) { return logs.at(static_cast<std::size_t>(file)).files->sync(); };
    for (shared_log& each : logs) REQUIRE((each.queue.can_append() && rounds->offer(each)));
    run_loop();
  }
  void run_loop() {
    for (const auto& each : std::exchange(posted, {})) each();
  }
  void check_synced_once(std::initializer_list<std::size_t> which) {
    run_loop();
    for (const std::size_t each : which) {
      CHECK(logs.at(each).synced == 2);
      CHECK(logs.at(each).disk.syncs == 1);
      CHECK(logs.at(each).durable_records() == 2);
    }
  }

  std::vector<std::function<void()>> posted;
  scripted_batch* batch = new scripted_batch;
  std::shared_ptr<sync_rounds> rounds = std::make_shared<sync_rounds>(
      std::unique_ptr<sync_batch>{batch}, [this](std::function<void()> what) { posted.push_back(std::move(what)); },
      std::chrono::hours{1});
  std::array<shared_log, 3> logs{{{*rounds, 0}, {*rounds, 1}, {*rounds, 2}}};
};

TEST_CASE_METHOD(three_logs, "a round syncs its logs in one batch, and wakes the event loop once",
                 "[replication][storage]") {
  rounds->run_round();
  CHECK(batch->batches == 1);
  CHECK(posted.size() == 1);
  check_synced_once({0, 1, 2});
  for (shared_log& each : logs) {
    CHECK(each.how == released::done);
    const auto& file = segment_of(each.disk);
    CHECK(file.seen.size() == file.on_disk.size() + group_header_size);  // the proof of the sync
  }
}

TEST_CASE_METHOD(three_logs, "a round with one log needs no batch", "[replication][storage]") {
  REQUIRE((rounds->withdraw(logs[0]) && rounds->withdraw(logs[2])));
  rounds->run_round();
  CHECK(batch->batches == 0);
  check_synced_once({1});
}

TEST_CASE_METHOD(three_logs, "logs sync alone if the system refuses a batch or a part of it",
                 "[replication][storage]") {
  batch->accepts = GENERATE(0U, 2U);
  rounds->run_round();
  check_synced_once({0, 1, 2});
  CHECK(rounds->offer(logs[0]) == (batch->accepts != 0));
  CHECK(!rounds->take_refusal() == (batch->accepts != 0));
  CHECK_FALSE(rounds->take_refusal());
}

TEST_CASE_METHOD(three_logs, "a file that hangs does not hold up the other logs", "[replication][storage]") {
  const auto hang = [&] {
    rounds->check_progress();
    rounds->check_progress();
    check_synced_once({0, 2});
    CHECK(logs[1].synced == 1);
    CHECK_FALSE(logs[1].how);
    CHECK_FALSE(rounds->offer(logs[0]));
  };
  SECTION("in its write") {
    logs[1].before_write = hang;
  }
  SECTION("in its sync") {
    batch->hangs = 1;
    batch->while_hanging = hang;
  }
  SECTION("after its sync") {
    logs[1].before_finish = hang;
  }
  rounds->run_round();
  CHECK(logs[1].how == released::slow);
  check_synced_once({0, 1, 2});
  CHECK(rounds->offer(logs[0]));
}

TEST_CASE_METHOD(three_logs, "a failed sync in a batch ends only its log, and is not retried",
                 "[replication][storage]") {
  batch->sync = [works = batch->sync](int file) {
    return file == 0 ? std::make_error_code(std::errc::io_error) : works(file);
  };
  batch->hangs = GENERATE(-1, 0, 1);
  batch->while_hanging = [] {};
  rounds->run_round();
  check_synced_once({1, 2});
  CHECK(logs[0].problem == std::errc::io_error);
  CHECK(logs[0].synced == 1);
  CHECK(logs[0].disk.syncs == 0);
}

TEST_CASE_METHOD(three_logs, "a log waits for disk space outside the round", "[replication][storage]") {
  logs[1].disk.fail_after(GENERATE(0U, 1U));  // the write, or the sync
  rounds->run_round();
  check_synced_once({0, 2});
  CHECK(logs[1].problem == std::errc::no_space_on_device);
  CHECK(logs[1].synced == 1);
  logs[1].add(3);
  CHECK_FALSE(logs[1].queue.can_append());
  logs[1].run_alone();
  CHECK(logs[1].durable_records() == 3);
}

TEST_CASE_METHOD(three_logs, "large groups and new segments are written outside the round", "[replication][storage]") {
  logs[1].add(3, 200'000);
  rounds->run_round();
  CHECK(logs[1].how == released::unfinished);
  CHECK(logs[1].durable_records() == 3);
  logs[0].queue.keep(kept_nothing{});
  logs[0].queue.flush();
  CHECK_FALSE(logs[0].queue.can_append());
}

TEST_CASE("logs that share real syncs keep all records, also those that wait when they close",
          "[replication][storage]") {
  constexpr std::uint64_t records = 10;
  const support::scratch_directory scratch;
  asio::io_context io;
  const auto work = asio::require(io.get_executor(), asio::execution::outstanding_work_t::tracked);
  const auto rounds = sync_rounds::start(artillery::net::strand{io.get_executor()});
  memory_store objects{1};
  std::uint64_t groups = 0;
  chain_disk::events on;
  on.synced = [&](std::uint64_t /*items*/) { rounds->deliver([&] { ++groups; }); };
  std::map<std::string, chain_disk> logs;
  for (const char* name : {"a", "b", "c"}) {
    chain_disk& log = logs.try_emplace(name, on).first->second;
    log.share_syncs(rounds);
    REQUIRE_FALSE(log.open(scratch.file(name), meant, objects));
  }
  for (std::uint64_t seq = 1; seq <= records; ++seq) {
    while (groups < (seq - 1) * logs.size()) REQUIRE(io.run_one_for(std::chrono::seconds{30}) == 1);
    for (auto& [name, log] : logs) {
      log.keep(kept_record{storage_items::put(seq, name, "v")});
      log.flush();
    }
  }
  for (auto& [name, log] : logs) {
    REQUIRE(log.close());
    chain_disk again{{}};
    REQUIRE_FALSE(again.open(scratch.file(name), meant, objects));
    CHECK(again.found().data.records.size() == records);
  }
}

}  // namespace shared_syncs
