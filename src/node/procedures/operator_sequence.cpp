#include "node/procedures/operator_sequence.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/assert.hpp"
#include "base/deadline.hpp"
#include "node/mutant.hpp"
#include "node/procedures/recover_procedure.hpp"

namespace artillery::detail {

namespace {

constexpr duration settled_poll_interval = std::chrono::milliseconds{200};
constexpr duration settled_poll_timeout = std::chrono::seconds{5};

}  // namespace

void operator_sequence::drain(call_id call, const node_id& which, const drain_options& how) {
  calls_.push_back(
      {.call = call, .reached = stage::drain_shards, .timeout = how.timeout, .node = which, .undoes = how.undo});
}

void operator_sequence::recover(call_id call, const recover_options& how) {
  calls_.push_back({.call = call, .reached = stage::recover_shards, .timeout = how.timeout, .recovery = how});
}

void operator_sequence::check_stop(call_id call, duration timeout) {
  calls_.push_back({call, stage::check_shards, timeout});
}

void operator_sequence::resize(const resize_call& asked) {
  calls_.push_back({.call = asked.call,
                    .reached = stage::check_resize,
                    .timeout = asked.how.timeout,
                    .size = asked.size,
                    .how = asked.how});
}

void operator_sequence::wait_settled(call_id call, duration timeout) {
  calls_.push_back({call, stage::await_shards, timeout});
}

void operator_sequence::cancel(call_id call) {
  std::erase_if(calls_, [call](const open_call& each) { return each.call == call; });
}

/// Returns the stage that follows a successful one.
operator_sequence::stage operator_sequence::after(const open_call& one, const node_settings& settings) noexcept {
  const bool has_root = settings.has_own_chain;
  const stage after_writes = one.how.wait ? stage::await_shards : stage::done;
  switch (one.reached) {
    // Only the table has drains. But `chain remove` and release 0.4 keep nodes out of the root.
    case stage::drain_shards: return one.undoes ? stage::undrain_root : stage::done;
    case stage::check_shards: return has_root && one.result.text.empty() ? stage::check_root : stage::done;
    // A refusal must change nothing, so the shards are checked before the root is written.
    case stage::check_resize: return has_root ? stage::resize_root : stage::resize_shards;
    // Other nodes can read the table of a single node only after its root is shared.
    case stage::resize_root: return stage::resize_shards;
    // The size of the root and the number of copies are two writes. Another resize can make its own between them.
    case stage::resize_shards:
      return has_root && !mutant(node_mutation::skips_root_confirmation) ? stage::confirm_root : after_writes;
    case stage::confirm_root: return after_writes;
    case stage::await_shards: return has_root ? stage::await_root : stage::done;
    // A shard can begin to move while the root settles.
    case stage::await_root: return stage::recheck_shards;
    case stage::undrain_root:
    case stage::recover_shards:
    case stage::check_root:
    case stage::recheck_shards:
    case stage::done: break;
  }
  return stage::done;
}

void operator_sequence::begin_stages(node_step& step, const root_procedures& root) {
  for (const call_result& each : std::exchange(of_shards_, {})) end_stage(each, step);
  for (open_call& each : calls_) {
    if (each.begins_at && step.has_reached(*each.begins_at)) begin_stage(each, step, root);
  }
}

/// A refusal is the result of its stage, so `take_results` ends the call.
void operator_sequence::begin_stage(open_call& one, node_step& step, const root_procedures& root) {
  using kind = shard_call::kind;
  one.begins_at.reset();
  const time_point until = one.until.value_or(deadline_after(step.now, one.timeout).value_or(time_point::max()));
  one.until = until;
  const duration left =
      until == time_point::max() ? duration::max() : std::max<duration>(until - step.now, std::chrono::milliseconds{1});
  const auto ask_shards = [&](kind what, duration timeout) {
    const time_point deadline = deadline_after(step.now, timeout).value_or(time_point::max());
    step.act(action::call_shards{one.call, {what, deadline, one.node, one.size, one.recovery}});
  };
  switch (one.reached) {
    case stage::drain_shards:
      return ask_shards(one.undoes ? kind::cancel_drain : kind::drain, std::min(left, call_options::default_timeout));
    case stage::undrain_root: return root.drain.begin(one.call, one.node, {.undo = true, .timeout = left}, step.now);
    case stage::recover_shards:
      if (one.recovery.ignores_other_keys || step.lives.key_mismatches().empty())
        return ask_shards(kind::recover, left);
      // A shard whose replicas merely have other keys would look lost.
      return step.out.results.push_back(
          {.call = one.call,
           .error = errc::unknown_key,
           .recovery = {recovery_kind::none, explain_failed_recovery(errc::unknown_key)}});
    case stage::check_shards: return ask_shards(kind::check_stop, one.timeout);
    case stage::check_root: return root.stops.begin(one.call, one.timeout);
    case stage::check_resize: {
      const resize_verdict verdict = check_resize_arguments(one.size, one.how, step.settings.has_own_chain);
      if (!verdict.error) return ask_shards(kind::check_resize, left);
      const std::size_t copies = step.facts.chains.copies;
      return step.out.results.push_back(
          {.call = one.call, .error = verdict.error, .resized = {copies, copies, verdict.reason}});
    }
    case stage::resize_root:
      one.how.timeout = left;
      return root.resize.begin(resize_of_root(one.call, one.size, one.how));
    case stage::resize_shards: return ask_shards(kind::resize, left);
    case stage::confirm_root: return root.resize.begin_confirm(one.call, left, one.root_size, one.how.keep);
    case stage::await_shards:
    case stage::recheck_shards: return ask_shards(kind::check_settled, std::min(left, settled_poll_timeout));
    case stage::await_root: return root.resize.begin_wait(one.call, left, one.root_size, one.how.keep);
    case stage::done: break;
  }
  ARTILLERY_INVARIANT(one.reached != stage::done);
}

void operator_sequence::take_results(node_step& step) {
  for (call_result& each : std::exchange(step.out.results, {})) {
    if (!end_stage(each, step)) step.out.results.push_back(std::move(each));
  }
}

bool operator_sequence::end_stage(const call_result& result, node_step& step) {
  const auto one = std::ranges::find(calls_, result.call, &open_call::call);
  if (one == calls_.end()) return false;
  ARTILLERY_INVARIANT(!one->begins_at);
  const bool is_wait = one->reached == stage::await_shards || one->reached == stage::recheck_shards;
  if (is_wait && keeps_waiting(*one, result, step)) return true;
  if (!is_wait) note_result(*one, result, step.settings);
  one->reached = one->result.error ? stage::done : after(*one, step.settings);
  one->begins_at = step.now;
  if (one->reached != stage::done) {
    step.wake_at(step.now + duration{1});
    return true;
  }
  one->result.call = one->call;
  if (!one->result.error) one->result.resized.reason.clear();
  step.out.results.push_back(std::move(one->result));
  calls_.erase(one);
  return true;
}

void operator_sequence::note_result(open_call& one, const call_result& result, const node_settings& settings) {
  const resize_result copies = one.result.resized;
  one.result = result;
  resize_result& sizes = one.result.resized;
  if (one.reached == stage::resize_root) one.root_size = sizes.size;
  // The caller has asked for a number of copies, so the root's size is not reported.
  if (one.reached == stage::resize_root || one.reached == stage::confirm_root || one.reached == stage::await_root)
    sizes = {copies.size, copies.former_size, sizes.reason};
  if (one.reached != stage::resize_shards) return;
  if (!result.error) sizes.size = one.size;
  if (!result.error || !settings.has_own_chain) return;
  // The size of the root is already stored, so no error may claim that nothing has changed.
  sizes.reason = "the root has its new size, but the number of copies is not confirmed, so retry the resize: " +
                 (sizes.reason.empty() ? result.error.message() : sizes.reason);
  if (result.error != errc::busy && result.error != errc::not_running) one.result.error = errc::outcome_unknown;
}

/// Takes one look at the shards. Returns true if the call looks again.
bool operator_sequence::keeps_waiting(open_call& one, const call_result& result, node_step& step) {
  std::string& reason = one.result.resized.reason;
  if (!result.error && one.size != 0 && result.resized.size != one.size) {
    reason = "a later resize to " + std::to_string(result.resized.size) + " has replaced this one";
    one.result.error = errc::busy;
    return false;
  }
  if (!result.error && (result.text.empty() || mutant(node_mutation::settles_before_shards))) return false;
  if (!result.error || reason.empty())
    reason = result.error ? "the placement table does not answer: " + result.error.message() : result.text;
  const time_point until = one.until.value();
  if (step.now >= until) {
    one.result.error = errc::timed_out;
    return false;
  }
  one.reached = stage::await_shards;
  one.begins_at = std::min(step.now + settled_poll_interval, until);
  step.wake_at(*one.begins_at);
  return true;
}

}  // namespace artillery::detail
