// Tests what a process finds on its disk after it crashed at a fail point and its machine lost power. The process is
// victim.cpp, with a client here that goes on through the crash.
#include <unistd.h>

#include <algorithm>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "artillery/replication.hpp"
#include "base/entropy.hpp"
#include "base/random.hpp"
#include "catch.hpp"
#include "child.hpp"
#include "net/event_loop.hpp"
#include "net/own_port.hpp"
#include "support/scratch_directory.hpp"
#include "synced_folder.hpp"

using namespace artillery;
using dice = detail::random;

namespace {

using counts = std::map<std::string, std::uint64_t>;

/// More writes than the victim takes to copy its data and to remove its former log.
constexpr std::size_t many = 160;
constexpr std::size_t few = 8;
/// Enough entries for several snapshots and a trim.
constexpr std::size_t own_writes = 40;

/// A victim in its life after life, and the only client of its chain.
class ordeal {
public:
  ordeal(std::uint16_t port, dice random)
      : port_{port}, random_{random}, client_{io_.get_executor(), config_of_client(port)} {
    client_.async_run(asio::detached);
  }
  ordeal(const ordeal&) = delete;
  ordeal& operator=(const ordeal&) = delete;
  ~ordeal() { output_.reset(); }

  void start(const std::string& fail_points, const std::vector<std::string>& work = {}) {
    std::vector<std::string> words{"/usr/bin/env", "ARTILLERY_FAIL_POINTS=" + fail_points};
    for (const std::string& each : folder_.environment()) words.push_back(each);
    for (const std::string& each : {std::string{CRASH_VICTIM}, folder_.path(), std::to_string(port_)})
      words.push_back(each);
    words.insert(words.end(), work.begin(), work.end());
    victim_.emplace(words, scratch_.file("remarks"), demo::child::input::lines);
    output_.emplace(io_, ::dup(victim_->output()));
    read_lines();
  }
  [[nodiscard]] bool is_running() const { return output_.has_value(); }

  /// Writes until `operations` writes are acknowledged or the victim has ended. A write in progress goes on in the
  /// victim's next life.
  void write(std::size_t operations) {
    while (operations > 0 && is_running()) {
      if (!writing_) begin_write();
      REQUIRE(net::runs_until(io_, [&] { return writing_->is_done || !is_running(); }));
      if (!writing_->is_done) return;
      finish_write();
      --operations;
    }
  }
  /// A short life that ends with a power cut.
  void live_before() {
    start("");
    write(few);
    cut_power();
  }
  /// A life in which the victim makes its own writes. It ends with a power cut. Returns the exit code.
  int live_alone(const std::string& work, std::size_t writes, const std::string& fail_points) {
    start(fail_points, {work, std::to_string(writes)});
    REQUIRE(net::runs_until(io_, [&] { return !is_running(); }));
    const int code = victim_->wait();
    if (code != 0) UNSCOPED_INFO(remarks());
    folder_.lose_unsynced(random_);
    return code;
  }
  /// Ends the victim in good order.
  void stop() {
    victim_->end_input();
    REQUIRE(net::runs_until(io_, [&] { return !is_running(); }));
    CHECK(victim_->wait() == 0);
  }
  /// Ends the victim if it still runs, and its machine.
  void cut_power() {
    victim_->signal(SIGKILL);
    REQUIRE(net::runs_until(io_, [&] { return !is_running(); }));
    const int code = victim_->wait();
    INFO(remarks());
    CHECK(code == 128 + SIGKILL);
    folder_.lose_unsynced(random_);
  }

  /// Reads everything that was ever acknowledged.
  void check_objects() {
    for (const auto& [key, value] : written_) {
      std::optional<replication::read_result> found;
      client_.async_read(key, replication::strong, [&](std::error_code error, replication::read_result result) {
        INFO(error.message());
        CHECK_FALSE(error);
        found = std::move(result);
      });
      REQUIRE(net::runs_until(io_, [&] { return found.has_value(); }));
      REQUIRE(found->found());
      CHECK((found->value->text() == value));  // in parentheses, since Catch would print a large value
    }
  }

  [[nodiscard]] const counts& kept() const noexcept { return kept_; }
  [[nodiscard]] const counts& hits() const noexcept { return hits_; }
  [[nodiscard]] std::string remarks() const {
    std::ifstream in{scratch_.file("remarks")};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

private:
  struct write_in_progress {
    std::string key;
    std::string value;
    bool is_done = false;
    std::error_code error;
    replication::write_result result;
  };

  static replication::client_config config_of_client(std::uint16_t port) {
    replication::client_config config;
    config.cluster = "test";
    config.replicas = {endpoint::v4(127, 0, 0, 1, port)};
    config.reconnect_max = std::chrono::milliseconds{20};
    return config;
  }

  /// Every other write increases a counter. The others make the log grow, so that it is copied after a while.
  void begin_write() {
    constexpr std::size_t large = std::size_t{1} << 20U;
    constexpr int keys = 4;
    const auto done = [this](std::error_code error, const replication::write_result& result) {
      writing_->is_done = true;
      writing_->error = error;
      writing_->result = result;
    };
    const replication::write_options patient{std::chrono::seconds{30}};
    const bool is_counter = ++writes_ % 2 == 1;
    writing_ = write_in_progress{};
    writing_->value = std::to_string(writes_);
    if (is_counter) {
      writing_->key = "counter";
      client_.async_compare_and_swap(writing_->key, counter_, writing_->value, patient, done);
    } else {
      writing_->key = "large-" + std::to_string(writes_ % keys);
      writing_->value.resize(writes_ > few ? large : few, 'x');
      client_.async_put(writing_->key, writing_->value, patient, done);
    }
  }
  /// A compare-and-swap that was applied twice fails the second time.
  void finish_write() {
    INFO(writing_->error.message());
    REQUIRE_FALSE(writing_->error);
    REQUIRE(writing_->result.applied);
    if (writing_->key == "counter") counter_ = writing_->result.version;
    written_[writing_->key] = writing_->value;
    writing_.reset();
  }

  void read_lines() {
    output_->async_wait(asio::posix::stream_descriptor::wait_read, [this](std::error_code error) {
      if (error) return;
      while (const auto line = victim_->take_line()) take(*line);
      if (victim_->output() >= 0) return read_lines();
      output_.reset();
    });
  }
  void take(const std::string& line) {
    std::istringstream words{line};
    std::string name;
    std::string detail;
    std::uint64_t number = 0;
    words >> name;
    if (name == "found" || name == "hits") words >> detail;
    words >> number;
    INFO(line);
    if (name == "hits") {
      hits_[detail] = number;
    } else if (name == "found") {
      CHECK(number >= kept_[detail]);
    } else {
      if (name == "id" && kept_.contains(name)) CHECK(kept_[name] == number);
      kept_[name] = number;
    }
  }

  std::uint16_t port_;
  dice random_;
  support::scratch_directory scratch_;
  chaos::synced_folder folder_{scratch_.file("disk"), scratch_.file("copies")};
  asio::io_context io_;
  replication::client client_;
  std::optional<demo::child> victim_;
  std::optional<asio::posix::stream_descriptor> output_;  // nothing: the victim has ended

  counts kept_;  // by the victim
  counts hits_;
  std::size_t writes_ = 0;
  replication::version counter_;
  std::map<std::string, std::string> written_;
  std::optional<write_in_progress> writing_;
};

/// Returns the names of the victim's fail points, each with the actions that it supports.
std::map<std::string, std::string> fail_points() {
  const support::scratch_directory scratch;
  demo::child listing{{"/usr/bin/env", "ARTILLERY_FAIL_POINTS=list", CRASH_VICTIM}, scratch.file("remarks")};
  REQUIRE(listing.wait() == 0);
  std::map<std::string, std::string> found;
  while (const auto line = listing.take_line()) {
    const std::size_t name_ends = line->find(' ');
    found.emplace(line->substr(0, name_ends), line->substr(name_ends));
  }
  return found;
}

/// Returns the setting with which a victim counts its hits.
std::string counting() {
  std::string all;
  for (const auto& [name, actions] : fail_points()) all += name + "=off;";
  return all;
}

/// Returns how many hits are certain. Threads do not always come to a point as often as before.
std::uint64_t certain_hits(std::uint64_t counted) {
  return std::clamp<std::uint64_t>(counted / 2, 1, 30);
}

/// Returns a setting that ends the victim at one of its first `hits`.
std::string draw_crash(const std::string& name, const std::string& actions, std::uint64_t hits, dice& random) {
  const std::uint64_t before = random.below(hits);
  const bool is_torn = actions.find("torn") != std::string::npos && random.chance(1, 2);
  return name + "=" + std::to_string(before) + "*off->" + (is_torn ? "torn" : "crash");
}

dice seeded_dice() {
  const std::uint64_t seed = std::getenv("SEED") != nullptr ? std::stoull(std::getenv("SEED")) : detail::entropy();
  std::printf("SEED=%llu\n", static_cast<unsigned long long>(seed));
  return dice{seed};
}

/// Returns the hits of a victim that makes its own writes, on a new disk.
counts hits_of_work(const std::string& work, std::uint16_t port, const dice& random) {
  ordeal calm{port, random};
  REQUIRE(calm.live_alone(work, own_writes, counting()) == 0);
  if (work != "map") CHECK(calm.kept().at("trimmed") > 0);
  if (work == "machine-in-memory") CHECK(calm.kept().at("snapshots") > 0);
  return calm.hits();
}

/// Returns how often a victim comes to each fail point, in its first life or in its second one.
counts hits_in_life(bool is_second, std::uint16_t port, const dice& random) {
  ordeal calm{port, random};
  if (is_second) calm.live_before();
  calm.start(counting());
  calm.write(many);
  calm.stop();
  return calm.hits();
}

}  // namespace

TEST_CASE("a crash at any fail point of a state machine or of shared state loses nothing, and repeats nothing") {
  const std::string work = GENERATE("machine-in-memory", "machine-on-disk", "map");
  dice random = seeded_dice();
  const std::uint16_t port = tests::own_port();
  counts hits = hits_of_work(work, port, random);
  for (const auto& [name, actions] : fail_points()) {
    if (hits[name] == 0 || name.starts_with("log.")) continue;  // the next test covers the replica's own log
    ordeal hard{port, random.fork(name)};
    const std::string first = draw_crash(name, actions, certain_hits(hits[name]), random);
    const std::string second = draw_crash(name, actions, hits[name], random);
    CAPTURE(work, first, second);
    REQUIRE(hard.live_alone(work, 10 * own_writes, first) == 128 + SIGKILL);
    const int code = hard.live_alone(work, own_writes, second);  // it may crash again, up to its last trim
    REQUIRE((code == 0 || code == 128 + SIGKILL));
    REQUIRE(hard.live_alone(work, 1, "") == 0);
  }
}

TEST_CASE("the directory of a lone node migrates whole, after a crash and a power cut at any step") {
  const std::string work = "lone-directories";
  dice random = seeded_dice();
  const std::uint16_t port = tests::own_port();
  // Each rename is followed by the last of these points, and then synced.
  for (const std::string name : {"layout.move", "layout.mark", "layout.unmark", "file.sync_again"}) {
    for (std::uint64_t before = 0;; ++before) {
      CAPTURE(name, before);
      ordeal hard{port, dice{random.next()}};
      REQUIRE(hard.live_alone(work, 1, "") == 0);
      const int code = hard.live_alone(work, 0, name + "=" + std::to_string(before) + "*off->crash");
      REQUIRE((code == 128 + SIGKILL || (code == 0 && before > 0)));
      REQUIRE(hard.live_alone(work, 0, "") == 0);
      if (code == 0) break;
    }
  }
}

TEST_CASE("a crash at any fail point loses nothing that was acknowledged, and repeats nothing") {
  dice random = seeded_dice();
  const std::uint16_t port = tests::own_port();
  counts first = hits_in_life(false, port, random);
  counts second = hits_in_life(true, port, random);
  counts of_machine = hits_of_work("machine-in-memory", port, random);
  for (const auto& [name, actions] : fail_points()) {
    const bool is_tested_above = name.starts_with("layout.") || (of_machine[name] != 0 && !name.starts_with("log."));
    if (first[name] == 0 && second[name] == 0 && is_tested_above) continue;
    const bool is_second = first[name] == 0 || (second[name] != 0 && random.chance(1, 2));
    const std::string setting = draw_crash(name, actions, certain_hits(is_second ? second[name] : first[name]), random);
    INFO((is_second ? "second life, " : "first life, ") + setting);
    ordeal hard{port, random.fork(name)};
    if (is_second) hard.live_before();
    hard.start(setting);
    hard.write(many);
    INFO(hard.remarks());
    REQUIRE_FALSE(hard.is_running());
    hard.cut_power();
    hard.start("");
    hard.write(few);
    INFO(hard.remarks());
    REQUIRE(hard.is_running());
    hard.check_objects();
  }
}
