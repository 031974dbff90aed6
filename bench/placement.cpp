// Placement with 1,000 simulated nodes and 1,000 chains of three copies: 1 % of the nodes is added, drained or lost.
// The floor is the fewest possible moves, and the target at most 1.5 times that. Also counts the load on the table in
// the 55 s after that event; the target is at most 12,000 reads a second. The planner, and each node's authority and
// copy of the table, are the production code. The chains, membership and the table are ideal.
//
//   bench_placement [--check]   with --check, a missed target is a failure

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "chains/table/table_authority.hpp"
#include "chains/table/table_copy.hpp"
#include "floor_row.hpp"
#include "measure_and_print.hpp"
#include "results/targets.hpp"
#include "worlds/chains/ideal_fleet.hpp"
#include "worlds/chains/placement_rules.hpp"

namespace {

using namespace artillery;
using namespace std::chrono_literals;
using sim::ideal_fleet;

constexpr std::size_t nodes = 1000;
constexpr std::size_t changed_nodes = nodes / 100;
constexpr double reads_target = 12'000;
/// Longer than a node waits before it copies a table of this size.
constexpr int seconds_counted = 55;

struct requests {
  std::uint64_t reads = 0;   // of a few rows
  std::uint64_t copies = 0;  // of the whole table
};

/// What one node asks the table. Its replicas renew their leases in each tick.
class table_user {
public:
  table_user(const ideal_fleet& fleet, const node_id& id) : settings_{fleet.settings()} { settings_.id = id; }

  void tick(const ideal_fleet& fleet, const std::vector<chains::replica_question>& renewals, bool plans,
            requests& count) {
    chains::facts facts{fleet.now()};
    chains::output out;
    chains::step at{settings_, facts, out, next_request_};
    for (const chains::replica_question& each : renewals) authority_.ask(each, at);
    // A node reads the table before it deletes a replica.
    if (std::exchange(replicas_, renewals.size()) > renewals.size()) static_cast<void>(copy_.refresh(at));
    facts.now += 2ms;
    do {
      for (const chains::any_action& each : std::exchange(out.actions, {})) {
        if (const auto* read = std::get_if<chains::action::read_table>(&each)) answer(fleet, *read, at, count);
      }
      authority_.flush(1s, at);
      copy_.flush(plans ? chains::table_copy::interest::planner : chains::table_copy::interest::bystander, at);
    } while (!out.actions.empty());
  }

private:
  /// A copy gets only the rows that decide when the next one is read. 1,000 whole ones would take a gigabyte.
  void answer(const ideal_fleet& fleet, const chains::action::read_table& read, chains::step& at, requests& count) {
    ++(read.keys.empty() ? count.copies : count.reads);
    const chains::table_reply reply =
        read.keys.empty() ? fleet.table().read({std::string{chains::changed_key}, chains::notice_key(settings_.id)})
                          : fleet.table().read(read.keys);
    const chains::table_rows rows = chains::decode_rows(reply.rows, settings_.id);
    authority_.on_read(read.request, &rows, at);
    copy_.on_read(read.request, reply, &rows, at);
  }

  chains::settings settings_;
  chains::request_id next_request_ = 1;
  chains::table_authority authority_;
  chains::table_copy copy_;
  std::size_t replicas_ = 0;
};

class table_users {
public:
  requests run_second(ideal_fleet& fleet) {
    requests count;
    const std::set<node_id> present = fleet.present();
    for (duration passed{}; passed < 1s; passed += ideal_fleet::tick_length) {
      fleet.tick();
      if (std::exchange(seen_, fleet.table().newest()) != fleet.table().newest()) list_renewals(fleet);
      for (const node_id& id : present)
        users_.try_emplace(id, fleet, id).first->second.tick(fleet, renewals_[id], id == *present.rbegin(), count);
    }
    return count;
  }

private:
  void list_renewals(const ideal_fleet& fleet) {
    renewals_.clear();
    for (const auto& [chain, row] : fleet.rows().views) {
      for (const replication::member& each : row.view.replicas)
        renewals_[each.id.node].push_back({0, chain, each.id, replication::authority_renew{0, row.view.epoch}});
    }
  }

  std::map<node_id, table_user> users_;
  std::map<node_id, std::vector<chains::replica_question>> renewals_;
  replication::version seen_;
};

std::string zone_of(std::size_t node, std::size_t zones) {
  return zones == 0 ? "" : "z" + std::to_string(node % zones);
}

std::uint64_t bytes_of(const sim::ideal_table& table) {
  std::uint64_t size = 0;
  for (const chains::table_row& each : table.read({}).rows) size += each.key.size() + each.value.size();
  return size;
}

/// Returns the fewest moves after which all nodes are within one replica.
std::uint64_t change_nodes(ideal_fleet& fleet, const std::string& event, std::size_t zones) {
  const std::set<node_id> present = fleet.present();
  std::vector<node_id> in_any_order{present.begin(), present.end()};
  detail::random{1}.shuffle(in_any_order);
  auto next = in_any_order.begin();
  std::uint64_t fewest = 0;
  for (std::size_t i = 0; i < changed_nodes; ++i, ++next) {
    fewest += event == "added" ? 3 * nodes / (nodes + changed_nodes) : fleet.replicas_at(*next);
    if (event == "added") fleet.add(zone_of(nodes + i, zones));
    if (event == "drained") fleet.set_draining(*next, true);
    if (event == "lost") fleet.set_present(*next, false);
  }
  return fewest;
}

results::row count_row(const std::string& measure, std::uint64_t count, const char* unit = "",
                       const std::vector<results::target>& targets = {}) {
  return {.group = "Placement",
          .measure = measure,
          .value = static_cast<double>(count),
          .unit = unit,
          .better = results::lower,
          .targets = targets};
}

std::string zones_label(std::size_t zones) {
  return zones == 0 ? ", no zones" : ", " + std::to_string(zones) + " zones";
}

/// `occasion` completes the names of the measures.
void count_load(results::run& run, ideal_fleet& fleet, table_users users, const std::string& occasion) {
  const std::uint64_t writes_before = fleet.table().newest().seq;
  requests peak;
  std::uint64_t copies = 0;
  for (int second = 0; second < seconds_counted; ++second) {
    const requests count = users.run_second(fleet);
    peak = {std::max(peak.reads, count.reads), std::max(peak.copies, count.copies)};
    copies += count.copies;
  }
  run.add(count_row("Table writes" + occasion, fleet.table().newest().seq - writes_before));
  run.add(count_row("Peak table reads per second" + occasion, peak.reads + peak.copies, "ops/s",
                    {{.at_most = reads_target}}));
  run.add(count_row("Reads of the whole table" + occasion, copies));
  run.add(count_row("Peak traffic of whole-table reads" + occasion, peak.copies * bytes_of(fleet.table()) / 1'000'000,
                    "MB/s"));
}

/// Throws if the placement is wrong afterwards. `users`: null if the load is not counted.
void run_event(results::run& run, ideal_fleet fleet, const table_users* users, const std::string& event,
               std::size_t zones) {
  const std::string occasion = " after " + std::to_string(changed_nodes) + " nodes are " + event + zones_label(zones);
  const std::uint64_t moves_before = fleet.moves();
  const std::uint64_t handovers_before = fleet.handovers();
  const std::uint64_t fewest = change_nodes(fleet, event, zones);
  if (users != nullptr) count_load(run, fleet, *users, occasion);
  if (!fleet.settle()) throw std::runtime_error{"the placement does not settle" + occasion};
  if (const std::string broken = sim::broken_rule_of_placement(fleet.rows(), fleet.present()); !broken.empty())
    throw std::runtime_error{"wrong placement" + occasion + ": " + broken};
  const char* const floor = "fewest possible";
  const results::row moves =
      count_row("Replicas moved" + occasion, fleet.moves() - moves_before, "", {{.at_most = 1.5, .of = floor}});
  run.add(moves);
  run.add(bench::floor_row(moves, floor, static_cast<double>(fewest)));
  run.add(count_row("Heads handed over" + occasion, fleet.handovers() - handovers_before));
}

void run_fleet(results::run& run, std::size_t zones) {
  const std::string label = zones_label(zones);
  ideal_fleet fleet{nodes, 3};
  for (std::size_t i = 0; i < nodes; ++i) fleet.add(zone_of(i, zones));
  const bool has_settled = fleet.settle();
  const auto began = std::chrono::steady_clock::now();
  if (!has_settled || !fleet.plan().empty()) throw std::runtime_error{"the first placement does not settle" + label};
  const std::chrono::duration<double, std::milli> planning = std::chrono::steady_clock::now() - began;
  run.add({"Placement", "Time to plan 1,000 chains on 1,000 nodes" + label, "artillery", planning.count(), "ms",
           results::lower});
  run.add(count_row("Size of the placement table" + label, bytes_of(fleet.table()) / 1000, "kB"));
  table_users users;
  if (zones != 0) {
    users.run_second(fleet);  // all nodes start
    const requests idle = users.run_second(fleet);
    run.add(count_row("Table reads per second when idle" + label, idle.reads + idle.copies, "ops/s"));
  }
  for (const char* event : {"added", "drained", "lost"})
    run_event(run, fleet, zones == 0 ? nullptr : &users, event, zones);
}

}  // namespace

int main(int argc, char** argv) {
  const bool checks_targets = argc == 2 && std::string_view{argv[1]} == "--check";
  if (argc > 1 && !checks_targets) {
    std::fputs("usage: bench_placement [--check]\n", stderr);
    return 2;
  }
  auto run = results::start_run("placement", {{"nodes", std::to_string(nodes)}, {"chains", std::to_string(nodes)}});
  const int code = bench::measure_and_print(run, [&] {
    run_fleet(run, 0);
    run_fleet(run, 3);
  });
  if (code != 0 || !checks_targets) return code;
  const std::vector<std::string> missed = results::missed_targets(run);
  for (const std::string& each : missed) std::fprintf(stderr, "bench_placement: %s\n", each.c_str());
  return missed.empty() ? 0 : 1;
}
