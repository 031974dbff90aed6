#include "redis_benchmark.hpp"

#include <algorithm>
#include <memory>
#include <sstream>

#include "child.hpp"
#include "exit_code.hpp"
#include "process_usage.hpp"

namespace peers::replication {
namespace {

double processor_seconds(const std::vector<pid_t>& servers) {
  double sum = 0;
  for (const pid_t each : servers) sum += demo::usage_of(each).cpu_seconds;
  return sum;
}

/// Reads a row such as "GET","38809.83","0.207",…: requests a second, then the latency in milliseconds: mean, least,
/// median, 95th and 99th percentile, most.
request_figures figures_in(std::string row) {
  std::replace_if(row.begin(), row.end(), [](char c) { return c == '"' || c == ','; }, ' ');
  std::istringstream words{row};
  std::string command;
  double mean = 0;
  double least = 0;
  double most_of_twenty = 0;
  request_figures found;
  words >> command >> found.per_second >> mean >> least >> found.median >> most_of_twenty >> found.slowest;
  if (!words) throw tool::failure{tool::exit_code::failed, "cannot read a result of redis-benchmark: " + row};
  constexpr double microseconds = 1000;
  found.median *= microseconds;
  found.slowest *= microseconds;
  return found;
}

/// The last line has the result.
request_figures result_of(demo::child& ended) {
  std::string last;
  while (const auto line = ended.take_line()) last = *line;
  return figures_in(last);
}

}  // namespace

request_figures send_requests(const std::string& programs, const std::string& remarks,
                              const std::vector<std::uint16_t>& ports, const std::vector<pid_t>& servers,
                              const request_load& wanted) {
  const double before = processor_seconds(servers);
  std::vector<std::unique_ptr<demo::child>> running;
  for (const std::uint16_t port : ports) {
    running.push_back(std::make_unique<demo::child>(
        std::vector<std::string>{programs + "/redis-benchmark", "-p", std::to_string(port), "-t", wanted.command, "-c",
                                 std::to_string(wanted.clients), "-P", std::to_string(wanted.depth), "-n",
                                 std::to_string(wanted.requests), "-d", "100", "-r", "10000", "--csv"},
        remarks));
  }
  request_figures all;
  for (const auto& each : running) {
    if (each->wait() != 0) throw tool::failure{tool::exit_code::failed, "redis-benchmark failed; see " + remarks};
    const request_figures found = result_of(*each);
    // All have sent as many requests, so the slowest one determines the rate. The sum would overstate it.
    const double together = found.per_second * static_cast<double>(ports.size());
    all.per_second = each == running.front() ? together : std::min(all.per_second, together);
    all.median = std::max(all.median, found.median);
    all.slowest = std::max(all.slowest, found.slowest);
  }
  constexpr double microseconds = 1e6;
  const auto requests = static_cast<double>(wanted.requests * ports.size());
  all.processor = microseconds * (processor_seconds(servers) - before) / requests;
  return all;
}

}  // namespace peers::replication
