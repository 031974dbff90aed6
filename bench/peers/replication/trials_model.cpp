#include <array>
#include <numeric>

#include "load.hpp"
#include "model_clients.hpp"
#include "trials.hpp"
#include "turns.hpp"

namespace peers::replication {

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

}  // namespace peers::replication
