// Transactions, commands, sessions and uploads at the head, and the records with which it erases what has expired.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "replication/core.hpp"
#include "replication/model/evaluation.hpp"
#include "replication/mutant.hpp"
#include "replication/wire/record_limits.hpp"

namespace artillery::replication {
namespace {

/// Pause between two records of expired objects, in which other requests are handled.
constexpr duration expiry_pause = std::chrono::microseconds{60};
/// Pause if the chain or the store takes no such record.
constexpr duration expiry_retry_pause = std::chrono::milliseconds{10};

}  // namespace

/// Returns how many effects this replica and all behind it take in one record; 0 if that is not known yet.
std::size_t core::effects_taken() const noexcept {
  if (has_successor()) return static_cast<std::size_t>(std::min<std::uint64_t>(behind_.effects_max, effects_max));
  std::size_t least = effects_max;
  for (const learner_feed& each : feeds_) least = std::min(least, effects_of_version(each.version));
  return least;
}

head_state core::newest_state(const step_context& at) const {
  return {.objects = at.objects,
          .direct = at.direct,
          .lifetimes = lifetimes_,
          .config = config_,
          .next = {epoch(), log_.last_seq() + 1},
          .now = at.now,
          .value_size_max = static_cast<std::size_t>(takes().size),
          .effects_max = std::max(effects_taken(), effects_of_older_max)};
}

void core::write_plan_of(const asker& who, const write_request& request, const step_context& at) {
  // The record shares a small plan. Without a copy, it would keep the stream from reusing its buffer.
  const auto plan = decode_plan(request.value.size() <= inline_value_max ? bytes::copy(request.value) : request.value);
  if (!plan) return answer_write(who, reply_status::invalid, {}, at);
  record next{.seq = log_.last_seq() + 1,
              .epoch = epoch(),
              .session = request.session,
              .number = request.number,
              .lowest = request.lowest,
              .result = {},
              .effects = {}};
  // Do not run a command while no record is taken at all.
  if (!window_takes(next)) return refuse_busy(who, at);
  const head_state state = newest_state(at);
  evaluate_plan(*plan, state, appends_, random_, next);
  if (std::string text = objection_of_older(state.effects_max, state.value_size_max, next); !text.empty()) {
    if (effects_taken() == 0) return refuse_busy(who, at);
    refuse_plan({errc::too_large, std::move(text)}, next);
  }
  if (!window_takes(next)) return refuse_busy(who, at);
  if (next.outcome.view().front() != std::byte{0}) {
    ++counters_.refused_requests;
  } else if (!next.result.applied) {
    ++counters_.failed_conditions;
  }
  take_write(who, request.is_acked_by_head, std::move(next), at);
}

/// A plain write ends the lifetime of its object.
void core::drop_terms(record& next, const step_context& at) const {
  if (next.effects.empty()) return;
  object_effect& effect = next.effects.front();
  if (lifetimes_.short_deadline(at.direct, effect.key) != duration{0}) effect.deadline = duration{0};
  if (lifetimes_.find(effect.key) == nullptr) return;
  const head_state state = newest_state(at);
  draft cleanup{state};
  cleanup.drop_terms(effect.key, effect.what == object_effect::kind::put);
  cleanup.finish(next);
}

std::optional<time_point> core::expiry_due_at() const noexcept {
  if (mutant(mutation::new_head_never_expires) && epoch() > 2) return std::nullopt;
  const auto work = is_head() ? lifetimes_.next_work_at() : std::nullopt;
  return work ? std::optional{std::max(*work, expiry_pause_until_)} : std::nullopt;
}

void core::tend_expiry(const step_context& at) {
  const auto due = expiry_due_at();
  if (!due || at.now < *due) return;
  expiry_pause_until_ = at.now + expiry_retry_pause;
  record next{.seq = log_.last_seq() + 1, .epoch = epoch(), .result = {}, .effects = {}};
  if (!window_takes(next)) return;
  try {
    evaluate_expiry(newest_state(at), next);
    if (next.effects.empty() || !window_takes(next)) return;
    const auto expired = std::count_if(next.effects.begin(), next.effects.end(),
                                       [](const object_effect& each) { return each.cause() == change::kind::expire; });
    take(std::move(next), {}, at);
    counters_.expired_objects += static_cast<std::uint64_t>(expired);
    expiry_pause_until_ = at.now + expiry_pause;
  } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): the driver logs it, and the record is tried again
  }
}

}  // namespace artillery::replication
