#include <algorithm>
#include <asio/detached.hpp>
#include <cstdio>
#include <deque>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/replication.hpp"
#include "checks.hpp"
#include "replica_process.hpp"
#include "rude_client.hpp"
#include "support/percentile.hpp"

namespace endurance::model {

using namespace std::chrono_literals;
using namespace artillery;
using namespace artillery::replication;

namespace {

constexpr std::size_t crowd_watches = 10'000;
constexpr std::size_t crowd_objects = 100'000;
constexpr double slowdown_max = 3;
constexpr auto expiry_timeout = 30s;

double seconds_of(duration time) {
  return std::chrono::duration<double>{time}.count();
}

std::string numbered(const char* prefix, std::size_t number) {
  return prefix + std::to_string(1'000'000 + number);
}

/// The 99th percentiles of a client's calls, in seconds.
struct latencies {
  double read = std::numeric_limits<double>::infinity();
  double write = std::numeric_limits<double>::infinity();
};

/// A chain of one in another process, and a well-behaved client of it.
class probed_replica {
public:
  explicit probed_replica(const std::string& directory)
      : process{directory, 1, {}}, user{io.get_executor(), client_of({address_when_serving()})}, name_{directory} {
    user.async_run(asio::detached);
    put("probe", std::string(100, 'v'));
  }

  /// Starts a call with a completion handler, and returns its result.
  template <class Result, class Start>
  Result wait_for(const char* what, const Start& start) {
    std::optional<Result> result;
    start([&](std::error_code error, Result answer) {
      if (error) throw std::system_error{error, std::string{what} + " at " + name_ + " failed"};
      result = std::move(answer);
    });
    io.restart();
    while (!result) io.run_one();
    return std::move(*result);
  }

  version put(const bytes& key, const bytes& value) {
    return wait_for<write_result>("a write", [&](auto done) { user.async_put(key, value, done); }).version;
  }

  /// Reads and writes in turn for a while. Keeps the percentiles if they are the best so far, since other programs
  /// disturb some rounds.
  void measure_round(latencies& best) {
    const bytes value{std::string(100, 'v')};
    std::vector<duration> reads;
    std::vector<duration> writes;
    for (const time_point ends = clock::now() + 150ms; clock::now() < ends || reads.size() < 200;) {
      const time_point began = clock::now();
      wait_for<read_result>("a read", [&](auto done) { user.async_read("probe", strong, done); });
      const time_point between = clock::now();
      put("probe", value);
      writes.push_back(clock::now() - between);
      reads.push_back(between - began);
    }
    best = {std::min(best.read, seconds_of(support::percentile(reads, 0.99))),
            std::min(best.write, seconds_of(support::percentile(writes, 0.99)))};
  }

  asio::io_context io{1};
  replica_process process;
  client user;

private:
  std::string address_when_serving() {
    run_until(io, "a chain of one", [this] { return process.report().place == 1; });
    return process.report().replication;
  }

  std::string name_;
};

/// Watches of one object each. Their clients run only while this class waits for something.
class waiting_watches {
public:
  waiting_watches(replica_process& at, const version& after) {
    for (std::size_t i = 0; i < crowd_watches; ++i) {
      if (i % 100 == 0)
        clients_.emplace_back(io_.get_executor(), client_of({at.report().replication})).async_run(asio::detached);
      watches_.push_back(clients_.back().watch(key_range::only(numbered("watched/", i)), after));
      watches_.back().async_next([this, i](std::error_code error, const change_batch& batch) {
        require_success(error, "a watch failed");
        if (batch.changes.size() == 1 && batch.changes[0].key.text() == numbered("watched/", i)) ++notified_;
      });
    }
    run_until(io_, "all watches at the replica", [&] { return at.report().watches >= crowd_watches; });
  }

  /// Lets the clients answer the replica's probes.
  void keep_alive() {
    io_.restart();
    io_.poll();
  }

  void wait_for_changes() {
    run_until(io_, "the change of each watched object", [this] { return notified_ == crowd_watches; });
  }

private:
  asio::io_context io_{1};
  std::deque<client> clients_;
  std::deque<watch> watches_;
  std::size_t notified_ = 0;
};

/// A replica with the crowd, and one without it as the measure.
class crowd_check {
public:
  crowd_check(const std::string& directory, bool is_timed)
      : calm_{directory + "/calm"}, crowded_{directory + "/crowded"}, is_timed_{is_timed} {}

  bool run() {
    const version before_large = crowded_.put("before", "");
    const version after_large = write_large_change(0);
    memory_before_ = crowded_.process.peak_mebibytes();

    watches_.emplace(crowded_.process, after_large);
    check_memory("10,000 watches", 20);

    // Each kind of query asks for at least 100 MB. Those of `waits` are answered at once when an object changes.
    const std::string address = crowded_.process.report().replication;
    const key_range range = key_range::prefix("large/");
    rude_client waits{crowded_.io, address};
    rude_client catches_up{crowded_.io, address};
    rude_client scans{crowded_.io, address};
    rude_client hesitates{crowded_.io, address};
    waits.ask({.what = query::kind::changes, .range = range, .after = after_large}, 1000);
    run_until(crowded_.io, "the watches of the client that never reads",
              [this] { return crowded_.process.report().watches >= crowd_watches + 1000; });
    write_large_change(1);
    catches_up.ask({.what = query::kind::changes, .range = range, .after = before_large}, 1000);
    scans.ask({.what = query::kind::scan, .range = range}, 1000);
    hesitates.send_half(1'000'000);
    compare("beside watches and rude clients", [rounds = 0]() mutable { return ++rounds <= 6; });
    check_memory("3 clients that never read, and half a request", 40);

    expire_objects();
    write_all(crowd_watches, [this](std::size_t i, const auto& done) {
      crowded_.user.async_transact(transaction{}.put(numbered("watched/", i), "changed"), done);
    });
    watches_->wait_for_changes();
    return has_passed_;
  }

private:
  /// Writes 125 KB together. An answer would share the memory of a large value, but copies small ones.
  version write_large_change(std::size_t number) {
    constexpr std::size_t objects = 250;
    transaction all;
    for (std::size_t i = 0; i < objects; ++i) all.put(numbered("large/", number * objects + i), std::string(500, 'v'));
    return crowded_
        .wait_for<transaction_result>("a transaction", [&](auto done) { crowded_.user.async_transact(all, done); })
        .version;
  }

  void expect(bool holds, const char* what) {
    if (!holds) std::printf("FAILED: %s\n", what);
    has_passed_ = has_passed_ && holds;
  }

  /// Checks by how much the replica's peak of memory has risen since the last call.
  void check_memory(const char* of, double mebibytes_max) {
    const double now = crowded_.process.peak_mebibytes();
    const double taken = now - std::exchange(memory_before_, now);
    std::printf("memory for %s: %.1f MiB (at most %.0f)\n", of, taken, mebibytes_max);
    expect(taken <= mebibytes_max, "the replica takes too much memory");
  }

  /// Measures both replicas in turn, so that the speed of the machine affects both alike. A round counts only if
  /// `goes_on` returns true after it.
  void compare(const char* when, const std::function<bool()>& goes_on) {
    latencies alone;
    latencies beside;
    for (latencies next;; beside = next) {
      watches_->keep_alive();
      crowded_.measure_round(next);
      if (!goes_on()) break;
      calm_.measure_round(alone);
    }
    std::printf("99th percentile %s: read %.0f us (alone %.0f), write %.0f us (alone %.0f)\n", when, beside.read * 1e6,
                alone.read * 1e6, beside.write * 1e6, alone.write * 1e6);
    expect(!is_timed_ || (beside.read < slowdown_max * alone.read && beside.write < slowdown_max * alone.write),
           "the other client is more than 3 times slower");
  }

  /// Calls `start` with each number and a completion handler, and keeps 128 of these writes under way.
  template <class Start>
  void write_all(std::size_t count, const Start& start, const std::function<void(std::size_t)>& written = {}) {
    std::size_t ended = 0;
    crowded_.io.restart();
    for (std::size_t begun = 0; ended < count; crowded_.io.run_one()) {
      for (; begun < std::min(count, ended + 128); ++begun) {
        if (begun % 1000 == 0) watches_->keep_alive();
        start(begun, [&, begun](std::error_code error, const transaction_result&) {
          require_success(error, "a write failed");
          if (written) written(begun);
          ++ended;
        });
      }
    }
  }

  /// Writes objects that expire one after another, at even intervals from `first` on. Notes the bounds of each time.
  void write_expiring(const char* prefix, std::size_t count, time_point first, duration interval) {
    const bytes value{std::string(100, 'v')};
    std::vector<duration> lifetimes(count);
    earliest_.assign(count, {});
    latest_.assign(count, {});
    write_all(
        count,
        [&](std::size_t i, const auto& done) {
          const time_point now = clock::now();
          lifetimes[i] = std::max<duration>(first + interval * static_cast<int>(i) - now, 1ms);
          earliest_[i] = now + lifetimes[i];
          crowded_.user.async_put(numbered(prefix, i), value, expires_after(lifetimes[i]), done);
        },
        [&](std::size_t i) { latest_[i] = clock::now() + lifetimes[i]; });
  }

  void expire_objects() {
    // The objects must all exist before the first one expires. A sample shows how long this machine needs for that.
    constexpr int sample_share = 25;
    const time_point began = clock::now();
    write_expiring("sample/", crowd_objects / sample_share, began + 1h, {});
    const duration writing = sample_share * (clock::now() - began);
    const time_point first = clock::now() + 2 * writing + 1500ms;
    write_expiring("expiring/", crowd_objects, first, std::max<duration>(4s, 3 * writing) / crowd_objects);
    check_memory("100,000 expiring objects of 100 bytes, with their history", 120);
    compare("beside 100,000 objects that will expire",
            [&, rounds = 0]() mutable { return ++rounds <= 3 || clock::now() < first; });
    compare("while they expire", [this] { return look_at_oldest(); });
    std::printf("objects were found at most %.3f s after their time\n", seconds_of(overdue_));
    expect(overdue_ < (is_timed_ ? 1s : expiry_timeout), "an object expired late");
    check_memory("their expiry", 20);
  }

  /// Checks that the first remaining object is not overdue, and that the one before it was due. Returns false if none
  /// remains.
  bool look_at_oldest() {
    const time_point asked = clock::now();
    const auto page = crowded_.wait_for<objects_result>("a scan", [this](auto done) {
      crowded_.user.async_scan(key_range::prefix("expiring/"), strong, scan_options{}.limit(1), done);
    });
    std::size_t oldest = crowd_objects;
    if (!page.objects.empty()) {
      const std::string_view key = page.objects.front().key.text();
      oldest = std::stoul(std::string{key.substr(key.size() - 6)});
      overdue_ = std::max(overdue_, asked - latest_[oldest]);
    }
    expect(oldest == 0 || earliest_[oldest - 1] <= clock::now(), "an object expired early");
    return oldest < crowd_objects && overdue_ < expiry_timeout;
  }

  probed_replica calm_;
  probed_replica crowded_;
  bool is_timed_;
  std::optional<waiting_watches> watches_;
  std::vector<time_point> earliest_;  // at which each object may expire
  std::vector<time_point> latest_;    // at which its lifetime has certainly ended
  duration overdue_{};
  double memory_before_ = 0;
  bool has_passed_ = true;
};

}  // namespace

bool check_crowd(const std::string& directory, bool is_timed) {
  return crowd_check{directory, is_timed}.run();
}

}  // namespace endurance::model
