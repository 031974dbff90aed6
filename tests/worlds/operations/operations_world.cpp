#include "worlds/operations/operations_world.hpp"

#include <algorithm>
#include <chrono>

#include "worlds/operations/peer_traffic.hpp"
#include "worlds/operations/progress_checks.hpp"
#include "worlds/operations/rare_calls.hpp"

namespace artillery::sim::operations {

using namespace std::chrono_literals;

namespace {

/// One run: the cluster starts, takes its data, goes through the steps, and must recover. Then one host may stay
/// faulty.
class generated_run {
public:
  generated_run(std::uint64_t seed, const run_options& options) : plan_{plan_of(seed, options)}, site_{seed, plan_} {
    site_.world.watch(options.watch);
    site_.repeat(100ms, [this] {
      site_.supervise();
      faults_.update();
      operator_.update();
      return true;
    });
    site_.repeat(1s, [this] {
      for (host_record& each : site_.hosts) each.disk.announce();
      for (host_record& each : site_.hosts) site_.check_copy(each);
      site_.check_votes();
      return true;
    });
  }

  run_result run() {
    if (start_cluster() && take_steps() && progress_.await_whole() && judge_traffic() && add_final_load() &&
        keep_one_host_faulty())
      progress_.read_back();
    run_result result{
        .trace_hash = site_.world.trace_hash(), .violations = {}, .counters = counters(), .choices = plan_.choices};
    site_.verdicts.add_to(result);
    result.limits = site_.knobs.reached();
    for (host_record& each : site_.hosts) site_.cluster.kill(each.at, false);
    return result;
  }

private:
  // Each phase returns false if the run is over.

  /// "Start exactly `expect` nodes first, and add spares later."
  bool start_cluster() {
    if (!progress_.await_whole() || !store_data()) return false;
    operator_.provide_hosts(plan_.size + plan_.spares);
    if (!progress_.await_whole()) return false;
    size_disks();
    faults_.prepare();
    traffic_.on_cluster_formed();
    return true;
  }

  bool store_data() {
    constexpr std::uint64_t value_size_max = 16'384;
    for (std::uint64_t stored = 0; stored < plan_.data_bytes; stored += value_size_max) {
      const auto size = static_cast<std::size_t>(std::min(plan_.data_bytes - stored, value_size_max));
      for (key_clients& each : clients_.keys) each.write_new_key(site_.hosts.front(), size);
      if (!site_.advance(2ms)) return false;
    }
    return true;
  }

  /// Each disk is four times as large as the data of the fullest node. Other programs fill it to its share.
  void size_disks() {
    std::uint64_t most = 32 * host_disk::unit;
    for (const host_record& each : site_.hosts) most = std::max(most, each.disk.used());
    for (host_record& each : site_.hosts) {
      const std::uint64_t percent = plan_.percent_full[each.at.index];
      each.disk.set_size(percent == 0 ? std::nullopt : std::optional{most + 4 * most * (100 - percent) / 100});
    }
  }

  void begin(const step& what) {
    if (is_operation(what.kind)) operator_.begin(what);
    if (is_fault(what.kind)) faults_.begin(what);
    if (what.kind == step_kind::flood) clients_.flood(what);
    if (what.kind == step_kind::bulk) traffic_.send_bulk(what);
    if (what.kind == step_kind::rare_calls) make_rare_calls(site_, what);
  }

  bool take_steps() {
    const time_point began_at = site_.now();
    for (const step& each : plan_.steps) {
      if (!site_.advance(began_at + each.at - site_.now())) return false;
      begin(each);
    }
    // Full disks count as a fault, which ends when the last copies have met them.
    const time_point until = site_.now() + (plan_.percent_full.front() == 0 ? 0s : 10s + plan_.copy_takes());
    while (faults_.is_any_active() || clients_.is_flooding() || operator_.plans_restarts() || site_.now() < until) {
      if (!site_.advance(1s)) return false;
    }
    for (host_record& each : site_.hosts) each.disk.set_size(std::nullopt);
    return true;
  }

  /// Only the traffic of members that have been connected for a while is judged.
  bool judge_traffic() {
    if (!traffic_.has_promises()) return true;
    traffic_.stop_events();
    if (!site_.advance(peer_traffic::connected_after + 15s)) return false;
    traffic_.check_events();
    return true;
  }

  bool add_final_load() {
    if (!plan_.final_load) return true;
    begin(*plan_.final_load);
    return site_.advance(30s) && progress_.await_whole();
  }

  /// "Two voters tolerate no failure", so it takes three, and a host to replace the faulty one.
  bool keep_one_host_faulty() {
    if (!plan_.lasting_fault || operator_.size() < 3 || !operator_.provide_hosts(operator_.size() + 1)) return true;
    return progress_.await_whole() && progress_.await_whole_beside(*plan_.lasting_fault);
  }

  [[nodiscard]] std::vector<std::pair<std::string, std::uint64_t>> counters() const {
    std::uint64_t answered = clients_.log ? clients_.log->answered() : 0;
    for (const key_clients& each : clients_.keys) answered += each.answered();
    std::vector<std::pair<std::string, std::uint64_t>> all{
        {"events", site_.world.counters().events},
        {"operations", answered},
        {"cluster_seconds", static_cast<std::uint64_t>((site_.now().time_since_epoch() - 1h) / 1s)}};
    for (const std::string_view each : step_kind_names)
      all.emplace_back(each, site_.cluster.count_of(std::string{each}));
    for (const char* each : {"leaves", "drained", "evictions", "floods_judged", "recoveries"})
      all.emplace_back(each, site_.cluster.count_of(each));
    return all;
  }

  const plan plan_;
  site site_;
  clients clients_{site_};
  peer_traffic traffic_{site_};
  faults faults_{site_};
  cluster_operator operator_{site_, clients_};
  progress_checks progress_{site_, clients_, faults_, operator_};
};

}  // namespace

run_result run_seed(std::uint64_t seed, const run_options& options) {
  return generated_run{seed, options}.run();
}

}  // namespace artillery::sim::operations
