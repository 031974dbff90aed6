#include "chains/operator_calls.hpp"

#include <algorithm>
#include <chrono>

#include "artillery/error.hpp"
#include "chains/pending_changes.hpp"
#include "chains/placement/planner.hpp"
#include "chains/reports.hpp"
#include "chains/resize_checks.hpp"
#include "chains/table/table_writes.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::chains {

namespace {

constexpr duration answer_time_min = std::chrono::milliseconds{100};
constexpr duration answer_time_max = std::chrono::seconds{1};
constexpr duration resize_write_timeout = std::chrono::seconds{5};

}  // namespace

void operator_calls::update(table_copy& copy, const host_list& hosts, const std::string& problem, step& at) {
  for (auto& [call, open] : std::exchange(calls_, {})) {
    if (open.needs_copy_from == 0) open.needs_copy_from = copy.refresh(at);
    const bool drains = open.asked.what == kind::drain || open.asked.what == kind::cancel_drain;
    const bool resizes = open.asked.what == kind::resize || open.asked.what == kind::check_resize;
    const bool is_late = at.is_due(open.asked.deadline);
    const bool has_copy = copy.is_from(open.needs_copy_from);
    const std::string silence = problem.empty() ? "the placement table has not answered in time" : problem;
    std::optional<call_result> result;
    if (open.asked.what == kind::check_settled) {
      if (is_late) result = {call, errc::timed_out, silence};
      if (has_copy) result = {call, {}, pending_changes(at.settings, copy.rows(), hosts, at.now())};
    } else if (resizes && at.settings.has_root && !copy.exists() && !problem.empty()) {
      result = {
          call, errc::not_serving,
          "this node has not reached the root yet. If it waits beside a single node, run the resize at that node"};
    } else if (resizes) {
      if (is_late)
        result = {call, open.former ? errc::outcome_unknown : errc::not_serving,
                  open.refusal.empty() ? silence : open.refusal};
      if (!is_late && has_copy) result = resize(call, open, copy.rows(), hosts, at);
      if (result) result->former_copies = open.former.value_or(copy.rows().cluster.size()).copies;
    } else if (drains && is_late) {
      result = {call, open.writing == 0 ? errc::timed_out : errc::outcome_unknown,
                open.refusal.empty() ? silence : open.refusal};
    } else if (drains && has_copy) {
      result = drain(call, open, copy, hosts, at);
    } else if (!drains && (has_copy || is_late || !problem.empty())) {
      result = survey(call, open, copy, hosts, at);
      if (result && !has_copy) {
        std::vector<finding>& found = result->surveyed.health.findings;
        found.insert(found.begin(), detail::make_finding(finding_code::table_unavailable, at.settings.id, silence));
      }
    }
    if (result) {
      at.out.results.push_back(*std::move(result));
    } else {
      calls_.emplace(call, std::move(open));
    }
  }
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
