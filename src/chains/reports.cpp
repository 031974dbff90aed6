#include "chains/reports.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "base/codec/cursor.hpp"
#include "chains/mutant.hpp"
#include "node/chain_role.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::chains {

node_report report_of(const facts& here) {
  node_report report;
  for (const auto& [chain, own] : here.replicas) {
    const replication::replica_status& now = own.status;
    const bool is_replica = detail::is_replica_role(now.role);
    const bool has_copy = now.has_copy && (is_replica || !mutant(chains_mutation::hides_dropped_copy));
    const bool is_listed_on_disk =
        now.view.storage == replication::storage_mode::disk && replication::is_replica(now.view, now.self);
    report.push_back({chain,
                      is_replica ? now.view.epoch : 0,
                      {own.objects, now.memory_bytes, now.disk.log_bytes + own.engine_bytes},
                      !own.failure.empty(),
                      own.failure.empty() && now.view.epoch == 0,
                      has_copy ? replication::version{now.last_epoch, now.last} : replication::version{},
                      is_replica && now.is_storage_blocked(),
                      is_listed_on_disk && now.is_passive && own.failure.empty() && !now.is_storage_blocked(),
                      has_copy ? now.commit : 0});
  }
  return report;
}

bytes encode_report(const node_report& report) {
  std::vector<std::byte> encoded;
  detail::writer out{encoded};
  out.put_varint(report.size());
  for (const replica_report& each : report) {
    out.put_varint(each.chain).put_varint(each.epoch).put(static_cast<std::uint8_t>(each.has_failed));
    out.put_varint(each.usage.objects).put_varint(each.usage.memory_bytes).put_varint(each.usage.disk_bytes);
  }
  for (const replica_report& each : report) {
    const replication::version last = each.last.value_or(replication::version{});
    out.put(static_cast<std::uint8_t>(each.is_reading)).put_varint(last.epoch).put_varint(last.seq);
    out.put(static_cast<std::uint8_t>(each.is_disk_blocked));
  }
  for (const replica_report& each : report) out.put(static_cast<std::uint8_t>(each.is_returning));
  for (const replica_report& each : report) out.put_varint(each.commit);
  return bytes::copy(encoded);
}

/// An answer of 0.3 ends after the first list, one of 0.4 after the second, and one of 0.5 after the third. Later
/// releases may append more.
std::optional<node_report> decode_report(bytes_view in) {
  detail::reader body{in};
  node_report report(body.take_count(replication::chains_max, 6));
  for (replica_report& each : report) {
    each.chain = static_cast<std::size_t>(body.take_varint());
    each.epoch = body.take_varint();
    each.has_failed = body.take<bool>();
    for (std::uint64_t* figure : {&each.usage.objects, &each.usage.memory_bytes, &each.usage.disk_bytes})
      *figure = body.take_varint();
  }
  if (body.left() != 0) {
    for (replica_report& each : report) {
      each.is_reading = body.take<bool>();
      each.last = replication::version{body.take_varint(), body.take_varint()};
      each.is_disk_blocked = body.take<bool>();
    }
  }
  if (body.left() != 0) {
    for (replica_report& each : report) each.is_returning = body.take<bool>();
  }
  if (body.left() != 0) {
    for (replica_report& each : report) each.commit = body.take_varint();
  }
  return body.failed() ? std::nullopt : std::optional{std::move(report)};
}

survey_answers decode_answers(const std::vector<membership::answer>& answers) {
  survey_answers all;
  for (const membership::answer& each : answers) {
    if (auto report = decode_report(each.payload)) all[each.from] = *std::move(report);
  }
  return all;
}

replica_report report_from(const node_id& node, std::size_t chain, const survey_answers& answers) {
  const auto all = answers.find(node);
  if (all == answers.end()) return {};
  const auto found = std::ranges::find(all->second, chain, &replica_report::chain);
  return found == all->second.end() ? replica_report{} : *found;
}

detail::peer_reports surveyed_reports(std::size_t chain, const survey_answers& answers) {
  detail::peer_reports reports;
  for (const auto& [id, replicas] : answers) {
    const auto found = std::ranges::find(replicas, chain, &replica_report::chain);
    if (found == replicas.end()) continue;
    // After a power cut, a log may not show that its last records were committed.
    const replication::version last = found->last.value_or(replication::version{});
    reports[id] = {.is_blocked = found->is_disk_blocked,
                   .epoch = found->has_failed ? 0 : found->epoch,
                   .last = last,
                   .commit = last.seq};
  }
  return reports;
}

detail::peer_reports published_reports(std::size_t chain, const replication::view& view, const table_rows& table,
                                       const host_list& hosts, const node_id& self) {
  std::map<node_id, std::size_t> loads;
  for (const auto& [index, wanted] : table.wanted) {
    for (const node_id& each : wanted.nodes) loads[each] += index == chain ? 0 : 1;
  }
  detail::peer_reports reports{{self, {}}};
  for (const auto& [id, each] : hosts.all()) {
    if (!each.is_present && id != self) continue;
    const auto row = table.nodes.find(id);
    const bool is_usable = row != table.nodes.end() ? !row->second.is_draining : each.tag.cluster == table.cluster.id;
    const bool is_replica = has_replica_at(view, id);
    // A node that has trouble with other chains may still take the last copy of this one.
    reports[id] = {.can_host = is_usable && loads[id] < replicas_per_node_max,
                   .is_sound = !is_replica || each.tag.fitness != host_fitness::unfit,
                   .epoch = is_replica ? view.epoch : 0};
  }
  return reports;
}

}  // namespace artillery::chains
