#include "node/survey/peer_survey.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "node/knobs.hpp"
#include "node/survey/own_report.hpp"

namespace artillery::detail {

namespace {

/// Release 0.1 sends an empty answer, and a replica with an incomplete log no epoch. The view stands in for both.
void read_epoch_answer(std::string_view text, const node_id& from, const node_step& step, peer_report& into) {
  const replication::view& chain = step.newest_view();
  const bool has_no_epoch = text.empty() || text == "00" || text == "000";
  into.is_blocked = !has_no_epoch && text.size() > 1 && text.starts_with('0');
  if (has_no_epoch && into.epoch == 0 && lists_node(chain.replicas, from)) into.epoch = chain.epoch;
  if (!has_no_epoch) into.epoch = take_decimal(text);
}

/// These answers do not show whether the chain has a log at all. Releases up to 0.2 send an empty one.
void read_machine_answer(std::string_view text, const node_step& step, peer_report& into) {
  into.is_leaving = text == "leaving";
  const bool has_log = step.facts.replica.machine || step.facts.replica.has_log_entries;
  if (text == "complete") into.log = log_copy::complete;
  if (text == "stopped") into.log = log_copy::stopped;
  if (text == "absent" || (text.empty() && has_log)) into.log = log_copy::absent;
  if (text == "incomplete" && has_log) into.log = log_copy::incomplete;
  into.holds_log = into.log != log_copy::none && into.log != log_copy::absent;
}

/// Returns `none` if the report is whole.
ticket::question question_after(ticket::question last, const peer_report& so_far, survey_depth depth) noexcept {
  using enum ticket::question;
  switch (last) {
    case report: return so_far.runs == peer_report::release::current ? none : epoch;
    case epoch: return machine;
    case machine: return depth == survey_depth::with_copies ? absence : none;
    case absence: return so_far.last.seq != 0 || so_far.view_epoch == 0 ? position : none;
    case position:
    case none: break;
  }
  return none;
}

std::string_view payload_of(ticket::question what) noexcept {
  using enum ticket::question;
  switch (what) {
    case epoch: return survey_question::epoch;
    case machine: return survey_question::machine;
    case absence: return survey_question::absence;
    case position: return survey_question::position;
    case report:
    case none: break;
  }
  return survey_question::report;
}

/// Older releases show by their silence to these questions that they have no copy.
bool is_about_copy(ticket::question what) noexcept {
  return what == ticket::question::absence || what == ticket::question::position;
}

}  // namespace

void peer_survey::take_replies(const node_step& step) {
  for (const node_reply& reply : std::exchange(replies_, {})) {
    for (inquiry& each : std::exchange(inquiries_, {})) {
      if (each.query != reply.of.number || advance(each, reply, step)) inquiries_.push_back(std::move(each));
    }
  }
  std::erase_if(outcomes_, [&](const auto& each) { return each.second.ended_at + age_max < step.now; });
}

bool peer_survey::advance(inquiry& one, const node_reply& reply, const node_step& step) {
  const auto answer = std::ranges::find(reply.answers, one.node, [](const auto& each) { return each.first; });
  const bool has_answered = answer != reply.answers.end();
  if (!has_answered && reply.is_partial) return true;
  std::optional<peer_report> report = one.report;
  if (!has_answered) {
    if (reply.error || !is_about_copy(one.asks)) report.reset();
  } else if (one.asks == ticket::question::report) {
    report = decode_peer_report(answer->second);
  } else if (one.asks == ticket::question::epoch) {
    read_epoch_answer(answer->second, one.node, step, *report);
  } else if (one.asks == ticket::question::machine) {
    read_machine_answer(answer->second, step, *report);
  } else {
    read_copy_answer(answer->second, step.facts.replica.last_epoch, *report);
  }
  one.asks = report ? question_after(one.asks, *report, one.depth) : ticket::question::none;
  if (!report || one.asks == ticket::question::none) {
    end(one, std::move(report), step.now);
    return false;
  }
  one.report = *std::move(report);
  one.query = 0;
  return true;
}

void peer_survey::end(const inquiry& one, std::optional<peer_report> report, time_point now) {
  outcome& known = outcomes_[one.node];
  if (one.begun_in < known.begun_in) return;
  const bool is_whole = !report || report->runs == peer_report::release::current;
  known = {one.begun_in, is_whole ? survey_depth::with_copies : one.depth, now, std::move(report)};
}

peer_survey::progress peer_survey::ask(const std::vector<node_id>& nodes, round from, survey_depth depth,
                                       const node_step& step) {
  ARTILLERY_INVARIANT(from <= next_round_);
  progress found;
  for (const node_id& who : std::set<node_id>{nodes.begin(), nodes.end()}) {
    if (step.lives.is_own(who) || !step.lives.is_present(who)) continue;
    const auto known = outcomes_.find(who);
    const bool has_ended = known != outcomes_.end() && known->second.begun_in >= from && known->second.depth >= depth;
    if (const auto& report = has_ended ? known->second.report : std::nullopt) {
      found.so_far.answered.emplace(who, *report);
    } else {
      found.so_far.silent.push_back(who);
    }
    if (has_ended) continue;
    found.is_complete = false;
    const auto open = std::ranges::find_if(
        inquiries_, [&](const inquiry& each) { return each.node == who && each.begun_in >= from; });
    if (open == inquiries_.end()) inquiries_.push_back({who, next_round_});
    // Otherwise the shallow answers to other procedures would keep replacing the deep one.
    for (inquiry& each : inquiries_) each.depth = each.node == who ? std::max(each.depth, depth) : each.depth;
  }
  found.so_far.answered.emplace(step.settings.id, own_report(step));
  return found;
}

void peer_survey::send_questions(node_step& step) {
  if (inquiries_.empty()) return;
  ++next_round_;
  using enum ticket::question;
  for (const ticket::question each : {report, epoch, machine, absence, position}) send(each, step);
}

void peer_survey::send(ticket::question what, node_step& step) {
  std::set<node_id> nodes;
  for (inquiry& each : inquiries_) {
    if (each.query != 0 || each.asks != what) continue;
    each.query = last_query_ + 1;
    nodes.insert(each.node);
  }
  if (nodes.empty()) return;
  // An update for each answer of a large cluster would cost more than it saves.
  const bool asks_all = knobs::surveyed_by_name_max.is_exceeded_by(nodes.size());
  if (asks_all) nodes.clear();
  step.act(
      action::ask_members{.reply = {ticket::owner::peers, ++last_query_, what},
                          .topic = std::string{is_about_copy(what) ? node_config::copy_topic : node_config::ping_topic},
                          .payload = bytes{std::string{payload_of(what)}},
                          .members = {nodes.begin(), nodes.end()},
                          .timeout = timeout,
                          .reports_each = !asks_all});
}

}  // namespace artillery::detail
