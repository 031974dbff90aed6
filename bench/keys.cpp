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
#include <vector>

#include "artillery/membership.hpp"
#include "artillery/replication.hpp"
#include "artillery/tls.hpp"
#include "counts.hpp"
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

// ---- the table ----

/// Prints a figure beside the one that it is compared with. Returns whether the target is met.
bool print(const char* what, const char* unit, double with, const char* beside, double without, double most) {
  const double ratio = with / without;
  std::printf("%-58s %9.2f %-5s %-12s %9.2f  ratio %5.2f  target <= %.2f  %s\n", what, with, unit, beside, without,
              ratio, most, ratio <= most ? "met" : "MISSED");
  return ratio <= most;
}

}  // namespace

int main(int argc, char** argv) {
  const std::array wanted{bench::count{"rounds", 5}};
  const auto [rounds] = bench::counts_of(argc, argv, "bench_keys", wanted);
  const shared_keys key = tls::make_keys(tls::generate_key());
  bool is_met = true;

  reading with{key};
  reading without{nullptr};
  struct depth {
    const char* what;
    std::size_t deep;
    std::size_t reads;
  };
  for (const depth& each : {depth{"strong reads over TCP, 64 deep: processor time", 64, 5'000},
                            depth{"strong reads over TCP, one at a time: processor time", 1, 500}}) {
    // The speed of a shared machine jumps. Short turns give both sides the same share of its slow times.
    const std::size_t turns = 20 * rounds;
    double cost_with = 0;
    double cost_without = 0;
    for (std::size_t i = 0; i < turns; ++i) {
      cost_with += with.round(each.deep, each.reads) / static_cast<double>(turns);
      cost_without += without.round(each.deep, each.reads) / static_cast<double>(turns);
    }
    is_met &= print(each.what, "us", cost_with, "without key", cost_without, 1.35);
  }

  {
    members cluster_with{10, key};
    members cluster_without{10, nullptr};
    rest_until(steady::now() + 15s);  // until each member has talked to all others
    constexpr double measured = 20;
    const double with_before = cluster_with.processor_seconds();
    const double without_before = cluster_without.processor_seconds();
    rest_until(steady::now() + std::chrono::duration_cast<steady::duration>(std::chrono::duration<double>{measured}));
    is_met &= print("10 idle members: processor time", "ms/s",
                    (cluster_with.processor_seconds() - with_before) * 1e3 / measured, "without key",
                    (cluster_without.processor_seconds() - without_before) * 1e3 / measured, 1.5);
  }

  members three{3, key};
  const std::vector<double> quiet = three.send(2'000);
  std::vector<double> disturbed;
  {
    const flood from_outside{three.at(0), tls::make_keys(tls::generate_key())};
    disturbed = three.send(2'000);
  }
  is_met &= print("messages during a flood at another member: 99th percentile", "ms",
                  support::percentile(disturbed, 0.99), "quiet", support::percentile(quiet, 0.99), 3.0);
  return is_met ? 0 : 1;
}
