#include "native_load.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <ctime>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>

#include "child.hpp"
#include "exit_code.hpp"
#include "load.hpp"

namespace peers::replication {
namespace {

/// Processor time of the servers, by seconds since 1970.
using server_readings = std::map<double, storage::server_time>;

/// Reads a time such as 2024-01-31T12:00:00.250Z.
double seconds_since_1970(const std::string& text) {
  std::tm parts{};
  const char* const fraction = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (fraction == nullptr) throw tool::failure{tool::exit_code::failed, "invalid time '" + text + "'"};
  return static_cast<double>(::timegm(&parts)) + std::stod(fraction);
}

/// The command also writes its objects before it measures, and erases them afterwards. So only the readings between
/// these times count.
void add_time_between(storage::measurement& into, const server_readings& readings, double from, double until) {
  const auto first = readings.lower_bound(from);
  const auto end = readings.upper_bound(until);
  if (std::distance(first, end) < 2)
    throw tool::failure{tool::exit_code::failed, "the run was too short to read the processor time of the agents"};
  const auto last = std::prev(end);
  storage::add_server_time(into, first->second, last->second);
  into.processor *= (until - from) / (last->first - first->first);
}

}  // namespace

storage::measurement run_native_load(const storage::place& at, const chain_servers& chain,
                                     const std::vector<std::string>& options, artillery::duration length) {
  const std::string duration = std::to_string(std::llround(1000 * storage::seconds(length))) + "ms";
  std::vector<std::string> words{at.builds.front().path, "bench",  "--socket", chain.socket(),
                                 "--duration",           duration, "-o",       "jsonl"};
  words.insert(words.end(), options.begin(), options.end());
  demo::child load{words, at.directory + "/native.log"};
  server_readings readings;
  while (load.running()) {
    readings[storage::seconds_on(CLOCK_REALTIME)] = storage::time_of(chain.all().processes);
    storage::pause(at.interrupt, std::chrono::milliseconds{25});
  }
  if (load.wait() != 0) throw tool::failure{tool::exit_code::failed, "`artillery bench` failed\n" + chain.remarks()};
  const auto summary = nlohmann::json::parse(load.take_line().value_or(""));
  if (summary.at("parts").size() != 1)
    throw tool::failure{tool::exit_code::failed, "the chain changed\n" + chain.remarks()};
  const auto& part = summary.at("parts").front();
  const auto& all = part.at("operations").back();
  storage::measurement found{.operations = all.at("count"),
                             .per_second = all.at("per_second"),
                             .median = all.at("p50_us"),
                             .slowest = all.at("p99_us"),
                             .load_share = summary.at("load_processor_percent").get<double>() / 100};
  const double until = seconds_since_1970(summary.at("time"));
  add_time_between(found, readings, until - part.at("until_s").get<double>(), until);
  return found;
}

}  // namespace peers::replication
