// What artillery gains from more CPU time: busy polling, a second thread, and more replicas.

#include <algorithm>
#include <array>
#include <asio/steady_timer.hpp>
#include <cstdio>
#include <utility>

#include "cpu_quota.hpp"
#include "processor_time.hpp"
#include "trials.hpp"

namespace peers::storage {
namespace {

/// With few objects, a write in flight soon affects the reads.
constexpr workload hot_writes{.keys = 100};
constexpr workload hot_reads{.kind = operation::read, .keys = hot_writes.keys};
constexpr const char* read_scaling = "Read scaling";
constexpr const char* one_replica = "one replica";

/// A chain whose agents each get a small share of a CPU, as if each had a slow host of its own.
class limited_chain {
public:
  limited_chain(const trial_context& trial, const build& program, std::size_t length)
      : agents_{trial.at, program, length, durability::memory} {
    fill(trial.at, agents_.under(hot_writes).clients, hot_writes.keys);
    // An agent that has used its share stops until the period ends. With a long period, a short run would have few
    // periods, and messages between the agents would wait long.
    constexpr std::chrono::milliseconds period{20};
    for (const pid_t each : agents_.processes())
      quotas_.emplace_back("artillery-" + std::to_string(each), trial.cpu_percent, 0, "", period).add(each);
  }

  [[nodiscard]] const artillery_servers& agents() const noexcept { return agents_; }
  [[nodiscard]] contender reads_at_all() const { return saturating(agents_.redis_ports()); }
  [[nodiscard]] contender reads_at_tail() const {
    contender made = saturating({agents_.redis_ports().back()});
    made.row.system = "artillery, tail only";
    return made;
  }

  /// The load for each agent that is read. It keeps the agent at its limit.
  static constexpr load saturation{.clients = 8, .depth = 64, .warm_up = std::chrono::milliseconds{150}};

private:
  [[nodiscard]] contender saturating(const port_list& ports) const {
    contender made = agents_.at_redis_port(hot_reads, ports);
    made.load_factor = ports.size();
    return made;
  }

  std::deque<cpu_quota> quotas_;  // must outlive the agents
  artillery_servers agents_;
};

/// Reads at all of these single agents at once. Their rate must be divided by their number.
///
/// A quota fixes the CPU time, but not what a read costs. On a nearly idle host, that cost is higher and varies more.
/// So the baseline needs as many busy agents and connections as the chain that it is compared with.
contender reads_at_each(const std::deque<limited_chain>& singles) {
  port_list ports;
  std::vector<pid_t> processes;
  for (const limited_chain& each : singles) {
    ports.append_range(each.agents().redis_ports());
    processes.append_range(each.agents().processes());
  }
  contender made = singles.front().agents().at_redis_port(hot_reads, ports);
  made.load_factor = ports.size();
  made.processes = std::move(processes);
  return as_baseline(std::move(made), one_replica);
}

std::string limited(const trial_context& trial, std::size_t length) {
  return std::to_string(length) + " replicas with " + std::to_string(trial.cpu_percent) + " % of a CPU each";
}

bool can_limit_cpu() {
  const std::string missing = cpu_quota::missing();
  if (!missing.empty()) std::fprintf(stderr, "skipped a trial with limited CPU: it needs %s\n", missing.c_str());
  return missing.empty();
}

/// Writes at a fixed rate, without waiting for earlier writes.
class paced_writer final : public client {
public:
  paced_writer(asio::io_context& io, const client_maker& make, double per_second, const completed& done)
      : per_second_{per_second}, timer_{io} {
    for (auto& each : connections_) {
      each = make(io, [this, done](artillery::time_point began, std::size_t count) {
        acknowledged_ += count;
        done(began, count);
      });
    }
  }

  void send(std::size_t /*count*/) override {
    constexpr std::size_t in_flight_max = 512;
    const auto due = static_cast<std::size_t>(seconds(artillery::clock::now() - began_) * per_second_);
    while (sent_ < std::min(due, acknowledged_ + in_flight_max)) connections_[sent_++ % connections_.size()]->send(1);
    timer_.expires_after(std::chrono::milliseconds{5});
    timer_.async_wait([this](std::error_code error) {
      if (!error) send(1);
    });
  }

private:
  double per_second_;
  artillery::time_point began_ = artillery::clock::now();
  std::size_t sent_ = 0;
  std::size_t acknowledged_ = 0;
  asio::steady_timer timer_;
  /// A write waits for earlier writes of its connection to the same object, so one connection is too slow.
  std::array<std::unique_ptr<client>, 8> connections_;
};

}  // namespace

void busy_polling(trial_context& trial) {
  const artillery_servers polling{trial.at, trial.builds.front(), replicas, durability::memory, {"--busy-poll"}};
  fill(trial.at, polling.under({}).clients, workload{}.keys);
  const lineup systems{trial, durability::memory, lineup::peer_set::redis};
  for (const operation kind : {operation::read, operation::write}) {
    for (const load& with : {load{1}, load{16}, load{64}}) {
      std::vector all{polling.at_redis_port({kind}),
                      as_baseline(systems.chains.front().at_redis_port({kind}), "without polling")};
      systems.add_peers(all, {kind});
      take_turns(trial.at, trial.plan, with, all);
      trial.add_rates({"Busy polling", kind == operation::read ? "Strong reads" : "In-memory writes",
                       with.text() + ", --busy-poll"},
                      all);
    }
  }
}

void two_threads(trial_context& trial) {
  const artillery_servers one{trial.at, trial.builds.front(), 1, durability::memory, {"--threads=1"}};
  const artillery_servers two{trial.at, trial.builds.front(), 1, durability::memory, {"--threads=2"}};
  for (const artillery_servers* each : {&one, &two}) fill(trial.at, each->under({}).clients, workload{}.keys);
  for (const load& with : {load{16}, load{4, 64}}) {
    for (const bool at_redis_port : {false, true}) {
      const auto readers = [=](const artillery_servers& agent) {
        return at_redis_port ? agent.at_redis_port({operation::read}) : agent.under({operation::read});
      };
      std::vector all{readers(two), as_baseline(readers(one), "one thread")};
      take_turns(trial.at, trial.plan, with, all);
      const std::string condition = "2 threads, " + with.text() + (at_redis_port ? ", Redis port" : "");
      trial.add_rates({"Threads", "Strong reads", condition}, all,
                      results::target{.at_most = 1.18, .of = "one thread"});
      trial.add(
          {.group = "Threads", .measure = "Share of the busier of " + condition, .unit = "%", .better = results::lower},
          with_targets(all.front(), {{.at_most = 60}}), &measurement::busiest_thread);
    }
  }
}

void read_capacity(trial_context& trial) {
  if (!can_limit_cpu()) return;
  std::deque<limited_chain> singles;
  for (const unsigned length : {3U, 5U, 7U}) {
    while (singles.size() < length) singles.emplace_back(trial, trial.builds.front(), 1);
    // A chain cannot beat as many independent agents. If it seems to, the measurement is wrong.
    const results::target linear{.at_least = 0.85 * length, .at_most = 1.1 * length, .of = one_replica};
    std::deque<limited_chain> chains;
    std::vector<contender> all;
    for (const build& each : trial.builds) {
      const limited_chain& chain = chains.emplace_back(trial, each, length);
      all.push_back(with_targets(chain.reads_at_all(), {linear}));
    }
    // Only one agent is busy here, so its reads cost more than the baseline's.
    if (trial.with_floors)
      all.push_back(with_targets(chains.front().reads_at_tail(), {{.at_most = 1.15, .of = one_replica}}));
    all.push_back(reads_at_each(singles));
    run_in_sequence(trial.at, trial.plan, limited_chain::saturation, all);
    for (measurement& round : all.back().rounds) round.per_second /= length;
    trial.add_rates({read_scaling, "Strong reads", limited(trial, length), hot_reads}, all);
  }
}

/// The library's client chooses the replicas here. Its reads scale only if it uses all of them under load.
void read_routing(trial_context& trial) {
  if (!can_limit_cpu()) return;
  const limited_chain single{trial, trial.builds.front(), 1};
  const limited_chain three{trial, trial.builds.front(), replicas};
  for (const load& with : {load{1, 512}, load{64}}) {
    std::vector all{three.agents().under(hot_reads), as_baseline(single.agents().under(hot_reads), one_replica)};
    run_in_sequence(trial.at, trial.plan, with, all);
    trial.add_rates({read_scaling, "Strong reads", limited(trial, replicas) + ", " + with.text(), hot_reads}, all);
  }
}

void reads_during_writes(trial_context& trial) {
  if (!can_limit_cpu()) return;
  const limited_chain chain{trial, trial.builds.front(), replicas};
  const client_maker writers = chain.agents().at_redis_port(hot_writes).clients;
  for (const unsigned rate : {0U, 250U, 500U, 1000U, 2000U, 4000U}) {
    std::vector all{chain.reads_at_all(), chain.reads_at_tail()};
    for (contender& each : all) {
      each.background = [&](asio::io_context& io, const client::completed& done) {
        return std::make_unique<paced_writer>(io, writers, rate, done);
      };
    }
    run_in_sequence(trial.at, trial.plan, limited_chain::saturation, all);
    const std::string group = "Reads during writes, " + limited(trial, replicas);
    const std::string offered = std::to_string(rate) + " writes per second offered";
    trial.add_rates({group, "Strong reads", offered, hot_reads}, all);
    const results::row achieved{.group = group, .measure = "Writes per second, " + offered, .unit = "ops/s"};
    for (const contender& each : all) trial.add(achieved, each, &measurement::background_per_second);
  }
}

}  // namespace peers::storage
