#include "chains/local_health.hpp"

#include <algorithm>
#include <iterator>
#include <string>

#include "chains/mutant.hpp"
#include "chains/table/table_copy.hpp"
#include "node/diagnosis/write_remark.hpp"

namespace artillery::chains {

namespace {

bool takes_part(const hosted_facts& own) noexcept {
  return own.failure.empty() && own.status.role != replication::role::none &&
         own.status.role != replication::role::learner;
}

}  // namespace

void local_health::update(const table_rows& table, const host_list& hosts, const step& at) {
  const node_id& self = at.settings.id;
  const detail::peer_lookup peers{[&hosts](const node_id& who) { return hosts.name_of(who); },
                                  [&hosts](const node_id& who) { return hosts.is_present(who); }};
  if (mutant(chains_mutation::health_keeps_outage) && std::ranges::any_of(findings_, &finding::stops_writes)) return;
  former_onsets_ = std::exchange(onsets_, {});
  findings_.clear();
  dead_.clear();
  for (const auto& [chain, own] : at.facts.replicas) {
    const detail::examined_replica examined{
        own.status, self,        at.now(), table.cluster.copies, at.settings.store_bytes_max,
        chain,      own.failure, nullptr,  own.had_damaged_log};
    std::ranges::move(detail::examine_replica(examined, peers), std::back_inserter(findings_));
    // A replica that has ended, or reads its disk, does not follow the view. The table's copy follows it later.
    const bool follows = own.failure.empty() && own.status.view.epoch != 0;
    const duration delay = follows ? duration{} : copy_delay_of_bystander(at.settings.count);
    const replication::view& known = table.view_of(chain);
    const replication::view& newest = own.status.view.epoch > known.epoch ? own.status.view : known;
    if (!takes_part(own) && has_replica_at(newest, self) &&
        age_of(chain, finding_code::chain_unavailable, at.now()) >= outage_after + delay)
      dead_.insert(chain);
    if (own.status.stopped && !clients_.contains(chain)) examine_writes(chain, table, peers, at);
  }
  for (const auto& [chain, client] : clients_) examine_writes(chain, table, peers, at);
  for (const auto& [chain, wanted] : table.wanted) {
    if (!wanted.has(self)) continue;
    const auto own = at.facts.replicas.find(chain);
    if (own == at.facts.replicas.end() || !takes_part(own->second) ||
        own->second.status.epoch < table.view_of(chain).epoch)
      detail::finding_sink{findings_, self, chain}.add(
          finding_code::replica_joining, "this node is not a replica of shard " + std::to_string(chain) + " yet");
  }
}

void local_health::examine_writes(std::size_t chain, const table_rows& table, const detail::peer_lookup& peers,
                                  const step& at) {
  const replication::view& view = table.view_of(chain);
  const auto used = clients_.find(chain);
  const replication::client_status client = used == clients_.end() ? replication::client_status{} : used->second;
  detail::examined_writes writes{at.settings.id, view, client, at.now()};
  if (const auto own = at.facts.replicas.find(chain); own != at.facts.replicas.end())
    writes.is_stopped = takes_part(own->second) && own->second.status.stopped && own->second.status.epoch >= view.epoch;
  for (const replication::member& each : view.replicas) {
    if (writes.is_stopped && !peers.is_present(each.id.node)) writes.missing.push_back(each.id.node);
  }
  auto found = detail::examine_writes(writes, peers);
  if (!found) return;
  // The symptoms of one outage may alternate. A series of timeouts has lasted long enough already.
  if (age_of(chain, finding_code::chain_stopped, at.now()) < outage_after &&
      !detail::still_fail(std::max(client.reads_failed_at, client.writes_failed_at), at.now()))
    return;
  found->chain = chain;
  found->cause = "shard " + std::to_string(chain) + ": " + found->cause;
  findings_.push_back(*std::move(found));
}

duration local_health::age_of(std::size_t chain, finding_code problem, time_point now) {
  const time_point since = former_onsets_.try_emplace({chain, problem}, now).first->second;
  onsets_[{chain, problem}] = since;
  return now - since;
}

}  // namespace artillery::chains
