#include "node/survey/report_checks.hpp"

#include <algorithm>

#include "node/diagnosis/log_copies.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

std::string explain_unconfirmed(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  for (const replication::member& each : chain.replicas) {
    const auto found = reports.find(each.id.node);
    if (found == reports.end()) return "waiting for an answer of the replica " + step.lives.name_of(each.id.node);
    const peer_report& report = found->second;
    if (report.is_older() || mutant(node_mutation::shrinks_unconfirmed)) continue;
    if (!report.has_size || report.epoch != chain.epoch || report.known.size.serial != step.known_size.serial)
      return "waiting until " + step.lives.name_of(each.id.node) + " confirms the chain's view and size";
  }
  return {};
}

std::string explain_incomplete(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const bool needs_log =
      std::ranges::any_of(reports, [](const auto& each) { return each.second.log >= log_copy::incomplete; });
  for (const replication::member& each : chain.replicas) {
    const auto found = reports.find(each.id.node);
    if (found == reports.end() || is_complete(found->second, chain, needs_log)) continue;
    const peer_report& report = found->second;
    const std::string name = step.lives.name_of(each.id.node);
    if (report.epoch == 0) return name + " needs a complete copy of the data first";
    if (report.epoch != chain.epoch) return "the chain is changing";
    if (report.is_blocked) return "the replica at " + name + " cannot write to its disk, or its store is damaged";
    const bool runs_log = report.log == log_copy::incomplete || report.log == log_copy::none;
    return explain_incomplete_machine(
        name, runs_log ? replication::machine_state::catching_up : replication::machine_state::absent);
  }
  return {};
}

}  // namespace artillery::detail
