#include "trials.hpp"

#include <array>
#include <cstdio>
#include <deque>
#include <numeric>
#include <utility>

#include "artillery_clients.hpp"
#include "cpu_quota.hpp"
#include "load.hpp"
#include "model_clients.hpp"
#include "native_load.hpp"
#include "redis_clients.hpp"
#include "redis_writer.hpp"
#include "turns.hpp"

namespace peers::replication {

using storage::measurement;

namespace {

void fill_chain(const chain_servers& chain, int interrupt) {
  storage::fill(storage::redis_writers(chain.all().ports.front(), {}), interrupt, storage::payload{}.keys);
}

}  // namespace

trials::trials(settings wanted, const storage::place& at)
    : wanted_{wanted},
      at_{at},
      chain_{at, named("chain"), replicas},
      redis_servers_{at, replicas, {}, /*is_durable=*/false},
      redis_{std::vector<std::uint16_t>(replicas, redis_servers_.port()), redis_servers_.processes()},
      bare_{at, replicas} {
  for (const addresses& each : {chain_.all(), redis_}) {
    // This also waits until the replicas of Redis are connected.
    storage::fill(storage::redis_writers(each.ports.front(), replicas - 1), at.interrupt, storage::payload{}.keys);
  }
}

std::vector<std::string> trials::groups() {
  return {"spread",     "polling", "etcd",         "threads", "capacity", "routing",
          "contention", "mixes",   "transactions", "scans",   "watches",  "expiry"};
}

void trials::run(const std::string& group) {
  if (group == "spread") reads_at_all_replicas();
  if (group == "polling") busy_polling();
  if (group == "etcd") beside_etcd();
  if (group == "threads") threads();
  if (group == "capacity") read_capacity();
  if (group == "routing") read_routing();
  if (group == "contention") reads_beside_writes();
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
  for (std::size_t round = 0; round < wanted_.plan.rounds; ++round) {
    for (std::size_t i = 0; i < contenders.size(); ++i) {
      storage::pause(at_.interrupt, {});
      const std::size_t next = (round + i) % contenders.size();
      found.sides[next].rounds.push_back(contenders[next].run());
    }
  }
  found.other_programs = others.share();
  return found;
}

trials::run_once trials::by_own_clients(const storage::writer_maker& make, const storage::load& clients,
                                        const std::vector<pid_t>& servers) const {
  return [=, this] {
    return storage::measure(make, {clients.clients, clients.depth, warm_up}, servers, at_.interrupt,
                            wanted_.plan.round);
  };
}

trials::run_once trials::by_native_load(const chain_servers& chain, const std::vector<std::string>& options) const {
  return [this, &chain, options] { return run_native_load(at_, chain, options, wanted_.plan.round); };
}

void trials::compare_rates(const storage::trial& found, std::optional<double> least) {
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&measurement::per_second); };
  results_.push_back({found.load, "/s", rates(0), found.sides[1].name, rates(1), {.least = least}, found});
  if (found.sides.size() > 2) results_.back().floor_samples = rates(2);
}

void trials::compare_server_times(const storage::trial& found, double most) {
  const auto times = [&found](std::size_t of) { return found.sides[of].samples(&measurement::processor); };
  results_.push_back(
      {found.load + ": server time", "us", times(0), found.sides[1].name, times(1), {.most = most}, found});
}

void trials::compare_with_tail(const storage::trial& found, const std::string& plot, const std::string& x) {
  compare_rates(found, {});
  points_.push_back({plot, x, found.sides[0], found.sides[1]});
}

storage::program trials::named(const std::string& cluster) const {
  return {cluster, at_.builds.front().path};
}

void trials::reads_at_all_replicas() {
  for (const std::size_t count : {3U, 15U, 63U}) {
    const storage::load clients{count};
    const auto at = [](const std::string& name, const addresses& of) {
      return storage::contender{name, readers_at(of.ports), of.processes};
    };
    const std::vector all{at("ours", chain_.all()), at(at_.redis.name, redis_), at("constant servers", bare_.all())};
    compare_rates(take_turns("reads at all replicas, " + clients.text(), all, clients, wanted_.plan, at_.interrupt),
                  1.0);
  }
}

void trials::busy_polling() {
  const chain_servers polling{at_, named("polling"), replicas, {"--busy-poll"}};
  fill_chain(polling, at_.interrupt);
  for (const bool is_write : {false, true}) {
    for (const std::size_t count : {1U, 16U, 64U}) {
      const storage::load clients{count};
      const auto at = [&](const addresses& of) {
        const std::uint16_t head = of.ports.front();
        return by_own_clients(is_write ? storage::redis_writers(head, replicas - 1) : readers_at({head}), clients,
                              of.processes);
      };
      const std::string load = (is_write ? "writes with --busy-poll, " : "reads with --busy-poll, ") + clients.text();
      compare_rates(interleave(load, {{"ours", at(polling.all())}, {at_.redis.name, at(redis_)}}), {});
    }
  }
}

void trials::beside_etcd() {
  const storage::payload what;
  const storage::etcd_servers etcd{at_, replicas, what, /*is_durable=*/false};
  storage::fill(etcd.clients(), at_.interrupt, what.keys);
  for (const bool is_write : {true, false}) {
    for (const std::size_t count : {16U, 64U}) {
      const storage::load clients{count};
      const auto at = [&](const addresses& of) {
        const std::uint16_t head = of.ports.front();
        return by_own_clients(is_write ? storage::redis_writers(head, replicas - 1) : readers_at({head}), clients,
                              of.processes);
      };
      // The leader may change, so each round looks for it.
      const auto at_etcd = [&] {
        return by_own_clients(is_write ? etcd.clients() : etcd.readers(), clients, etcd.processes())();
      };
      compare_rates(interleave((is_write ? "writes, " : "strong reads, ") + clients.text(),
                               {{"ours", at(chain_.all())}, {"etcd", at_etcd}, {"constant server", at(bare_.all())}}),
                    10);
    }
  }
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
                         at_.interrupt, 2 * wanted_.plan.round);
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
      {at_.redis.name, [&] { return at(*redis, redis_.processes); }},
      {"etcd", [&] { return at(*etcd_product(etcd.leader(), etcd.ports()), etcd.processes()); }}};
  // A notification of Redis promises less than a watch. The agents' own notifications promise the same.
  const bool notifies = wanted.work == model_work::changes;
  const auto notify = [&] {
    return at(*ours, chain_.all().processes, redis_product(chain_.all().ports, wanted.work).get());
  };
  if (notifies) all.push_back({"ours, RESP", notify});
  const storage::trial found = interleave(name, all);
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&storage::measurement::per_second); };
  constexpr double parity = 1.0;
  results_.push_back({name, "/s", rates(0), "etcd", rates(2), {.least = parity}, found});
  if (notifies) results_.push_back({name, "/s", rates(0), at_.redis.name, rates(1), {}, found});
  // Redis is about as fast, so this comparison needs a method with less noise.
  const auto agents = notifies ? redis_product(chain_.all().ports, wanted.work) : nullptr;
  // Redis puts off erasing expired keys. A tenth of its work would fall into the turn of ours.
  const std::vector<storage::contender> pair{
      {"ours", model_clients(*ours, notifies ? *agents : *ours, wanted)},
      {at_.redis.name, model_clients(*redis, *redis, wanted), redis_.processes, expires}};
  // Without pauses between the turns, our objects expire during our own turns.
  const storage::turn_plan plan{wanted_.plan.rounds, 5s, 200ms, /*lets_servers_finish=*/false};
  const storage::trial in_turns = take_turns(name, pair, clients, plan, at_.interrupt);
  storage::pause(at_.interrupt, expires ? until_expired : 200ms);
  results_.push_back({name + (notifies ? ", notifications" : ""),
                      "/s",
                      in_turns.samples("ours"),
                      at_.redis.name,
                      in_turns.samples(at_.redis.name),
                      {.least = parity},
                      found});
}

void trials::transactions() {
  const storage::etcd_servers etcd{at_, replicas, {}, /*is_durable=*/false};
  storage::fill(etcd.clients(), at_.interrupt, storage::payload{}.keys);
  for (const std::size_t clients : {16U, 64U})
    compare_products("transactions of 4 objects, " + storage::load{clients}.text(), etcd,
                     {model_work::transactions, clients});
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

namespace {

/// With few objects, a write in flight soon affects the reads.
constexpr storage::payload hot_objects{.keys = 100};

bool can_limit(const char* group) {
  const std::string missing = cpu_quota::missing();
  if (!missing.empty()) std::fprintf(stderr, "%s: skipped: it needs %s\n", group, missing.c_str());
  return missing.empty();
}

void fill_and_limit(chain_servers& chain, int interrupt, unsigned percent) {
  storage::fill(storage::redis_writers(chain.all().ports.front(), 0), interrupt, hot_objects.keys);
  chain.limit(percent);
}

std::vector<double> multiplied(std::vector<double> samples, std::size_t factor) {
  for (double& each : samples) each *= static_cast<double>(factor);
  return samples;
}

}  // namespace

void trials::threads() {
  constexpr double busier_percent_max = 60;
  const chain_servers one{at_, named("threads1"), 1, {"--threads=1"}};
  const chain_servers two{at_, named("threads2"), 1, {"--threads=2"}};
  fill_chain(one, at_.interrupt);
  fill_chain(two, at_.interrupt);
  const auto compare = [&](const std::string& load, const run_once& at_two, const run_once& at_one) {
    const storage::trial found = interleave("2 threads, " + load, {{"2 threads", at_two}, {"1 thread", at_one}});
    compare_server_times(found, 1.18);
    const auto percent = multiplied(found.sides[0].samples(&measurement::thread_share), 100);
    results_.push_back(
        {found.load + ": busier thread", "%", percent, "allowed", {busier_percent_max}, {.most = 1.0}, found});
  };
  for (const storage::load& wanted : {storage::load{16, 1}, storage::load{4, batch}}) {
    const std::string shape = wanted.text();
    const auto at = [&](const addresses& of) { return by_own_clients(readers_at(of.ports), wanted, of.processes); };
    compare("RESP, " + shape, at(two.all()), at(one.all()));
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
    measurement found =
        storage::measure(writes == 0 ? readers : with_writers(paced, readers), {clients, batch, warm_up}, to.processes,
                         at_.interrupt, 2 * wanted_.plan.round);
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
    chain_servers& chain = chains.emplace_back(at_, named("capacity" + std::to_string(length)), length);
    fill_and_limit(chain, at_.interrupt, wanted_.share);
    const std::string name = "chain of " + std::to_string(length);
    contenders.push_back({name, by_saturation(chain, chain.all(), 0)});
    contenders.push_back({name + ", tail only", by_saturation(chain, chain.all().tail(), 0)});
  }
  if (at_.builds.size() > 1) {
    chain_servers& other = chains.emplace_back(at_, at_.builds.back(), replicas);
    fill_and_limit(other, at_.interrupt, wanted_.share);
    contenders.push_back({"other, chain of " + std::to_string(replicas), by_saturation(other, other.all(), 0)});
  }
  const storage::trial found =
      interleave("read capacity, " + std::to_string(wanted_.share) + " % of a processor for each agent", contenders);
  const auto rates = [&found](std::size_t of) { return found.sides[of].samples(&measurement::per_second); };
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    points_.push_back({"capacity", std::to_string(lengths[i]), found.sides[2 * i], found.sides[2 * i + 1]});
    if (i == 0) continue;
    const auto name = [&found](std::size_t of) { return "read capacity, " + found.sides[of].name; };
    add_row(results_,
            {name(2 * i), "/s", rates(2 * i), "linear", multiplied(rates(0), lengths[i]), {.least = 0.85}, found},
            found.samples("other, " + found.sides[2 * i].name));
    results_.push_back(
        {name(2 * i + 1), "/s", rates(2 * i + 1), "chain of 1", rates(1), {.least = 0.85, .most = 1.15}, found});
  }
}

/// The library's client chooses the replicas here. Its reads scale only if it uses all of them under load.
void trials::read_routing() {
  if (!can_limit("routing")) return;
  chain_servers one{at_, named("routing1"), 1};
  chain_servers three{at_, named("routing3"), replicas};
  fill_and_limit(one, at_.interrupt, wanted_.share);
  fill_and_limit(three, at_.interrupt, wanted_.share);
  for (const storage::load& clients : {storage::load{1, 8 * batch}, storage::load{batch, 1}}) {
    const auto at = [&](const chain_servers& of) {
      return by_own_clients(artillery_readers(of.cluster(), of.replicas(), storage::client_use::separate, hot_objects),
                            clients, of.all().processes);
    };
    compare_rates(interleave("routed reads, " + clients.text(), {{"chain of 3", at(three)}, {"chain of 1", at(one)}}),
                  {});
  }
}

void trials::reads_beside_writes() {
  if (!can_limit("contention")) return;
  chain_servers chain{at_, named("contention"), replicas};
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
