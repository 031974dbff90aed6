#include "chains/metrics.hpp"

#include <algorithm>
#include <string>

#include "base/metrics.hpp"

namespace artillery::chains {

void visit_chains(const status& known, const counters& counted, const node_id& self, const metric_sink& visit) {
  using detail::counter;
  using detail::gauge;
  const auto count = [](const auto& all, const auto& holds) {
    return static_cast<std::uint64_t>(std::ranges::count_if(all, holds));
  };
  const auto own = std::ranges::find(known.hosts, self, &host_status::id);
  const host_status here = own == known.hosts.end() ? host_status{} : *own;
  for (const metric& each :
       {gauge("chains.configured", known.chains.size(), "Shards of the cluster"),
        gauge("chains.problem", known.health.is_ready() ? 0 : 1, "1 if this node cannot serve all shards, else 0"),
        gauge("chains.unavailable", count(known.chains, [](const auto& one) { return one.copies == 0; }),
              "Shards that no replica serves"),
        gauge("chains.short_of_copies", count(known.chains, [&](const auto& one) { return one.copies < known.copies; }),
              "Shards with too few replicas at present nodes"),
        gauge("chains.moving", count(known.chains, &chain_status::is_moving),
              "Shards whose replicas are not yet at the wanted nodes"),
        gauge("chains.absent_nodes",
              count(known.hosts, [](const auto& one) { return !one.is_present && one.replicas != 0; }),
              "Absent nodes that should hold replicas"),
        gauge("chains.replicas", here.replicas, "Shards that list or want this node"),
        gauge("chains.heads", here.heads, "Shards whose head is at this node"),
        counter("chains.table_reads", counted.table_reads,
                "Reads of some rows of the placement table, mostly for leases"),
        counter("chains.table_copies", counted.table_copies, "Reads of the whole placement table"),
        counter("chains.table_writes", counted.table_writes, "Writes to the placement table"),
        counter("chains.table_errors", counted.table_errors, "Requests that the placement table has not answered")})
    visit(each);
}

void visit_of_chain(std::size_t chain, const metric& of_replica, const metric_sink& visit) {
  if (!of_replica.label.empty()) return;
  const std::string name = "chains.replica" + std::string{of_replica.name.substr(of_replica.name.find('.'))};
  const std::string index = std::to_string(chain);
  visit({name, of_replica.kind, of_replica.value, of_replica.help, "chain", index});
}

}  // namespace artillery::chains
