#include "node/procedures/resize_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/pending_changes.hpp"
#include "node/knobs.hpp"
#include "node/mutant.hpp"
#include "node/survey/report_checks.hpp"

namespace artillery::detail {

namespace {

constexpr duration size_request_interval = std::chrono::seconds{1};
constexpr duration size_write_max = std::chrono::minutes{1};

/// Returns what the head or this node still waits for.
std::string explain_unsettled(const peer_reports& answers, const node_step& step) {
  std::string text = describe_pending(step);
  const replication::view& chain = step.newest_view();
  const auto head = answers.find(chain.replicas.front().id.node);
  if (head != answers.end() && !head->second.pending.empty()) text = head->second.pending;
  if (text.empty()) {
    text = explain_unconfirmed(answers, step);
    return text.empty() ? explain_incomplete(answers, step) : text;
  }
  for (const auto& [who, answer] : answers) {
    if (answer.is_older() && step.is_resized() && lists_node(chain.replicas, who))
      text += "; " + step.lives.name_of(who) + " runs an older release, which ignores the size: upgrade it";
  }
  return text;
}

/// Names a voter that does not answer. Membership reports its failure only later.
std::string explain_missing_vote(const peer_reports& answers, const node_step& step) {
  for (const replication::member& each : step.newest_view().voters) {
    if (!answers.contains(each.id.node)) return describe_failed_voter(each, step.settings, step.lives);
  }
  return {};
}

/// Says how the stored size of the root differs from what a resize has asked for. Empty if it does not.
std::string explain_other_resize(const resize_call& asked, const node_step& step) {
  const auto is_kept = [&](const node_id& who) { return std::ranges::count(step.known_size.keep, who) != 0; };
  if (step.size() != asked.size) {
    return "a simultaneous resize has set the size of the root to " + std::to_string(step.size()) +
           ", which may not match the number of copies: repeat the resize that you want";
  }
  return std::ranges::all_of(asked.how.keep, is_kept)
             ? ""
             : "a simultaneous resize keeps other nodes in the root: repeat the resize that you want";
}

/// Returns where to resize if this node waits beside a private chain, which it cannot use. Otherwise the text is empty.
std::string refer_to_lone_node(const node_step& step) {
  if (!step.settings.has_replica() || step.facts.is_private || step.genesis != 0) return {};
  for (const node_id& each : step.lives.others()) {
    if (step.lives.expect_of(each) == 1)
      return "this node has no chain yet. To share the private chain of " + step.lives.name_of(each) +
             ", resize at that node";
  }
  return {};
}

}  // namespace

void resize_procedure::cancel(call_id call) {
  std::erase_if(calls_, [call](const open_call& each) { return each.asked.call == call; });
}

void resize_procedure::on_reply(const node_reply& reply) {
  for (open_call& each : calls_) {
    if (each.asked.call == reply.of.number) each.written = reply.error;
  }
}

void resize_procedure::update(node_step& step, bool is_serving) {
  if (step.is_resized()) requested_ = 0;
  if (requested_ != 0 && is_serving && step.has_reached(requests_at_)) {
    requests_at_ = step.now + size_request_interval;
    step.wake_at(requests_at_);
    step.act(action::write_size{{.serial = 1, .replicas = requested_}, size_request_interval});
  }
  for (open_call& each : calls_) advance(each, step, is_serving && step.newest_view().epoch != 0);
  std::erase_if(calls_, [](const open_call& each) { return each.reached == stage::done; });
}

void resize_procedure::advance(open_call& one, node_step& step, bool is_serving) {
  if (!one.until) {
    one.until = deadline_after(step.now, one.asked.how.timeout).value_or(time_point::max());
    one.result = {step.size(), step.size(), "waiting for the nodes of the chain to answer"};
    const resize_verdict verdict = check_resize_arguments(one.asked.size, one.asked.how, step.settings.chains != 0);
    if (one.reached == stage::check && verdict.error) return end(one, verdict.error, verdict.reason, step);
  }
  if (!is_serving && one.reached == stage::wait && !step.settings.needs_chain) return end(one, {}, {}, step);
  if (!is_serving && one.reached == stage::check) {
    if (std::string text = refer_to_lone_node(step); !text.empty())
      return end(one, errc::not_serving, std::move(text), step);
  }
  if (!is_serving) one.result.reason = "this node reaches no chain: see its status";
  if (is_serving && one.reached == stage::check && step.now < *one.until) check(one, step);
  if (one.reached == stage::write && one.written) end_write(one, *one.written, step);
  if (is_serving && one.reached == stage::wait) wait(one, step);
  if (is_serving && one.reached == stage::confirm) confirm(one, step);
  if (one.reached == stage::done || one.until == time_point::max() || !step.has_reached(*one.until)) return;
  if (one.reached == stage::write || one.reached == stage::confirm) return end_write(one, errc::timed_out, step);
  end(one, one.reached == stage::check ? errc::not_serving : errc::timed_out, one.result.reason, step);
}

/// Spare nodes publish no tags, so it asks all members.
void resize_procedure::check(open_call& one, node_step& step) {
  const std::vector<node_id> others = step.lives.others();
  const auto peers = one.survey.poll(others, step);
  if (!peers) return;
  if (const std::string text = explain_unconfirmed(peers->answered, step); !text.empty()) {
    one.result.reason = "the size is unchanged: the time ran out while " + text + ". See the status, and retry";
    return;
  }
  const resize_verdict verdict = judge_resize(one.asked, peers->answered, step);
  if (verdict.error) {
    one.result.reason = verdict.reason;
    if (peers->silent.empty() || knobs::resize_rounds_max.is_reached_by(++one.rounds))
      end(one, verdict.error, verdict.reason, step);
    return;
  }
  // A node that waits or is a client may have another `expect` than the chain.
  const bool knows_size = step.is_resized() || step.is_chain_replica();
  one.result.size = one.result.former_size = knows_size ? step.size() : step.newest_view().voters.size();
  one.next = verdict.next;
  one.reached = stage::write;
  // An unchanged size is written, too: only the head knows that no other one follows it.
  step.act(action::write_size{one.next, std::min(*one.until - step.now, size_write_max),
                              ticket{ticket::owner::size_write, one.asked.call}});
}

void resize_procedure::end_write(open_call& one, std::error_code error, node_step& step) {
  if (error == errc::busy)
    return end(one, error, "another resize came first: check the size in the status, and retry if needed", step);
  if (error)
    return end(one, errc::outcome_unknown,
               "the chain did not confirm the new size (" + error.message() + "): see its status, and retry", step);
  one.result.size = one.next.replicas;
  one.reached = stage::wait;
  if (!one.asked.how.wait) end(one, {}, {}, step);
}

void resize_procedure::confirm(open_call& one, node_step& step) {
  const auto peers = one.survey.poll(nodes_in_view(step.newest_view()), step);
  if (!peers || !explain_unconfirmed(peers->answered, step).empty()) return;
  std::string other = explain_other_resize(one.asked, step);
  const std::error_code error = other.empty() ? std::error_code{} : errc::busy;
  end(one, error, std::move(other), step);
}

void resize_procedure::wait(open_call& one, node_step& step) {
  if (one.next.serial != 0 && step.known_size.serial > one.next.serial)
    return end(one, errc::busy, "a later resize to " + std::to_string(step.size()) + " has replaced this one", step);
  if (mutant(node_mutation::settles_unasked) && describe_pending(step).empty()) return end(one, {}, {}, step);
  const auto peers = one.survey.poll(nodes_in_view(step.newest_view()), step);
  if (!peers || step.known_size.serial < one.next.serial) return;
  one.result.reason = explain_unsettled(peers->answered, step);
  if (one.result.reason.empty()) one.result.reason = explain_missing_vote(peers->answered, step);
  if (!one.result.reason.empty()) return;
  if (one.next.serial != 0 && step.size() != one.next.replicas)
    return end(one, errc::outcome_unknown, "the chain began again before it had shrunk: retry", step);
  // The wait of a root follows a write by another call.
  if (one.next.serial == 0 && one.asked.size != 0) {
    if (std::string other = explain_other_resize(one.asked, step); !other.empty())
      return end(one, errc::busy, std::move(other), step);
  }
  for (const node_id& each : one.asked.how.keep) {
    if (!lists_node(step.newest_view().replicas, each))
      return end(one, errc::outcome_unknown, step.lives.name_of(each) + " must stay, but has lost its replica: retry",
                 step);
  }
  end(one, {}, {}, step);
}

void resize_procedure::end(open_call& one, std::error_code error, std::string reason, node_step& step) {
  one.reached = stage::done;
  one.result.reason = std::move(reason);
  step.out.results.push_back({.call = one.asked.call, .error = error, .resized = one.result});
}

}  // namespace artillery::detail
