#include "load.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <barrier>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "exit_code.hpp"
#include "system_failure.hpp"

namespace peers::storage {

using namespace std::chrono_literals;
using artillery::clock;
using artillery::duration;
using artillery::time_point;

namespace {

constexpr duration look_every = 5ms;

}  // namespace

std::string load::text() const {
  return std::to_string(clients) + (clients == 1 ? " client" : " clients") +
         (depth == 1 ? "" : ", " + std::to_string(depth) + " deep");
}

void pause(int interrupt, duration length) {
  pollfd watched{interrupt, POLLIN, 0};
  ::poll(&watched, 1, static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(length).count()));
  if (watched.revents != 0) throw tool::failure{tool::exit_code::failed, "interrupted"};
}

void write_while(const writer_maker& make, const load& wanted, int interrupt, const observer& see,
                 const std::function<bool()>& goes_on) {
  asio::io_context io{1};
  std::vector<std::unique_ptr<writer>> clients(wanted.clients);
  for (auto& client : clients) {
    client = make(io, [&](time_point began, std::size_t writes) {
      see(began, clock::now(), writes);
      client->write(writes);
    });
  }
  for (auto& client : clients) client->write(wanted.depth);
  while (goes_on()) {
    io.run_for(look_every);
    pause(interrupt, 0ms);
  }
}

void fill(const writer_maker& make, int interrupt, std::size_t count) {
  constexpr std::size_t depth = 256;
  std::size_t written = 0;
  write_while(
      make, {1, depth}, interrupt, [&](time_point, time_point, std::size_t writes) { written += writes; },
      [&] { return written < count; });
}

measurement measure(const writer_maker& make, const load& wanted, const std::vector<pid_t>& servers, int interrupt,
                    duration length) {
  std::optional<time_point> first;   // answer
  std::optional<time_point> begins;  // when the warm-up has ended
  server_time servers_before;
  double load_before = 0;
  std::vector<double> latencies;
  measurement found;
  const auto see = [&](time_point began, time_point ended, std::size_t writes) {
    if (!first) first = ended;
    if (!begins) return;
    found.operations += static_cast<double>(writes);
    latencies.push_back(microseconds_per_second * seconds(ended - began));
  };
  const auto goes_on = [&] {
    if (!begins && first && clock::now() - *first >= wanted.warm_up) {
      servers_before = time_of(servers);
      load_before = seconds_on(CLOCK_THREAD_CPUTIME_ID);
      begins = clock::now();
    }
    if (!begins || clock::now() - *begins < length) return true;
    const double counted = seconds(clock::now() - *begins);
    found.per_second = found.operations / counted;
    found.load_share = (seconds_on(CLOCK_THREAD_CPUTIME_ID) - load_before) / counted;
    add_server_time(found, servers_before, time_of(servers));
    return false;
  };
  write_while(make, wanted, interrupt, see, goes_on);
  found.median = percentile(latencies, 0.5);
  found.slowest = percentile(latencies, 0.99);
  return found;
}

measurement append_and_sync(const std::string& directory, std::size_t group, std::size_t record_size, duration length) {
  constexpr std::size_t files = 3;
  const std::string written(group * record_size, 'v');
  std::optional<time_point> began;  // after the first group, which also creates the files
  time_point ended;
  std::size_t groups = 0;
  bool is_over = false;
  std::atomic<bool> has_failed = false;
  std::barrier all_synced{static_cast<std::ptrdiff_t>(files), [&]() noexcept {
                            ended = clock::now();
                            if (began) ++groups;
                            if (!began) began = ended;
                            is_over = has_failed || ended - *began > length;
                          }};
  {
    std::array<std::jthread, files> threads;
    for (std::size_t i = 0; i < files; ++i) {
      threads[i] = std::jthread{[&, path = directory + "/floor" + std::to_string(i)] {
        const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644);
        while (!is_over) {
          if (::write(file, written.data(), written.size()) < 0 || ::fdatasync(file) != 0) has_failed = true;
          all_synced.arrive_and_wait();
        }
        ::close(file);
        ::unlink(path.c_str());
      }};
    }
  }
  if (has_failed) demo::throw_system_error("cannot write to " + directory);
  const auto records = static_cast<double>(groups * group);
  return {.operations = records, .per_second = records / seconds(ended - began.value_or(ended))};
}

}  // namespace peers::storage
