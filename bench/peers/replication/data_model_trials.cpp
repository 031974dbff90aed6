// Transactions, watches and expiry, compared with the peers.

#include <stdexcept>
#include <utility>

#include "trials.hpp"

namespace peers::storage {
namespace {

constexpr const char* data_model = "Transactions, watches and expiry";

/// A writer and all watchers of its key. An operation is one change that arrives at one watcher. The next burst of
/// writes starts when the last one is acknowledged and has arrived everywhere.
class fan_out final : public client {
public:
  fan_out(asio::io_context& io, const client_maker& writers, const client_maker& watchers, std::size_t burst,
          completed done)
      : burst_{burst}, done_{std::move(done)}, watchers_(watcher_count / watchers_per_client) {
    writer_ = writers(io, [this](artillery::time_point, std::size_t writes) {
      unacknowledged_ -= writes;
      write_if_idle();
    });
    for (auto& each : watchers_) {
      each = watchers(
          io, [this](artillery::time_point, std::size_t changes) { changes == 0 ? became_ready() : arrived(changes); });
      each->send(1);
    }
  }

  void send(std::size_t /*count*/) override { write_if_idle(); }

private:
  static constexpr std::size_t watcher_count = 1000;
  /// A report for each change would take too much of the load generator's time.
  static constexpr std::size_t changes_per_report = 100;

  void write_if_idle() {
    if (unready_ != 0 || unacknowledged_ != 0 || in_flight_ != 0) return;
    began_ = artillery::clock::now();
    unacknowledged_ = burst_;
    in_flight_ = burst_ * watcher_count;
    writer_->send(burst_);
  }

  void became_ready() {
    --unready_;
    write_if_idle();
  }

  void arrived(std::size_t changes) {
    if (changes > in_flight_) throw std::runtime_error{"a watcher received too many changes"};
    in_flight_ -= changes;
    unreported_ += changes;
    if (unreported_ >= changes_per_report || in_flight_ == 0) done_(began_, std::exchange(unreported_, 0));
  }

  std::size_t burst_;
  completed done_;
  std::size_t unready_ = watcher_count;
  std::size_t unacknowledged_ = 0;
  std::size_t in_flight_ = 0;
  std::size_t unreported_ = 0;
  artillery::time_point began_{};
  std::unique_ptr<client> writer_;
  std::vector<std::unique_ptr<client>> watchers_;
};

void enable_notifications(const port_list& ports) {
  for (const std::uint16_t port : ports) {
    if (ask_redis(port, {"CONFIG", "SET", "notify-keyspace-events", "KE$"}) != "OK")
      throw std::runtime_error{"a server refused CONFIG SET notify-keyspace-events"};
  }
}

/// Returns all systems, with the target that artillery is as fast as each peer.
std::vector<contender> all_under(const lineup& systems, const workload& work) {
  const std::vector<results::target> targets{{.at_least = 1, .of = systems.redis_name()},
                                             {.at_least = 1, .of = "etcd"}};
  std::vector<contender> all;
  for (const artillery_servers& chain : systems.chains) all.push_back(with_targets(chain.under(work), targets));
  systems.add_peers(all, work);
  return all;
}

}  // namespace

void transactions(trial_context& trial) {
  const lineup systems{trial, durability::memory};
  for (const std::size_t clients : {16U, 64U}) {
    const load with{.clients = clients, .turn = std::chrono::milliseconds{200}};
    std::vector<contender> all = all_under(systems, {operation::transaction});
    take_turns(trial.at, trial.plan, with, all);
    trial.add_rates({data_model, "Transactions of 4 writes", with.text()}, all);
  }
}

void watches(trial_context& trial) {
  constexpr workload writes{.keys = 1};
  constexpr workload watching{operation::watch};
  constexpr const char* resumable = "watchers receive committed changes with their values, and can resume";
  constexpr const char* lossy = "keyspace notifications have no values, and are lost while disconnected";
  const lineup systems{trial, durability::memory};
  const artillery_servers notifying{trial.at, trial.builds.front(), replicas, durability::memory};
  enable_notifications(notifying.redis_ports());
  if (systems.redis) enable_notifications(systems.redis->ports());
  for (const std::size_t burst : {1U, 16U}) {
    std::vector<contender> all;
    const auto add = [&](contender system, const client_maker& watchers, const char* guarantees) {
      system.row.guarantees = guarantees;
      system.clients = [writers = system.clients, watchers, burst](asio::io_context& io, client::completed done) {
        return std::make_unique<fan_out>(io, writers, watchers, burst, std::move(done));
      };
      all.push_back(std::move(system));
    };
    // Each target compares equal guarantees.
    for (const artillery_servers& chain : systems.chains)
      add(with_targets(chain.under(writes), {{.at_least = 1, .of = "etcd"}}), chain.under(watching).clients, resumable);
    add(with_targets(notifying.at_redis_port(writes), {{.at_least = 1, .of = systems.redis_name()}}),
        redis_clients(notifying.redis_ports(), watching), lossy);
    if (systems.redis) add(systems.redis->under(writes), redis_clients(systems.redis->ports(), watching), lossy);
    if (systems.etcd) add(systems.etcd->under(writes), etcd_clients(systems.etcd->ports(), watching), resumable);
    run_in_sequence(trial.at, trial.plan, {}, all);
    trial.add_rates(
        {data_model, "Changes delivered", "1,000 watchers, written " + std::to_string(burst) + " at a time", writes},
        all);
  }
}

void expiry(trial_context& trial) {
  // Objects must expire as fast as they are written during a measurement, and be gone before the next one.
  constexpr load with{.clients = 64, .warm_up = object_lifetime + std::chrono::milliseconds{600}};
  const lineup systems{trial, durability::memory};
  constexpr workload expiring{.kind = operation::expiring_write, .keys = 100'000'000, .position = workload{}.keys};
  std::vector<contender> all = all_under(systems, expiring);
  run_in_sequence(trial.at, trial.plan, with, all);
  trial.add_rates({data_model, "Writes of expiring objects", with.text(), expiring}, all);
}

}  // namespace peers::storage
