#include "node/procedures/stop_check.hpp"
#include "node/survey/report_checks.hpp"

#include <algorithm>
#include <utility>

namespace artillery::detail {

namespace {

/// Returns why not every single node can be stopped, by the reports of the chain's nodes. Empty if any one can.
std::string explain_unsafe_stop(peer_reports reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const auto is_blocked = [&](const auto& each) {
    return reports.contains(each.id.node) && reports.at(each.id.node).is_blocked;
  };
  // If all disks are full, stopping one node makes nothing worse.
  if (std::ranges::all_of(chain.replicas, is_blocked)) {
    for (auto& each : reports) each.second.is_blocked = false;
  }
  if (std::string text = explain_incomplete(reports, step); !text.empty()) return text;
  std::vector<node_id> silent;
  for (const node_id& who : nodes_in_view(chain)) {
    const auto found = reports.find(who);
    if (found == reports.end()) {
      if (!lists_node(chain.learners, who) || lists_node(chain.voters, who)) silent.push_back(who);
      continue;
    }
    if (found->second.epoch > chain.epoch) return "the chain is changing";
    const bool should_have_copy = chain.replicas.size() < step.size() && std::ranges::count(chain.kept_out, who) == 0;
    if (should_have_copy && !lists_node(chain.replicas, who))
      return step.lives.name_of(who) + " needs a complete copy of the data first";
  }
  const auto is_silent = [&](const replication::member& one) { return !reports.contains(one.id.node); };
  const auto voting = chain.voters.size() - static_cast<std::size_t>(std::ranges::count_if(chain.voters, is_silent));
  const bool lacks_voter = !chain.voters.empty() && voting <= chain.voters.size() / 2 + 1;
  if (silent.empty() || (!lacks_voter && std::ranges::none_of(chain.replicas, is_silent))) return {};
  return step.lives.names_of(silent) + (silent.size() == 1 ? " does not answer" : " do not answer");
}

}  // namespace

void stop_check::update(node_step& step, const std::string& stop_remark, bool awaits_links) {
  for (check& each : std::exchange(checks_, {})) {
    if (!advance(each, step, stop_remark, awaits_links)) checks_.push_back(std::move(each));
  }
}

bool stop_check::advance(check& one, node_step& step, const std::string& stop_remark, bool awaits_links) {
  call_result result{.call = one.call, .text = stop_remark};
  one.until = one.until.value_or(step.now + one.timeout);
  // A cluster that needs no chain has nobody to ask.
  if (stop_remark.empty() && step.newest_view().epoch != 0) {
    const std::vector<node_id> nodes = nodes_in_view(step.newest_view());
    if (auto ended = one.survey.poll(nodes, step)) one.latest = std::move(ended);
    if ((awaits_links || !one.latest || !one.latest->silent.empty()) && !step.has_reached(*one.until)) return false;
    result.text = explain_unsafe_stop((one.latest ? *one.latest : one.survey.so_far(nodes, step)).answered, step);
    if (result.text.empty() && awaits_links) result.text = "the voters have not confirmed that they reach each other";
  }
  step.out.results.push_back(std::move(result));
  return true;
}

}  // namespace artillery::detail
