#include "chains/fuller_copy.hpp"

#include <algorithm>
#include <string>

#include "chains/rebuild/inventory.hpp"
#include "chains/reports.hpp"

namespace artillery::chains {

namespace {

/// A node that cannot report its copy may have the best one.
std::optional<held_copy> fuller_than(const replica_report& own, std::size_t chain, const node_id& self,
                                     const survey_answers& answers, const std::vector<host_status>& hosts) {
  detail::peer_reports reports = surveyed_reports(chain, answers);
  std::erase_if(reports,
                [&](const auto& each) { return std::ranges::count(hosts, each.first, &host_status::id) == 0; });
  reports[self] = {.last = own.last.value_or(replication::version{})};
  std::optional<held_copy> unranked;
  for (const host_status& each : hosts) {
    if (each.id == self || (!each.is_present && !each.has_answered)) continue;
    const replica_report other = report_from(each.id, chain, answers);
    if (!each.has_answered || other.is_reading || other.has_failed || (!other.last && other.usage.objects != 0))
      unranked = unranked.value_or(held_copy{each.id});
  }
  const node_id best = detail::best_copy(self, reports);
  return best == self ? unranked : held_copy{best, reports.at(best).last.seq};
}

}  // namespace

void find_fuller_copies(const node_id& self, const survey_answers& answers, status& into) {
  for (std::size_t chain = 0; chain < into.chains.size(); ++chain) {
    chain_status& known = into.chains[chain];
    const replica_report own = report_from(self, chain, answers);
    known.last_here = own.last ? own.last->seq : 0;
    if (known.copies == 0) known.fuller_copy = fuller_than(own, chain, self, answers, into.hosts);
  }
}

std::optional<held_copy> copy_beyond(const replication::version& last, std::size_t chain, const node_id& self,
                                     const survey_answers& answers, const std::vector<host_status>& hosts) {
  const replica_report own = report_from(self, chain, answers);
  if (!own.last || !is_fuller(*own.last, last)) return fuller_than({.last = last}, chain, self, answers, hosts);
  return fuller_than(own, chain, self, answers, hosts).value_or(held_copy{self, own.last->seq});
}

std::optional<node_id> returning_replica(std::size_t chain, const replication::view& view,
                                         const survey_answers& answers) {
  const auto found = std::ranges::find_if(answers, [&](const auto& of) {
    return has_replica_at(view, of.first) && report_from(of.first, chain, answers).is_returning;
  });
  return found == answers.end() ? std::nullopt : std::optional{found->first};
}

restart_plan plan_restarts(const status& surveyed, const survey_answers& answers, const std::set<std::size_t>& hosted) {
  const auto name_of = [&](const node_id& id) {
    const auto found = std::ranges::find(surveyed.hosts, id, &host_status::id);
    return found == surveyed.hosts.end() || found->name.empty() ? to_short_string(id) : found->name;
  };
  restart_plan plan;
  std::string elsewhere;
  std::string automatic;
  for (std::size_t i = 0; i < surveyed.chains.size(); ++i) {
    const chain_status& each = surveyed.chains[i];
    if (each.copies != 0) continue;
    const std::string chain = "shard " + std::to_string(i);
    if (const auto returning = returning_replica(i, each.view, answers)) {
      automatic += ' ' + name_of(*returning) + " restarts " + chain + " from its disk: wait for that.";
    } else if (each.fuller_copy) {
      plan.report.fuller_copy = each.fuller_copy->node;
      elsewhere += " For " + chain + ", " + name_of(each.fuller_copy->node) +
                   " may have a more complete copy: run the recovery there, or stop it first.";
    } else if (!hosted.contains(i)) {
      elsewhere += " This node has no replica of " + chain + ": its status names the nodes to ask or to drain.";
    } else {
      plan.chains.push_back(i);
      plan.report.copies +=
          (plan.report.copies.empty() ? "This node holds " : " This node holds ") +
          (each.last_here == 0 ? "no data of " + chain : chain + " up to record " + std::to_string(each.last_here)) +
          '.';
    }
  }
  if (plan.chains.empty() && elsewhere.empty())
    return {errc::has_quorum,
            {recovery_kind::none, "neither the placement table nor a shard is lost; nothing was changed." + automatic +
                                      " For other problems, see the status of this node"}};
  plan.report.kind = recovery_kind::restart;
  plan.is_partial = !elsewhere.empty();
  if (plan.chains.empty()) plan.error = plan.report.fuller_copy.is_none() ? errc::not_serving : errc::stale_epoch;
  plan.report.explanation =
      (plan.chains.empty()
           ? "no shard can be recovered at this node; nothing was changed."
           : "No replica of these shards is left, so they continue with this node's copies. Acknowledged writes that "
             "only absent nodes have are lost to them, so start all nodes that you can first.") +
      elsewhere + automatic;
  return plan;
}

recovery_report describe_rebuild(std::error_code error, const rebuild_report& rebuilt) {
  if (error) return {recovery_kind::rebuild, rebuilt.problem.empty() ? error.message() : rebuilt.problem};
  recovery_report report{
      recovery_kind::rebuild,
      "The placement table is lost, and is rebuilt: each shard continues from the most complete copy at a running "
      "node. Acknowledged writes that only absent nodes have are lost to the shards, so start all nodes that you can "
      "first. Such nodes join when they return, and set these writes aside."};
  for (const std::string& each : rebuilt.warnings) report.explanation += " Warning: " + each + '.';
  for (std::size_t i = 0; i < rebuilt.chains.size(); ++i) {
    const rebuilt_chain& each = rebuilt.chains[i];
    report.copies += (i == 0 ? "Shard " : " Shard ") + std::to_string(i) +
                     (each.last.seq == 0 ? " begins empty."
                                         : " continues at " + each.holder_name + ", up to record " +
                                               std::to_string(each.last.seq) + '.');
  }
  return report;
}

}  // namespace artillery::chains
