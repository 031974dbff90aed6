// What keys cost. Strong reads over TCP, and an idle cluster, take processor time with and without a key; both are
// measured alternately in one run. Then members send each other messages while another program, which has another key,
// sends one of them 50,000 datagrams a second.
//
//   bench_keys [rounds]

#include <pthread.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <asio/detached.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_future.hpp>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "artillery/membership.hpp"
#include "artillery/replication.hpp"
#include "artillery/tls.hpp"
#include "counts.hpp"
#include "floor_row.hpp"
#include "measure_and_print.hpp"
#include "support/percentile.hpp"

namespace {

using namespace artillery;
using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;
using shared_keys = std::shared_ptr<cluster_keys>;

[[noreturn]] void give_up(const std::string& why) {
  std::fprintf(stderr, "bench_keys: %s\n", why.c_str());
  std::exit(1);
}

double processor_seconds() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) * 1e-9;
}

void rest_until(steady::time_point when) {
  asio::io_context io;
  asio::steady_timer{io, when}.wait();
}

/// An io_context with a thread of its own.
class server_thread {
public:
  server_thread() : thread_{[this] { io.run(); }} {}
  ~server_thread() {
    io.stop();
    thread_.join();
  }
  /// Processor time that the thread has used.
  [[nodiscard]] double processor_seconds() {
    clockid_t own{};
    timespec used{};
    ::pthread_getcpuclockid(thread_.native_handle(), &own);
    ::clock_gettime(own, &used);
    return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) * 1e-9;
  }
  server_thread(const server_thread&) = delete;
  server_thread& operator=(const server_thread&) = delete;
  asio::io_context io{1};

private:
  asio::executor_work_guard<asio::io_context::executor_type> work_{io.get_executor()};
  std::thread thread_;
};

// ---- strong reads over TCP ----

/// One replica in a thread of its own, and a client in this one.
class reading {
public:
  explicit reading(const shared_keys& keys) {
    using namespace replication;
    replica_config config;
    config.cluster = "bench";
    config.self = {{1, 1}, 1};
    replica_options options;
    options.keys = keys;
    replica_ = std::make_unique<replica>(server_.io.get_executor(), config, options);
    replica_->async_run(asio::detached);
    if (replica_->async_next_event(asio::use_future).get().what != event::kind::listening) give_up("cannot listen");
    view only;
    only.chain = 1;
    only.epoch = 1;
    only.replicas.push_back({config.self, replica_->local_endpoint()});
    replica_->async_adopt(only, asio::use_future).get();
    client_config of_client;
    of_client.cluster = "bench";
    of_client.replicas.push_back(replica_->local_endpoint());
    client_ = std::make_unique<client>(io_.get_executor(), of_client, client_options{{}, keys});
    client_->async_run(asio::detached);
    bool is_written = false;
    client_->async_put("key", std::string(100, 'v'), [&](std::error_code error, const write_result&) {
      if (error) give_up("a write failed: " + error.message());
      is_written = true;
    });
    while (!is_written) io_.run_one();
  }

  /// Returns the processor time of both ends for a read, in microseconds.
  double round(std::size_t deep, std::size_t reads) {
    std::size_t begun = 0;
    std::size_t ended = 0;
    std::function<void()> next = [&] {
      if (begun == reads) return;
      ++begun;
      client_->async_read("key", replication::strong,
                          [&](std::error_code error, const replication::read_result& found) {
                            if (error || !found.found()) give_up("a read failed: " + error.message());
                            ++ended;
                            next();
                          });
    };
    const double before = processor_seconds();
    for (std::size_t i = 0; i < deep; ++i) next();
    while (ended < reads) io_.run_one();
    return (processor_seconds() - before) * 1e6 / static_cast<double>(reads);
  }

private:
  server_thread server_;
  std::unique_ptr<replication::replica> replica_;
  asio::io_context io_{1};
  std::unique_ptr<replication::client> client_;
};

// ---- membership ----

/// Members in one thread.
class members {
public:
  members(std::size_t count, const shared_keys& keys, const std::string& name = "bench") {
    for (std::size_t i = 0; i < count; ++i) {
      membership::config config = membership::config::lan();
      config.cluster = name;
      config.bind = endpoint::v4(127, 0, 0, 1, 0);
      config.keys = keys;
      all_.push_back(std::make_unique<membership::cluster>(server_.io.get_executor(), config));
      all_[i]->async_run(asio::detached);
      all_[i]->async_ready(asio::use_future).get();
      if (i > 0) all_[i]->add_seed(at(0));
    }
    const auto until = steady::now() + 30s;
    for (const auto& each : all_) {
      while (each->members().size() < count) {
        if (steady::now() > until) give_up("the members do not find each other");
        rest_until(steady::now() + 10ms);
      }
    }
  }

  [[nodiscard]] endpoint at(std::size_t index) const { return all_[index]->self().at; }

  /// Processor time of all members together, in seconds.
  [[nodiscard]] double processor_seconds() { return server_.processor_seconds(); }

  /// Returns how long messages from the second member to the third took, in milliseconds.
  std::vector<double> send(std::size_t count) {
    std::vector<double> took;
    for (std::size_t i = 0; i < count; ++i) {
      const auto begun = steady::now();
      all_[1]->async_send(all_[2]->self().id, "bench", "message", {}, asio::use_future).get();
      took.push_back(std::chrono::duration<double, std::milli>(steady::now() - begun).count());
      rest_until(steady::now() + 1ms);
    }
    return took;
  }

private:
  server_thread server_;
  std::vector<std::unique_ptr<membership::cluster>> all_;
};

/// Sends a datagram of a member with another key again and again.
class flood {
public:
  flood(const endpoint& to, const shared_keys& other) {
    asio::io_context io{1};
    asio::ip::udp::socket socket{io, {asio::ip::address_v4::loopback(), 0}};
    const auto port = socket.local_endpoint().port();
    std::vector<char> datagram(2048);
    {
      server_thread server;
      membership::config config = membership::config::lan();
      config.cluster = "bench";
      config.bind = endpoint::v4(127, 0, 0, 1, 0);
      config.keys = other;
      membership::cluster stranger{server.io.get_executor(), config};
      stranger.async_run(asio::detached);
      stranger.add_seed(endpoint::v4(127, 0, 0, 1, port));
      datagram.resize(socket.receive(asio::buffer(datagram)));
    }
    thread_ = std::thread{[this, to, datagram] { send(to, datagram); }};
  }
  ~flood() {
    is_over_ = true;
    thread_.join();
  }
  flood(const flood&) = delete;
  flood& operator=(const flood&) = delete;

private:
  void send(const endpoint& to, const std::vector<char>& datagram) {
    constexpr std::size_t each_millisecond = 50;
    asio::io_context io{1};
    asio::ip::udp::socket socket{io, {asio::ip::address_v4::loopback(), 0}};
    const asio::ip::udp::endpoint target{asio::ip::address_v4::loopback(), to.port()};
    for (auto next = steady::now(); !is_over_; next += 1ms) {
      std::error_code ignored;
      for (std::size_t i = 0; i < each_millisecond; ++i) socket.send_to(asio::buffer(datagram), target, 0, ignored);
      rest_until(next);
    }
  }

  std::atomic<bool> is_over_{false};
  std::thread thread_;
};

// ---- measurements ----

constexpr const char* without_key = "without a key";

/// Adds a figure of nodes with a key, and that of the baseline that `ratio` names.
void add_pair(results::run& run, const std::string& measure, const char* unit, double with_key, double baseline,
              const results::target& ratio) {
  const results::row ours{.group = "Encryption",
                          .measure = measure,
                          .system = "artillery, with a key",
                          .value = with_key,
                          .unit = unit,
                          .better = results::lower,
                          .targets = {ratio}};
  run.add(ours);
  run.add(bench::floor_row(ours, ratio.of, baseline));
}

void measure_reads(results::run& run, const shared_keys& key, std::size_t rounds) {
  // The speed of a shared machine jumps. Short turns give both sides the same share of its slow times.
  constexpr int turns = 20;
  reading with{key};
  reading without{nullptr};
  for (const auto& [deep, reads] : {std::pair{64U, 5'000U}, std::pair{1U, 500U}}) {
    for (std::size_t round = 0; round < rounds; ++round) {
      double cost_with = 0;
      double cost_without = 0;
      for (int i = 0; i < turns; ++i) {
        cost_with += with.round(deep, reads) / turns;
        cost_without += without.round(deep, reads) / turns;
      }
      add_pair(run, "CPU time of a strong read over TCP, " + std::to_string(deep) + " in flight", "us", cost_with,
               cost_without, {.at_most = 1.35, .of = without_key});
    }
  }
}

void measure_idle(results::run& run, const shared_keys& key) {
  members with{10, key};
  members without{10, nullptr};
  rest_until(steady::now() + 15s);  // until each member has talked to all others
  constexpr int seconds = 20;
  const double with_before = with.processor_seconds();
  const double without_before = without.processor_seconds();
  rest_until(steady::now() + std::chrono::seconds{seconds});
  add_pair(run, "CPU time per second of ten idle members", "ms",
           (with.processor_seconds() - with_before) * 1e3 / seconds,
           (without.processor_seconds() - without_before) * 1e3 / seconds, {.at_most = 1.5, .of = without_key});
}

void measure_flood(results::run& run, const shared_keys& key) {
  members three{3, key};
  const double quiet = support::percentile(three.send(2'000), 0.99);
  const flood from_outside{three.at(0), tls::make_keys(tls::generate_key())};
  const double disturbed = support::percentile(three.send(2'000), 0.99);
  add_pair(run, "Message latency (p99) while a third member rejects 50,000 datagrams per second", "ms", disturbed,
           quiet, {.at_most = 3, .of = "quiet network"});
}

void measure_all(results::run& run, std::size_t rounds) {
  const shared_keys key = tls::make_keys(tls::generate_key());
  measure_reads(run, key, rounds);
  measure_idle(run, key);
  measure_flood(run, key);
}

}  // namespace

int main(int argc, char** argv) {
  const std::array wanted{bench::count{"rounds", 5}};
  const auto counts = bench::counts_of(argc, argv, "bench_keys", wanted);
  auto run = results::start_run("keys", {{"rounds", std::to_string(counts[0])}});
  return bench::measure_and_print(run, [&] { measure_all(run, counts[0]); });
}
