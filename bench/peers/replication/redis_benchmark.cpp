#include "redis_benchmark.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <deque>
#include <sstream>
#include <utility>
#include <vector>

#include "child.hpp"
#include "exit_code.hpp"
#include "processor_time.hpp"

namespace peers::replication {
namespace {

/// Processor time of the children that have ended.
double children_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_CHILDREN, &used);
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / storage::microseconds_per_second;
}

/// Reads a row such as "GET","38809.83","0.207",…: requests a second, then the latency in milliseconds: mean, least,
/// median, 95th and 99th percentile, most.
storage::measurement figures_in(std::string row) {
  std::replace_if(row.begin(), row.end(), [](char c) { return c == '"' || c == ','; }, ' ');
  std::istringstream words{row};
  std::string skipped;
  storage::measurement found;
  words >> skipped >> found.per_second >> skipped >> skipped >> found.median >> skipped >> found.slowest;
  if (!words) throw tool::failure{tool::exit_code::failed, "cannot read a result of redis-benchmark: " + row};
  constexpr double microseconds = 1000;
  found.median *= microseconds;
  found.slowest *= microseconds;
  return found;
}

/// The last line has the result.
storage::measurement result_of(demo::child& ended) {
  std::string last;
  while (const auto line = ended.take_line()) last = *line;
  return figures_in(last);
}

}  // namespace

redis_benchmark::redis_benchmark(storage::place at, addresses to, request_load wanted)
    : at_{std::move(at)}, to_{std::move(to)}, wanted_{std::move(wanted)} {}

storage::measurement redis_benchmark::send(std::size_t requests) const {
  const storage::server_time servers_before = storage::time_of(to_.processes);
  const double load_before = children_seconds();
  const artillery::time_point began = artillery::clock::now();
  std::deque<demo::child> running;
  for (const std::uint16_t port : to_.ports) {
    running.emplace_back(
        std::vector<std::string>{at_.programs + "/redis-benchmark", "-p", std::to_string(port), "-t", wanted_.command,
                                 "-c", std::to_string(wanted_.clients), "-P", std::to_string(wanted_.depth), "-n",
                                 std::to_string(requests), "-d", "100", "-r", "10000", "--csv"},
        at_.directory + "/benchmark.log");
  }
  storage::measurement all{.operations = static_cast<double>(requests * running.size())};
  for (demo::child& each : running) {
    if (const int code = each.wait(); code != 0)
      throw tool::failure{tool::exit_code::failed, "redis-benchmark ended with " + std::to_string(code)};
    const storage::measurement found = result_of(each);
    // All have sent as many requests, so the slowest one determines the rate. The sum would overstate it.
    const double together = found.per_second * static_cast<double>(running.size());
    all.per_second = &each == &running.front() ? together : std::min(all.per_second, together);
    all.median = std::max(all.median, found.median);
    all.slowest = std::max(all.slowest, found.slowest);
  }
  all.load_share = (children_seconds() - load_before) / storage::seconds(artillery::clock::now() - began);
  storage::add_server_time(all, servers_before, storage::time_of(to_.processes));
  return all;
}

storage::measurement redis_benchmark::send_for(artillery::duration length) {
  constexpr std::size_t batches_min = 1000;
  while (true) {
    const auto batches = static_cast<std::size_t>(per_second_ * storage::seconds(length)) / wanted_.depth;
    const storage::measurement found = send(std::max(batches, batches_min) * wanted_.depth);
    per_second_ = found.per_second / static_cast<double>(to_.ports.size());
    if (found.operations / found.per_second >= storage::seconds(length) / 2) return found;
  }
}

/// The keys are drawn at random, so it takes many writes until all 10,000 exist.
void fill_for_redis_benchmark(const storage::place& at, const addresses& to) {
  (void)redis_benchmark{at, to.head(), {"set", 1, 256}}.send(150'000);
}

}  // namespace peers::replication
