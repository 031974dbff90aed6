#include <array>
#include <cstdio>
#include <deque>

#include "cpu_quota.hpp"
#include "load.hpp"
#include "redis_clients.hpp"
#include "trials.hpp"

namespace peers::replication {

using storage::measurement;

namespace {

/// With few objects, a write in flight soon affects the reads.
constexpr storage::payload hot_objects{.keys = 100};

bool can_limit(const char* group) {
  const std::string missing = cpu_quota::missing();
  if (!missing.empty()) std::fprintf(stderr, "%s: skipped: it needs %s\n", group, missing.c_str());
  return missing.empty();
}

void fill_and_limit(chain_servers& chain, int interrupt, unsigned percent) {
  storage::fill(writers_at(chain.all().ports.front(), 0), interrupt, hot_objects.keys);
  chain.limit(percent);
}

std::vector<double> multiplied(std::vector<double> samples, std::size_t factor) {
  for (double& each : samples) each *= static_cast<double>(factor);
  return samples;
}

}  // namespace

void trials::threads() {
  constexpr double busier_percent_max = 60;
  const chain_servers one{at_, "threads1", 1, {"--threads=1"}};
  const chain_servers two{at_, "threads2", 1, {"--threads=2"}};
  fill_for_redis_benchmark(at_, one.all());
  fill_for_redis_benchmark(at_, two.all());
  const auto compare = [&](const std::string& load, const run_once& at_two, const run_once& at_one) {
    const storage::trial found = interleave("2 threads, " + load, {{"2 threads", at_two}, {"1 thread", at_one}});
    compare_server_times(found, 1.18);
    const auto percent = multiplied(found.sides[0].samples(&measurement::thread_share), 100);
    results_.push_back({found.load + ": busier thread", "%", percent, "allowed", {busier_percent_max}, {}, 1.0, found});
  };
  for (const request_load& wanted : {request_load{"get", 16, 1}, request_load{"get", 4, batch}}) {
    const std::string shape = wanted.depth == 1 ? clients_text(wanted.clients) : "64 deep";
    compare("RESP, " + shape, by_redis_benchmark(two.all(), wanted), by_redis_benchmark(one.all(), wanted));
    const std::vector<std::string> options{"--workload=c", "--clients=" + std::to_string(wanted.clients),
                                           "--depth=" + std::to_string(wanted.depth)};
    compare("native, " + shape, by_native_load(two, options), by_native_load(one, options));
  }
}

/// The measurement takes twice the usual time, so that it has more periods of the quota.
trials::run_once trials::by_saturation(const chain_servers& chain, const addresses& to, unsigned writes) const {
  constexpr std::size_t clients_per_port = 8;
  return [this, &chain, to, writes] {
    paced_writes paced{chain.all().ports.front(), hot_objects, static_cast<double>(writes)};
    const storage::writer_maker readers = readers_at(to.ports, hot_objects);
    const std::size_t clients = clients_per_port * to.ports.size() + (writes == 0 ? 0 : paced_writes::connections);
    measurement found = storage::measure(writes == 0 ? readers : with_writers(paced, readers),
                                         {clients, batch, warm_up}, to.processes, at_.interrupt, 2 * wanted_.length);
    found.writes_per_second = paced.reached_per_second;
    return found;
  };
}

/// Each agent gets a small share of a processor, as if it had a slow machine of its own. All chains exist at the same
/// time, so that each round measures all of them.
void trials::read_capacity() {
  if (!can_limit("capacity")) return;
  constexpr std::array<std::size_t, 4> lengths{1, 3, 5, 7};
  std::deque<chain_servers> chains;
  std::vector<contender> contenders;
  for (const std::size_t length : lengths) {
    chain_servers& chain = chains.emplace_back(at_, "capacity" + std::to_string(length), length);
    fill_and_limit(chain, at_.interrupt, wanted_.share);
    const std::string name = "chain of " + std::to_string(length);
    contenders.push_back({name, by_saturation(chain, chain.all(), 0)});
    contenders.push_back({name + ", tail only", by_saturation(chain, chain.all().tail(), 0)});
  }
  const storage::trial found =
      interleave("read capacity, " + std::to_string(wanted_.share) + " % of a processor for each agent", contenders);
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&measurement::per_second); };
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    points_.push_back({"capacity", std::to_string(lengths[i]), found.sides[2 * i], found.sides[2 * i + 1]});
    if (i == 0) continue;
    const auto name = [&found](std::size_t of) { return "read capacity, " + found.sides[of].name; };
    results_.push_back({name(2 * i), "/s", rates(2 * i), "linear", multiplied(rates(0), lengths[i]), 0.85, {}, found});
    results_.push_back({name(2 * i + 1), "/s", rates(2 * i + 1), "chain of 1", rates(1), 0.85, 1.15, found});
  }
}

void trials::reads_beside_writes() {
  if (!can_limit("contention")) return;
  chain_servers chain{at_, "contention", replicas};
  fill_and_limit(chain, at_.interrupt, wanted_.share);
  for (const unsigned rate : {0U, 250U, 500U, 1000U, 2000U, 4000U}) {
    const storage::trial found = interleave("read capacity beside " + std::to_string(rate) + " writes/s",
                                            {{"ours", by_saturation(chain, chain.all(), rate)},
                                             {"tail only", by_saturation(chain, chain.all().tail(), rate)}});
    compare_with_tail(found, "contention", std::to_string(rate));
  }
}

void trials::mixes() {
  const auto measure = [this](const std::string& load, const std::vector<std::string>& options) {
    std::vector<std::string> at_tail = options;
    at_tail.emplace_back("--read-at=tail");
    return interleave(load,
                      {{"ours", by_native_load(chain_, options)}, {"tail only", by_native_load(chain_, at_tail)}});
  };
  for (const std::string name : {"a", "b", "c", "d", "f", "read-mostly"})
    compare_with_tail(measure("workload " + name, {"--workload=" + name}), "mixes", name);
  compare_with_tail(measure("sequential reads, 1 client", {"--workload=c", "--distribution=sequential", "--clients=1"}),
                    "sequential", "1 client");
}

}  // namespace peers::replication
