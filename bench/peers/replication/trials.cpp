#include "trials.hpp"

#include <utility>

#include "load.hpp"
#include "native_load.hpp"
#include "redis_clients.hpp"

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

}  // namespace peers::replication
