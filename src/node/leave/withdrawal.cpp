#include "node/leave/withdrawal.hpp"

#include <utility>

#include "node/knobs.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// No event reports the end of a term.
constexpr duration resignation_interval = std::chrono::milliseconds{10};

}  // namespace

bool withdrawal::resign(node_step& step) {
  if (!step.facts.log || !step.settings.has_replica() || mutant(node_mutation::leaves_as_leader)) return true;
  if (!resigned_at_) step.act(action::resign{true});
  resigned_at_ = resigned_at_.value_or(step.now);
  if (step.facts.log->leader != step.settings.id) return true;
  if (knobs::resignation_max.reached_if(step.now >= *resigned_at_ + knobs::resignation_max.value())) return true;
  step.wake_at(step.now + resignation_interval);
  return false;
}

bool withdrawal::retire(node_step& step) {
  if (!retired_at_) step.act(action::retire{});
  retired_at_ = retired_at_.value_or(step.now);
  messages_.ask_to_be_dropped(step);
  return step.has_reached(*retired_at_ + removal_wait_max);
}

void withdrawal::keep_waiting(node_step& step) {
  if (resigned_at_ || retired_at_) undo(step);
  messages_.say_waiting(step);
}

void withdrawal::undo(node_step& step) {
  if (std::exchange(resigned_at_, std::nullopt)) step.act(action::resign{false});
  if (std::exchange(retired_at_, std::nullopt)) step.act(action::cancel_retire{});
  messages_.say_stay(step);
}

}  // namespace artillery::detail
