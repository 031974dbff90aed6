#include "bare_relay.hpp"
#include "load.hpp"
#include "redis_clients.hpp"
#include "trials.hpp"

namespace peers::replication {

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

}  // namespace peers::replication
