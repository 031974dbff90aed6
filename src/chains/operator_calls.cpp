#include "chains/operator_calls.hpp"

#include <algorithm>
#include <chrono>

#include "artillery/error.hpp"
#include "base/assert.hpp"
#include "chains/pending_changes.hpp"
#include "chains/placement/planner.hpp"
#include "chains/reports.hpp"
#include "chains/resize_checks.hpp"
#include "chains/table/table_writes.hpp"
#include "node/diagnosis/findings.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::chains {

namespace {

constexpr duration answer_time_min = std::chrono::milliseconds{100};
constexpr duration answer_time_max = std::chrono::seconds{1};
constexpr duration resize_write_timeout = std::chrono::seconds{5};

/// A drained node may keep an older copy of a shard whose replicas have just been lost. So its disk is needed until all
/// replicas of that shard have answered.
std::string explain_kept_copies(const table_rows& table, const host_list& hosts, const survey_answers& answers) {
  for (const auto& [id, row] : table.nodes) {
    if (!row.is_draining || !hosts.is_present(id)) continue;
    if (!answers.contains(id)) return "waiting for an answer of the drained node " + hosts.name_of(id);
    for (const replica_report& each : answers.at(id)) {
      if (!detail::may_delete(table.view_of(each.chain), surveyed_reports(each.chain, answers)))
        return hosts.name_of(id) + " keeps its copy of shard " + std::to_string(each.chain) +
               " until the replicas answer";
    }
  }
  return {};
}

}  // namespace

detail::call_result as_node_result(call_id call, call_result result) {
  return {.call = call,
          .error = result.error,
          .text = result.text,
          .resized = {result.former_copies, result.former_copies, result.text},
          .recovery = std::move(result.recovery)};
}

void operator_calls::update(table_copy& copy, const host_list& hosts, const std::string& problem, step& at) {
  for (auto& [call, open] : std::exchange(calls_, {})) {
    if (open.needs_copy_from == 0) open.needs_copy_from = copy.refresh(at);
    std::optional<call_result> result = advance(call, open, copy, hosts, problem, at);
    if (!result) {
      calls_.emplace(call, std::move(open));
      continue;
    }
    result->former_copies = open.former.value_or(copy.rows().cluster.size()).copies;
    at.out.results.push_back(*std::move(result));
  }
}

std::optional<call_result> operator_calls::advance(call_id call, open_call& open, const table_copy& copy,
                                                   const host_list& hosts, const std::string& problem, step& at) {
  ARTILLERY_INVARIANT(open.asked.what != kind::recover);
  const bool is_late = at.is_due(open.asked.deadline);
  const bool has_copy = copy.is_from(open.needs_copy_from);
  const std::string silence = problem.empty() ? "the placement table has not answered in time" : problem;
  const std::string& obstacle = open.refusal.empty() ? silence : open.refusal;
  switch (open.asked.what) {
    case kind::check_settled:
      if (has_copy) return check_settled(call, open, copy, hosts, at);
      return is_late ? std::optional{call_result{call, errc::timed_out, silence}} : std::nullopt;
    case kind::check_resize:
    case kind::resize:
      if (at.settings.has_root && !copy.exists() && !problem.empty())
        return call_result{
            call, errc::not_serving,
            "this node has not reached the root yet. If it waits beside a single node, run the resize at that node"};
      if (is_late) return call_result{call, open.former ? errc::outcome_unknown : errc::not_serving, obstacle};
      return has_copy ? resize(call, open, copy.rows(), hosts, at) : std::nullopt;
    case kind::drain:
    case kind::cancel_drain:
      if (is_late) return call_result{call, open.writing == 0 ? errc::timed_out : errc::outcome_unknown, obstacle};
      return has_copy ? drain(call, open, copy, hosts, at) : std::nullopt;
    case kind::survey:
    case kind::check_stop:
    case kind::recover: break;
  }
  if (!has_copy && !is_late && problem.empty()) return std::nullopt;
  std::optional<call_result> result = survey(call, open, copy, hosts, at);
  if (result && !has_copy) {
    std::vector<finding>& found = result->surveyed.health.findings;
    found.insert(found.begin(), detail::make_finding(finding_code::table_unavailable, at.settings.id, silence));
  }
  return result;
}

std::optional<call_result> operator_calls::check_settled(call_id call, open_call& open, const table_copy& copy,
                                                         const host_list& hosts, step& at) {
  const table_rows& table = copy.rows();
  std::string pending = pending_changes(at.settings, table, hosts, at.now());
  const bool has_drain = std::ranges::any_of(table.nodes, [](const auto& each) { return each.second.is_draining; });
  if (pending.empty() && has_drain) {
    const auto surveyed = survey(call, open, copy, hosts, at);
    if (!surveyed) return std::nullopt;
    pending = explain_kept_copies(table, hosts, surveyed->answers);
  }
  return call_result{call, {}, std::move(pending)};
}

std::optional<call_result> operator_calls::survey(call_id call, open_call& open, const table_copy& copy,
                                                  const host_list& hosts, step& at) {
  if (!std::exchange(open.has_asked_members, true)) {
    std::vector<node_id> others;
    for (const auto& [id, each] : hosts.all()) {
      if (each.runs && id != at.settings.id) others.push_back(id);
    }
    if (others.empty()) open.answers.emplace();
    if (others.size() > action::ask_members::named_max) others.clear();
    const duration timeout = std::clamp(open.asked.deadline - at.now(), answer_time_min, answer_time_max);
    if (!open.answers) at.act(action::ask_members{call, std::move(others), timeout});
    // Stopping a node needs a write to the table.
    if (open.asked.what == kind::check_stop && at.settings.probes_table && copy.is_from(open.needs_copy_from))
      open.writing = at.probe(table_writes::probe(), timeout);
  }
  if (!open.answers || open.writing != 0) return std::nullopt;
  (*open.answers)[at.settings.id] = report_of(at.facts);
  status known = status_of(at.settings, copy.rows(), hosts, &*open.answers, at.now());
  if (!open.refusal.empty()) known.health.findings.push_back(refused_write_finding(at.settings.id, open.refusal));
  return call_result{call, open.error, {}, std::move(known), {}, *std::move(open.answers)};
}

void operator_calls::on_answers(call_id call, std::error_code error, const std::vector<membership::answer>& answers) {
  const auto open = calls_.find(call);
  if (open == calls_.end()) return;
  open->second.error = error;
  open->second.answers = decode_answers(answers);
}

std::optional<call_result> operator_calls::drain(call_id call, open_call& open, const table_copy& copy,
                                                 const host_list& hosts, step& at) {
  if (open.writing != 0) return std::nullopt;
  const table_rows& table = copy.rows();
  const node_id& node = open.asked.node;
  const bool drains = open.asked.what == kind::drain;
  const auto row = table.nodes.find(node);
  if (row == table.nodes.end())
    return call_result{call, errc::unknown_member,
                       "the node " + hosts.name_of(node) + " hosts no replicas of this cluster"};
  if (row->second.is_draining == drains) return call_result{call};
  const std::size_t needed =
      drains && hosts.is_present(node) ? nodes_needed(table.cluster.count, table.cluster.copies) : 0;
  std::size_t remaining = 0;
  table_update update;
  for (const auto& [id, each] : hosts.all()) {
    // A node that has just started has no row yet.
    const node_row other = table.nodes.contains(id) ? table.nodes.at(id) : node_row{};
    if (id == node || !each.is_present || other.is_draining || table.cluster.is_alone) continue;
    if (++remaining <= needed) update.require_node(id, other);  // another drain may rely on this node
  }
  if (remaining < needed) {
    return call_result{call, errc::last_copy,
                       "too few nodes: all copies need " + std::to_string(needed) + ", and only " +
                           std::to_string(remaining) +
                           " others are present and not drained. Start more nodes first, or lower the number of copies "
                           "with `artillery resize N`"};
  }
  // An absent node is drained to declare its loss, which no lack of space can refuse.
  const space_shortage lacking =
      needed == 0 ? space_shortage{} : placement{table, hosts, time_point::min()}.plan_drain(node);
  if (lacking.copies != 0)
    return call_result{call, errc::disk_full, hosts.name_of(node) + " was not drained: " + explain_shortage(lacking)};
  node_row next = row->second;
  next.is_draining = drains;
  update.put_node(node, next);
  open.writing = at.write(update.finish(), open.asked.deadline - at.now());
  return std::nullopt;
}

std::optional<call_result> operator_calls::resize(call_id call, open_call& open, const table_rows& table,
                                                  const host_list& hosts, step& at) {
  if (open.writing != 0) return std::nullopt;
  const copy_count size = table.cluster.size();
  if (size.copies == open.asked.copies && size.resized_at != 0) return call_result{call};
  if (open.former && *open.former != size)
    return call_result{call, errc::busy,
                       "another resize has set " + std::to_string(size.copies) +
                           " copies at the same time. Repeat the call to replace it"};
  if (!open.former) {
    auto [error, reason] = check_resize(open.asked.copies, at.settings, table, hosts);
    if (error || open.asked.what == kind::check_resize) return call_result{call, error, std::move(reason)};
  }
  open.former = size;
  table_update update;
  update.resize(table, open.asked.copies, at.facts.time_of_day);
  open.writing = at.write(update.finish(), std::min(open.asked.deadline - at.now(), resize_write_timeout));
  return std::nullopt;
}

/// The next copy shows the outcome.
void operator_calls::on_written(request_id write, const table_reply& reply, table_copy& copy, const step& at) {
  for (auto& [call, open] : calls_) {
    if (open.writing != write) continue;
    open.writing = 0;
    open.refusal = !reply.error ? "" : reply.problem.empty() ? reply.error.message() : reply.problem;
    if (open.asked.what != kind::check_stop) open.needs_copy_from = copy.refresh(at);
  }
}

}  // namespace artillery::chains
