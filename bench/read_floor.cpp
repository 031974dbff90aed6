// A strong read of a clean object by the replica's own process (`replica::try_read`, a chain of one, 100-byte values,
// 100,000 keys in random order). The floor is a lookup of the same key in std::unordered_map<std::string, bytes> and
// one reading of CLOCK_BOOTTIME. Like the replica, the floor shares the value and does not copy it. A second floor only
// borrows the value. Also compares 16 keys in one call with 16 lookups, and measures two threads at once. All sides are
// measured alternately in one run, so that they run under the same conditions.
//
//   bench_read_floor [rounds] [reads per turn]

#include <time.h>

#include <array>
#include <asio/detached.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <numeric>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication.hpp"
#include "base/random.hpp"
#include "counts.hpp"
#include "floor_row.hpp"
#include "measure_and_print.hpp"

namespace {

using namespace artillery;
using namespace artillery::replication;

constexpr std::size_t keys = 100'000;
constexpr std::size_t value_size = 100;
constexpr std::size_t batch = 16;

[[noreturn]] void give_up(const char* why) {
  std::fprintf(stderr, "bench_read_floor: %s\n", why);
  std::exit(1);
}

std::string key_name(std::size_t number) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "key-%06zu", number);
  return text.data();
}

/// A chain of one. All keys were written through a client, as in any application.
class filled_replica {
public:
  filled_replica() : replica_{io_.get_executor(), config()} {
    replica_.async_run(asio::detached);
    run_until([this] { return !replica_.local_endpoint().is_none(); });
    view only;
    only.chain = 1;
    only.epoch = 1;
    only.replicas.push_back({config().self, replica_.local_endpoint()});
    replica_.async_adopt(only, asio::detached);
    client_config of_client;
    of_client.cluster = config().cluster;
    of_client.replicas = {replica_.local_endpoint()};
    of_client.queue_max = keys;
    client writer{io_.get_executor(), of_client};
    writer.async_run(asio::detached);
    std::size_t written = 0;
    for (std::size_t i = 0; i < keys; ++i) {
      writer.async_put(key_name(i), std::string(value_size, 'v'), write_options{std::chrono::minutes{5}},
                       [&written](std::error_code error, const write_result&) {
                         if (error) give_up(error.message().c_str());
                         ++written;
                       });
    }
    run_until([&written] { return written == keys; });
    run_until([this] { return replica_.try_read(key_name(0)).found(); });
  }
  [[nodiscard]] const replica& operator*() const noexcept { return replica_; }

private:
  static replica_config config() {
    replica_config config;
    config.cluster = "bench";
    config.self = {{1, 1}, 1};
    return config;
  }
  template <class Predicate>
  void run_until(Predicate done) {
    while (!done()) {
      if (io_.stopped()) io_.restart();
      io_.run_one();
    }
  }

  asio::io_context io_;
  replica replica_;
};

using floor_map = std::unordered_map<std::string, bytes>;

struct workload {
  floor_map map;
  std::vector<std::string> names;
  std::vector<std::uint32_t> order;
};

/// `Value` is `bytes` to share the value, as `try_read` does, or `bytes_view` to borrow it without a reference count.
template <class Value>
std::uint64_t read_floor(const workload& work, std::size_t begin, std::size_t end) {
  std::uint64_t sum = 0;
  for (std::size_t i = begin; i < end; ++i) {
    const Value value = work.map.find(work.names[work.order[i]])->second;
    sum += std::to_integer<std::uint64_t>(value.data()[i % value_size]);
    sum += static_cast<std::uint64_t>(artillery::clock::now().time_since_epoch().count()) & 1U;
  }
  return sum;
}

/// Finds all keys of a batch before it touches a value, so that the processor can overlap the cache misses.
std::uint64_t read_floor_batched(const workload& work, std::size_t begin, std::size_t end) {
  std::uint64_t sum = 0;
  std::array<const bytes*, batch> places{};
  std::array<bytes, batch> found;
  for (std::size_t i = begin; i + batch <= end; i += batch) {
    for (std::size_t k = 0; k < batch; ++k) places[k] = &work.map.find(work.names[work.order[i + k]])->second;
    for (std::size_t k = 0; k < batch; ++k) found[k] = *places[k];
    for (const bytes& one : found) sum += std::to_integer<std::uint64_t>(one.data()[i % value_size]);
    sum += static_cast<std::uint64_t>(artillery::clock::now().time_since_epoch().count()) & 1U;
  }
  return sum;
}

std::uint64_t read_ours(const workload& work, const replica& here, std::size_t begin, std::size_t end) {
  std::uint64_t sum = 0;
  for (std::size_t i = begin; i < end; ++i) {
    const local_read found = here.try_read(work.names[work.order[i]]);
    if (!found.found()) give_up("a clean object was not answered");
    sum += std::to_integer<std::uint64_t>(found.value.data()[i % value_size]);
  }
  return sum;
}

std::uint64_t read_ours_batched(const workload& work, const replica& here, std::size_t begin, std::size_t end) {
  std::uint64_t sum = 0;
  std::array<std::string_view, batch> wanted;
  std::array<local_read, batch> found;
  for (std::size_t i = begin; i + batch <= end; i += batch) {
    for (std::size_t k = 0; k < batch; ++k) wanted[k] = work.names[work.order[i + k]];
    here.try_read(wanted, found);
    for (const local_read& one : found) {
      if (!one.found()) give_up("a clean object was not answered");
      sum += std::to_integer<std::uint64_t>(one.value.data()[i % value_size]);
    }
  }
  return sum;
}

std::chrono::nanoseconds own_processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

/// Processor time per read in nanoseconds, when `threads` share the reads. Other programs disturb it less than elapsed
/// time.
template <class Read>
double timed(std::size_t reads, std::size_t threads, Read read) {
  std::vector<std::chrono::nanoseconds> used(threads);
  const auto work = [&](std::size_t t) {
    const auto before = own_processor_time();
    if (read(t) == 0) give_up("nothing was read");
    used[t] = own_processor_time() - before;
  };
  std::vector<std::thread> others;
  for (std::size_t t = 1; t < threads; ++t) others.emplace_back(work, t);
  work(0);
  for (std::thread& other : others) other.join();
  const auto all = std::accumulate(used.begin(), used.end(), std::chrono::nanoseconds{0});
  return static_cast<double>(all.count()) / static_cast<double>(reads);
}

/// Adds a row of the replica, and one of the floor that shares values.
void add_pair(results::run& run, results::row ours, results::target ratio, double floor) {
  ratio.of = "std::unordered_map";
  ours.targets = {ratio};
  run.add(ours);
  run.add(bench::floor_row(ours, ratio.of, floor));
}

void measure_all(results::run& run, std::size_t rounds, std::size_t reads) {
  const filled_replica filled;
  const replica& here = *filled;
  workload work;
  detail::random random{1};
  for (std::size_t i = 0; i < keys; ++i) {
    work.names.push_back(key_name(i));
    work.map.emplace(work.names.back(), std::string(value_size, 'v'));
  }
  for (std::size_t i = 0; i < 2 * reads; ++i) work.order.push_back(static_cast<std::uint32_t>(random.below(keys)));

  for (std::size_t round = 0; round <= rounds; ++round) {
    const double floor = timed(reads, 1, [&](std::size_t) { return read_floor<bytes>(work, 0, reads); });
    const double ours = timed(reads, 1, [&](std::size_t) { return read_ours(work, here, 0, reads); });
    const double floor_batched = timed(reads, 1, [&](std::size_t) { return read_floor_batched(work, 0, reads); });
    const double batched = timed(reads, 1, [&](std::size_t) { return read_ours_batched(work, here, 0, reads); });
    const double borrowed = timed(reads, 1, [&](std::size_t) { return read_floor<bytes_view>(work, 0, reads); });
    const double floor_two =
        timed(2 * reads, 2, [&](std::size_t t) { return read_floor<bytes>(work, t * reads, (t + 1) * reads); });
    const double ours_two =
        timed(2 * reads, 2, [&](std::size_t t) { return read_ours(work, here, t * reads, (t + 1) * reads); });
    if (round == 0) continue;  // it only warms the caches
    const char* const group = "Reads in process";
    const results::row single{
        group, "CPU time of a strong read inside a replica's process", "artillery", ours, "ns", results::lower};
    add_pair(run, single, {.at_most = 1.3}, floor);
    run.add(bench::floor_row(single, "std::unordered_map, borrowed value", borrowed));
    add_pair(run,
             {group, "CPU time per key of an in-process read of 16 keys", "artillery", batched, "ns", results::lower},
             {.at_most = 1.3}, floor_batched);
    add_pair(run, {group, "Speed-up of in-process reads with two threads", "artillery", 2 * ours / ours_two, "×"},
             {.at_least = 0.9}, 2 * floor / floor_two);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const std::array wanted{bench::count{"rounds", 7}, bench::count{"reads per turn", 300'000, batch}};
  const auto counts = bench::counts_of(argc, argv, "bench_read_floor", wanted);
  auto run = results::start_run("read_floor", {{"rounds", std::to_string(counts[0])},
                                               {"reads per turn", std::to_string(counts[1])},
                                               {"keys", std::to_string(keys)},
                                               {"value size", std::to_string(value_size)}});
  return bench::measure_and_print(run, [&] { measure_all(run, counts[0], counts[1]); });
}
