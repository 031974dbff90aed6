#include "trials.hpp"

#include <utility>

#include <array>
#include <cstdio>
#include <deque>
#include <numeric>
#include "bare_relay.hpp"
#include "cpu_quota.hpp"
#include "load.hpp"
#include "model_clients.hpp"
#include "native_load.hpp"
#include "redis_clients.hpp"
#include "turns.hpp"

namespace peers::replication {

using storage::measurement;

namespace {

constexpr std::uint16_t master_port = 6379;

}  // namespace

trials::trials(settings wanted, const storage::place& at)
    : wanted_{std::move(wanted)},
      at_{at},
      chain_{at, "chain", replicas},
      redis_servers_{at, replicas, {}, /*is_durable=*/false},
      redis_{std::vector<std::uint16_t>(replicas, master_port), redis_servers_.processes()},
      bare_{at, replicas} {
  for (const addresses& each : {chain_.all(), redis_}) {
    // This also waits until the replicas of Redis are connected.
    storage::fill(writers_at(each.ports.front(), replicas - 1), at.interrupt, storage::payload{}.keys);
    fill_for_redis_benchmark(at, each);
  }
}

std::vector<std::string> trials::groups() {
  return {"reads",      "spread", "batches", "writes",       "polling", "etcd",    "threads", "capacity",
          "contention", "large",  "mixes",   "transactions", "scans",   "watches", "expiry"};
}

void trials::run(const std::string& group) {
  if (group == "reads") reads_at_one_replica();
  if (group == "spread") reads_at_all_replicas();
  if (group == "batches") requests_in_batches();
  if (group == "writes") writes();
  if (group == "polling") busy_polling();
  if (group == "etcd") beside_etcd();
  if (group == "threads") threads();
  if (group == "capacity") read_capacity();
  if (group == "contention") reads_beside_writes();
  if (group == "large") large_values();
  if (group == "mixes") mixes();
  if (group == "transactions") transactions();
  if (group == "scans") scans();
  if (group == "watches") watches();
  if (group == "expiry") expiry();
}

storage::trial trials::interleave(const std::string& load, const std::vector<contender>& contenders) const {
  storage::trial found{load};
  for (const contender& each : contenders) found.sides.push_back({each.name});
  const storage::other_programs others;
  for (std::size_t round = 0; round < wanted_.rounds; ++round) {
    for (std::size_t i = 0; i < contenders.size(); ++i) {
      storage::pause(at_.interrupt, {});
      const std::size_t next = (round + i) % contenders.size();
      found.sides[next].rounds.push_back(contenders[next].run());
    }
  }
  found.other_programs = others.share();
  return found;
}

trials::run_once trials::by_redis_benchmark(const addresses& to, const request_load& wanted) const {
  return [this, program = redis_benchmark{at_, to, wanted}]() mutable { return program.send_for(wanted_.length); };
}

trials::run_once trials::by_own_clients(const storage::writer_maker& make, std::size_t clients,
                                        const std::vector<pid_t>& servers) const {
  return [=, this] { return storage::measure(make, {clients, 1, warm_up}, servers, at_.interrupt, wanted_.length); };
}

trials::run_once trials::by_native_load(const chain_servers& chain, const std::vector<std::string>& options) const {
  return [this, &chain, options] { return run_native_load(at_, chain, options, wanted_.length); };
}

void trials::compare_rates(const storage::trial& found, std::optional<double> least) {
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&measurement::per_second); };
  results_.push_back({found.load, "/s", rates(0), found.sides[1].name, rates(1), least, {}, found});
  if (found.sides.size() > 2) results_.back().floor_samples = rates(2);
}

void trials::compare_server_times(const storage::trial& found, double most) {
  const auto times = [&found](std::size_t of) { return found.sides[of].samples(&measurement::processor); };
  results_.push_back({found.load + ": server time", "us", times(0), found.sides[1].name, times(1), {}, most, found});
}

void trials::compare_with_tail(const storage::trial& found, const std::string& plot, const std::string& x) {
  compare_rates(found, {});
  points_.push_back({plot, x, found.sides[0], found.sides[1]});
}

std::string trials::clients_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " client" : " clients");
}

void trials::reads_at_one_replica() {
  for (const std::size_t clients : {1U, 16U, 64U}) {
    const auto at = [&](const addresses& of) { return by_redis_benchmark(of.head(), {"get", clients}); };
    compare_rates(interleave("reads at one replica, " + clients_text(clients),
                             {{"ours", at(chain_.all())}, {"Redis", at(redis_)}, {"bare server", at(bare_.all())}}),
                  1.2);
  }
}

void trials::reads_at_all_replicas() {
  for (const std::size_t clients : {3U, 15U, 63U}) {
    const auto at = [&](const addresses& of) { return by_redis_benchmark(of, {"get", clients / replicas}); };
    compare_rates(interleave("reads at all replicas, " + clients_text(clients),
                             {{"ours", at(chain_.all())}, {"Redis", at(redis_)}, {"bare servers", at(bare_.all())}}),
                  1.0);
  }
}

void trials::requests_in_batches() {
  constexpr double write_microseconds = 3.5;  // a fixed mark, from Redis on a quiet machine
  const auto at = [&](const addresses& of, const char* command) {
    return by_redis_benchmark(of.head(), {command, 1, batch});
  };
  compare_server_times(interleave("reads, 64 deep", {{"ours", at(chain_.all(), "get")}, {"Redis", at(redis_, "get")}}),
                       1.0);
  compare_server_times(
      interleave("writes, 64 deep", {{"ours", at(chain_.all(), "set")}, {"Redis, no wait", at(redis_, "set")}}), 1.0);
  storage::comparison absolute = results_.back();
  absolute.beside = "fixed mark";
  absolute.their_samples = {write_microseconds};
  absolute.most.reset();
  results_.push_back(absolute);
}

void trials::writes() {
  for (const std::size_t clients : {1U, 16U, 64U}) {
    const auto at = [&](const addresses& of) {
      return by_own_clients(writers_at(of.ports.front(), replicas - 1), clients, of.processes);
    };
    compare_rates(interleave("writes at all replicas, " + clients_text(clients),
                             {{"ours", at(chain_.all())}, {"Redis", at(redis_)}, {"bare server", at(bare_.all())}}),
                  1.3);
  }
}

void trials::busy_polling() {
  const chain_servers polling{at_, "polling", replicas, {"--busy-poll"}};
  fill_for_redis_benchmark(at_, polling.all());
  for (const bool is_write : {false, true}) {
    for (const std::size_t clients : {1U, 16U, 64U}) {
      const auto at = [&](const addresses& of) {
        return is_write ? by_own_clients(writers_at(of.ports.front(), replicas - 1), clients, of.processes)
                        : by_redis_benchmark(of.head(), {"get", clients});
      };
      const std::string load =
          (is_write ? "writes with --busy-poll, " : "reads with --busy-poll, ") + clients_text(clients);
      compare_rates(interleave(load, {{"ours", at(polling.all())}, {"Redis", at(redis_)}}), {});
    }
  }
}

void trials::beside_etcd() {
  const storage::payload what;
  const storage::etcd_servers etcd{at_, replicas, what, /*is_durable=*/false};
  storage::fill(etcd.clients(), at_.interrupt, what.keys);
  for (const bool is_write : {true, false}) {
    for (const std::size_t clients : {16U, 64U}) {
      const auto at = [&](const addresses& of) {
        const std::uint16_t head = of.ports.front();
        return by_own_clients(is_write ? writers_at(head, replicas - 1) : readers_at({head}), clients, of.processes);
      };
      // The leader may change, so each round looks for it.
      const auto at_etcd = [&] {
        return by_own_clients(is_write ? etcd.clients() : etcd.readers(), clients, etcd.processes())();
      };
      compare_rates(interleave((is_write ? "writes, " : "strong reads, ") + clients_text(clients),
                               {{"ours", at(chain_.all())}, {"etcd", at_etcd}, {"bare server", at(bare_.all())}}),
                    10);
    }
  }
}

void trials::large_values() {
  constexpr std::size_t size = std::size_t{1} << 20U;
  constexpr std::size_t depth = 4;
  const std::vector<std::string> options{
      "--workload=update=100", "--distribution=sequential",        "--objects=16",
      "--clients=1",           "--depth=" + std::to_string(depth), "--value-size=" + std::to_string(size)};
  const auto at_relay = [&] { return measure_relay(size, depth, wanted_.length); };
  compare_rates(interleave("writes of 1 MiB", {{"ours", by_native_load(chain_, options)}, {"bare relay", at_relay}}),
                0.7);
}

void trials::compare_products(const std::string& name, const storage::etcd_servers& etcd, const model_load& wanted) {
  using namespace std::chrono_literals;
  // Objects must expire as fast as they are written while the clock runs, and be gone before the next measurement.
  const bool expires = wanted.work == model_work::expiring;
  const artillery::duration until_expired = object_lifetime + 600ms;
  const storage::load clients{wanted.clients, 1, expires ? until_expired : artillery::duration{2 * warm_up}};
  const auto at = [&](const model_product& of, const std::vector<pid_t>& servers,
                      const model_product* watched_by = nullptr) {
    const storage::measurement found =
        storage::measure(model_clients(of, watched_by == nullptr ? of : *watched_by, wanted), clients, servers,
                         at_.interrupt, 2 * wanted_.length);
    storage::pause(at_.interrupt, expires ? until_expired : 200ms);
    return found;
  };
  std::vector<std::uint16_t> redis_ports(replicas);
  std::iota(redis_ports.begin(), redis_ports.end(), redis_.ports.front());
  const auto ours = artillery_product(chain_.cluster(), chain_.replicas());
  const auto redis = redis_product(redis_ports, wanted.work);
  // The leader of etcd may change, so each round looks for it.
  std::vector<contender> all{
      {"ours", [&] { return at(*ours, chain_.all().processes); }},
      {"Redis", [&] { return at(*redis, redis_.processes); }},
      {"etcd", [&] { return at(*etcd_product(etcd.leader(), etcd.ports()), etcd.processes()); }}};
  // A notification of Redis promises less than a watch. The agents' own notifications promise the same.
  const bool notifies = wanted.work == model_work::changes;
  const auto notify = [&] {
    return at(*ours, chain_.all().processes, redis_product(chain_.all().ports, wanted.work).get());
  };
  if (notifies) all.push_back({"ours, RESP", notify});
  const storage::trial found = interleave(name, all);
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&storage::measurement::per_second); };
  const std::optional<double> parity = 1.0;
  results_.push_back({name, "/s", rates(0), "etcd", rates(2), parity, {}, found});
  if (notifies) results_.push_back({name, "/s", rates(0), "Redis", rates(1), std::nullopt, {}, found});
  // Redis is about as fast, so this comparison needs a method with less noise.
  const auto agents = notifies ? redis_product(chain_.all().ports, wanted.work) : nullptr;
  // Redis puts off erasing expired keys. A tenth of its work would fall into the turn of ours.
  const std::array<product_in_turns, 2> pair{
      {{model_clients(*ours, notifies ? *agents : *ours, wanted)},
       {model_clients(*redis, *redis, wanted), expires ? redis_.processes : std::vector<pid_t>{}}}};
  const auto in_turns = rates_in_turns(pair, clients, wanted_.rounds, at_.interrupt);
  storage::pause(at_.interrupt, expires ? until_expired : 200ms);
  results_.push_back(
      {name + (notifies ? ", notifications" : ""), "/s", in_turns[0], "Redis", in_turns[1], parity, {}, found});
}

void trials::transactions() {
  const storage::etcd_servers etcd{at_, replicas, {}, /*is_durable=*/false};
  storage::fill(etcd.clients(), at_.interrupt, storage::payload{}.keys);
  for (const std::size_t clients : {16U, 64U})
    compare_products("transactions of 4 objects, " + clients_text(clients), etcd, {model_work::transactions, clients});
}

void trials::scans() {
  const storage::etcd_servers etcd{at_, replicas, {}, /*is_durable=*/false};
  // `fill` keeps 256 writes under way, which etcd may finish in any order.
  storage::fill(etcd.clients(), at_.interrupt, storage::payload{}.keys + 1000);
  compare_products("scans of 100 objects, 16 clients", etcd, {model_work::scans, 16});
}

void trials::watches() {
  const storage::etcd_servers etcd{at_, replicas, {}, /*is_durable=*/false};
  compare_products("changes at 1,000 watchers, one at a time", etcd, {model_work::changes, 1, 1000, 1});
  compare_products("changes at 1,000 watchers, 16 at a time", etcd, {model_work::changes, 1, 1000, 16});
}

void trials::expiry() {
  const storage::etcd_servers etcd{at_, replicas, {}, /*is_durable=*/false};
  compare_products("expiring objects, 64 clients", etcd, {model_work::expiring, 64});
}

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
