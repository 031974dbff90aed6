#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>

#include "checks.hpp"
#include "recorded_traffic.hpp"
#include "replica_process.hpp"

namespace endurance::model {
namespace {

/// Three processes. Each restarts with its directory, but without its objects and at other ports.
class restarting_chain {
public:
  restarting_chain(asio::io_context& io, std::string directory) : io_{io}, directory_{std::move(directory)} {
    for (std::size_t i = 0; i < size; ++i) start(i);
    wait_until_whole();
  }

  [[nodiscard]] std::vector<std::string> addresses(std::string replica_report::* which) {
    std::vector<std::string> found;
    for (auto& each : processes_) {
      if (each) found.push_back(each->report().*which);
    }
    return found;
  }

  /// Kills the replica at this place, from 1 for the head. If `restarts_at_once`, the others may still take it for
  /// alive when it returns.
  void fail_over(std::size_t place, bool restarts_at_once) {
    std::size_t victim = 0;
    while (victim + 1 < size && processes_[victim]->report().place != place) ++victim;
    processes_[victim].reset();
    if (!restarts_at_once) run_until(io_, "a chain without the killed replica", [this] { return agree_on(size - 1); });
    start(victim);
    wait_until_whole();
  }

private:
  static constexpr std::size_t size = 3;

  void start(std::size_t number) {
    const std::vector<std::string> seeds = addresses(&replica_report::membership);
    auto& started = processes_[number].emplace(directory_ + "/replica" + std::to_string(number), size, seeds);
    run_until(io_, "the start of a replica", [&] { return !started.report().membership.empty(); });
  }

  [[nodiscard]] bool agree_on(std::size_t replicas) {
    std::optional<std::uint64_t> epoch;
    return std::ranges::all_of(processes_, [&](std::optional<replica_process>& each) {
      if (!each) return true;
      const replica_report& said = each->report();
      if (!epoch) epoch = said.epoch;
      return said.replicas == replicas && said.place != 0 && said.epoch == epoch;
    });
  }

  void wait_until_whole() {
    run_until(io_, "a chain of three", [this] { return agree_on(size); });
  }

  asio::io_context& io_;
  std::string directory_;
  std::array<std::optional<replica_process>, size> processes_;
};

}  // namespace

bool check_failovers(const std::string& directory, std::size_t failovers) {
  asio::io_context io{1};
  restarting_chain chain{io, directory};
  recorded_traffic traffic{io, client_of(chain.addresses(&replica_report::replication))};
  const auto let_clients_work = [&] {
    run_until(io, "answers to the clients",
              [&, enough = traffic.answered() + 500] { return traffic.answered() > enough; });
  };
  // A replica returns as the tail. So the first three failovers replace all processes.
  constexpr std::array<std::size_t, 5> places{1, 1, 1, 2, 3};
  for (std::size_t i = 0; i < failovers; ++i) {
    let_clients_work();
    chain.fail_over(places[i % places.size()], i % 2 == 1);
    if ((i + 1) % 10 == 0) std::printf("%zu failovers, %zu answers\n", i + 1, traffic.answered());
  }
  let_clients_work();
  const artillery::sim::objects_verdict verdict = artillery::sim::judge_objects(traffic.finish());
  const auto text = [](std::uint64_t number) { return std::to_string(number); };
  std::puts((text(failovers) + " failovers; judged: " + text(verdict.writes) + " writes, " + text(verdict.reads) +
             " reads and scans, " + text(verdict.unknown_applied) + " applied writes of unknown outcome, " +
             text(verdict.expired) + " expired objects, " + text(verdict.changes_watched) + " changes at watches")
                .c_str());
  if (verdict.violation) std::printf("FAILED: %s\n", verdict.violation->c_str());
  return !verdict.violation && verdict.reads != 0 && verdict.expired != 0;
}

}  // namespace endurance::model
