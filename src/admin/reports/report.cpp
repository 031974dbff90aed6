#include "admin/reports/report.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"
#include "artillery/node/keys.hpp"
#include "base/metrics.hpp"

namespace artillery::admin {

using artillery::node_id;
using nlohmann::json;

json address_report(const artillery::endpoint& at) {
  return at.is_none() ? json(nullptr) : json(artillery::to_string(at));
}

std::string_view role_report(artillery::replication::role here) {
  using artillery::replication::role;
  switch (here) {
    case role::none: return "none";
    case role::head: return "head";
    case role::middle: return "middle";
    case role::tail: return "tail";
    case role::single: return "single";
    case role::learner: return "learner";
  }
  return "none";
}

json replicas_report(const std::vector<artillery::replication::member>& all) {
  json replicas = json::array();
  for (const auto& one : all)
    replicas.push_back({{"id", artillery::to_string(one.id.node)}, {"address", address_report(one.at)}});
  return replicas;
}

json keys_report(const artillery::membership::member& member) {
  const auto keys = artillery::keys_of(member);
  if (!keys) return nullptr;
  json ids = json::array();
  for (const std::uint8_t id : keys->ids) ids.push_back(artillery::key_id_text(id));
  return ids;
}

namespace {

/// In microseconds; null if not measured.
json round_trip_report(artillery::duration round_trip) {
  if (round_trip == artillery::duration::zero()) return nullptr;
  return std::chrono::duration_cast<std::chrono::microseconds>(round_trip).count();
}

}  // namespace

json member_report(const artillery::membership::member& member, const node_id& self) {
  json tags = json::object();
  for (const auto& [key, value] : member.tags) tags[key] = bytes_to_json(value);
  return {{"id", artillery::to_string(member.id)},
          {"name", bytes_to_json(member.name)},
          {"address", address_report(member.at)},
          {"state", artillery::membership::to_string(member.state)},
          {"incarnation", member.incarnation},
          {"boot", member.boot},
          {"self", member.id == self},
          {"round_trip_us", round_trip_report(member.round_trip)},
          {"only_by_tcp", member.only_by_tcp},
          {"reached_at", address_report(member.reached_at)},
          {"keys", keys_report(member)},
          {"tags", std::move(tags)}};
}

namespace {

std::string_view tail_report(artillery::replication::tail_state state) {
  using artillery::replication::tail_state;
  switch (state) {
    case tail_state::none: return "none";
    case tail_state::waiting_for_leases: return "gated";
    case tail_state::open: return "open";
    case tail_state::frozen: return "frozen";
  }
  return "none";
}

std::string_view storage_report(artillery::replication::storage_mode mode) {
  using artillery::replication::storage_mode;
  switch (mode) {
    case storage_mode::memory: return "memory";
    case storage_mode::syncing: return "syncing";
    case storage_mode::disk: return "disk";
  }
  return "memory";
}

json milliseconds_until(artillery::time_point when) {
  using std::chrono::milliseconds;
  const artillery::time_point now = artillery::clock::now();
  if (when <= now) return 0;  // `when` may be the minimum of the clock, so the difference could overflow
  return std::chrono::duration_cast<milliseconds>(when - now).count();
}

json figures_report(const std::vector<artillery::replica_figures>& all) {
  constexpr std::chrono::microseconds unit{1};
  json rows = json::array();
  for (const artillery::replica_figures& one : all) {
    json row{{"id", artillery::to_string(one.id)},
             {"name", bytes_to_json(one.name)},
             {"role", role_report(one.role)},
             {"slow", one.is_slow()},
             {"delay_us", one.delay / unit}};
    if (one.has_answered) {
      row["sync_us"] = one.disk.sync_time / unit;
      row["lag"] = one.lag;
      row["disk_bytes"] = one.disk.log_bytes;
      row["disk_blocked"] = one.is_disk_blocked;
      if (one.machine) row["state_machine"] = artillery::replication::to_string(*one.machine);
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

json seconds_left(std::optional<artillery::duration> time) {
  return time ? json(std::chrono::ceil<std::chrono::seconds>(*time).count()) : json(nullptr);
}

/// State of the replica, beyond the view.
json replica_report(const artillery::replication::replica_status& replica) {
  using artillery::replication::tail_state;
  json made{{"epoch", replica.epoch},
            {"last", replica.last},
            {"last_epoch", replica.last_epoch},
            {"commit", replica.commit},
            {"dirty_objects", replica.dirty_objects},
            {"objects_received", replica.objects_received},
            {"copied_percent", replica.copied},
            {"remaining_s", seconds_left(replica.copy_remaining)},
            {"memory_bytes", replica.memory_bytes},
            {"window_bytes", replica.window_bytes},
            {"sessions", replica.sessions},
            {"stopped", replica.stopped},
            {"short_of_replicas", replica.short_of_replicas},
            {"successor_up", replica.successor_up},
            {"value_size_max", replica.value_size_max},
            {"tail", tail_report(replica.tail)}};
  const bool endless = replica.lease_until == artillery::time_point::max();
  made["lease_ms"] = endless ? json(nullptr) : milliseconds_until(replica.lease_until);
  if (made["lease_ms"] == 0 && artillery::clock::now() < replica.confirmed_until()) made["lease_renewing"] = true;
  if (replica.tail == tail_state::waiting_for_leases) made["opens_in_ms"] = milliseconds_until(replica.opens_at);
  made["learners"] = json::array();
  for (const auto& one : replica.learners)
    made["learners"].push_back({{"id", artillery::to_string(one.id.node)},
                                {"connected", one.connected},
                                {"has_checkpoint", one.has_checkpoint},
                                {"copied_percent", one.copied},
                                {"lag", one.lag},
                                {"remaining_s", seconds_left(one.remaining)},
                                {"slows_writes", one.slows_writes},
                                {"reachable", one.reachable}});
  made["candidates"] = replicas_report(replica.candidates);
  if (replica.machine) made["state_machine"] = artillery::replication::to_string(*replica.machine);
  return made;
}

/// Returns null for a node without a replicated log.
json log_report(const std::optional<artillery::replication::log_status>& log) {
  if (!log) return nullptr;
  json others = json::array();
  for (const artillery::replication::machine_status& one : log->others) {
    others.push_back({{"id", artillery::to_string(one.node)},
                      {"state", artillery::replication::to_string(one.state)},
                      {"applied", one.applied},
                      {"problem", one.problem}});
  }
  return {{"state", artillery::replication::to_string(log->state)},
          {"term", log->term},
          {"leader", log->leader ? json(artillery::to_string(*log->leader)) : json(nullptr)},
          {"follower", log->is_follower},
          {"first", log->first},
          {"committed", log->committed},
          {"applied", log->applied},
          {"disk_bytes", log->disk_bytes},
          {"snapshot_bytes_left", log->snapshot_bytes_left},
          {"diverged_at", log->diverged_at},
          {"stopped_at", log->stopped_at},
          {"skipped", log->skipped},
          {"problem", log->problem},
          {"others", std::move(others)}};
}

}  // namespace

json findings_report(const health_report& health) {
  json all = json::array();
  for (const finding& each : health.findings) {
    all.push_back({{"code", artillery::to_string(each.code)},
                   {"severity", artillery::to_string(each.severity)},
                   {"node", each.node.is_none() ? json(nullptr) : json(artillery::to_string(each.node))},
                   {"node_name", bytes_to_json(each.node_name)},
                   {"chain", each.chain ? json(*each.chain) : json(nullptr)},
                   {"cause", each.cause},
                   {"remedy", each.remedy},
                   {"text", each.text()},
                   {"stops_writes", each.stops_writes},
                   {"stops_reads", each.stops_reads},
                   {"forbids_stop", each.forbids_stop},
                   {"remote", each.is_remote}});
  }
  return {{"healthy", health.is_healthy()}, {"ready", health.is_ready()}, {"findings", std::move(all)}};
}

json status_report(const served_node& node, const artillery::node_status& status) {
  const auto& replica = status.replica;
  json chain{{"state", artillery::to_string(status.chain)}, {"remark", status.chain_remark}};
  chain["drained"] = json::array();
  if (const auto view = node.chain()) {
    chain["epoch"] = view->epoch;
    chain["role"] = role_report(replica.role);
    chain["without_leases"] = view->leases == artillery::replication::lease_mode::none;
    chain["storage"] = storage_report(view->storage);
    chain["replicas"] = replicas_report(view->replicas);
    chain["learners"] = replicas_report(view->learners);
    chain["voters"] = replicas_report(view->voters);
    for (const artillery::node_id& each : view->kept_out) chain["drained"].push_back(artillery::to_string(each));
  }
  json made{{"id", artillery::to_string(status.id)},
            {"name", bytes_to_json(status.name)},
            {"cluster", bytes_to_json(status.cluster)},
            {"running", status.running},
            {"membership", address_report(status.membership)},
            {"replication", address_report(status.replication)},
            {"members", status.members},
            {"expect", status.expect},
            {"size", status.size},
            {"root_size", status.root_size},
            {"resized", status.is_resized},
            {"pending_changes", status.pending_changes},
            {"chain", std::move(chain)},
            {"replica", replica_report(replica)},
            {"log", log_report(node.log_status())},
            {"figures", figures_report(status.replicas)},
            {"write_remark", status.write_remark},
            {"leave_remark", status.leave_remark},
            {"stop_remark", status.stop_remark},
            {"vote_remark", status.vote_remark},
            {"warnings", status.warnings},
            {"alarms", status.replica.alarms},
            {"advertised", address_report(node.self().at)},
            {"address_remark", status.address_remark}};
  made.update(findings_report(status.health));
  return made;
}

json metrics_report(const served_node& node) {
  json metrics = json::array();
  node.visit_all_metrics([&metrics](const artillery::metric& one) {
    json labels = json::object();
    if (!one.label.empty()) labels[std::string{one.label}] = one.label_value;
    metrics.push_back({{"name", one.name},
                       {"labels", std::move(labels)},
                       {"kind", to_string(one.kind)},
                       {"value", one.value},
                       {"help", one.help}});
  });
  return metrics;
}

json counters_report(const served_node& node) {
  json counters = json::object();
  const metric_visitor add = [&counters](std::string_view name, std::uint64_t value) {
    counters[std::string{name}] = value;
  };
  node.visit_all_metrics(detail::names_and_values(add));
  return counters;
}

}  // namespace artillery::admin
