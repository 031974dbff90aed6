#include "chains/fuller_copy.hpp"

#include <algorithm>

#include "chains/rebuild/inventory.hpp"

namespace artillery::chains {

namespace {

/// Returns an empty report if the node has no replica of the chain.
replica_report report_from(const node_id& node, std::size_t chain, const survey_answers& answers) {
  const auto all = answers.find(node);
  if (all == answers.end()) return {};
  const auto found = std::ranges::find(all->second, chain, &replica_report::chain);
  return found == all->second.end() ? replica_report{} : *found;
}

std::optional<held_copy> fuller_than(const replica_report& own, std::size_t chain, const node_id& self,
                                     const survey_answers& answers, const std::vector<host_status>& hosts) {
  replication::version newest = own.last.value_or(replication::version{});
  std::optional<held_copy> fuller;
  for (const host_status& each : hosts) {
    if (each.id == self || (!each.is_present && !each.has_answered)) continue;
    const replica_report other = report_from(each.id, chain, answers);
    if (other.last && is_fuller(*other.last, newest)) {
      newest = *other.last;
      fuller = held_copy{each.id, newest.seq};
    }
    const bool has_unranked_data = !other.last && other.usage.objects != 0;
    if (!fuller && (!each.has_answered || other.is_reading || other.has_failed || has_unranked_data))
      fuller = held_copy{each.id};
  }
  return fuller;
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

}  // namespace artillery::chains
