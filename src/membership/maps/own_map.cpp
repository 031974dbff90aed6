#include "membership/maps/own_map.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/assert.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

void own_map::restore(versioned_map saved) {
  newest_ = std::move(saved);
  stable_ = newest_;
}

void own_map::follow_boot(const step_context& step) {
  const std::uint64_t owner = step.self.name().value;
  if (newest_.head().generation == 0) restore({owner, step.self.boot()});
  for (versioned_map* each : {&stable_, &newest_}) each->restamp(owner, step.self.boot());
}

std::error_code own_map::write(std::uint64_t call, std::span<const map_change> changes, std::optional<duration> ttl,
                               const step_context& step) {
  if (ttl && !validate_map_ttl(*ttl).empty()) return errc::invalid_argument;
  if (waiting_.size() >= writes_waiting_max) return errc::would_overflow;
  if (const auto error = newest_.write(changes, ttl ? step.now + *ttl : no_expiry)) return error;
  newest_.collect(step.settings.map_tombstones_max);
  ++step.counted.map_writes;
  waiting_.push_back(call);
  return {};
}

void own_map::saved(std::error_code error, const step_context& step) {
  ARTILLERY_INVARIANT(saving_ != nullptr);
  if (mutant(map_mutation::ignores_failed_saves)) error = {};
  is_file_in_doubt_ = error && !mutant(map_mutation::trusts_file_after_error);
  if (error) {
    newest_ = stable_;
    retry_at_ = step.now + step.settings.probe_interval;
  } else {
    stable_ = *saving_;
  }
  saving_.reset();
  finish(error ? waiting_.size() : calls_in_save_, error);
}

void own_map::on_refusal(std::uint64_t generation) noexcept {
  const map_head& head = stable_.head();
  if (generation == head.generation && generation != head.stamp.boot && !mutant(map_mutation::ignores_refusals))
    refused_ = generation;
}

void own_map::poll(const step_context& step) {
  follow_boot(step);
  const bool needs_upkeep = has_expired(next_upkeep(step), step.now);
  if (needs_upkeep) keep_up(step);
  if (saving_ == nullptr && (needs_upkeep || !waiting_.empty())) save(step);
  upkeep_at_ = next_upkeep(step);
}

/// Upkeep is a change that no call has requested: a new generation, or the erasure of expired keys.
std::optional<time_point> own_map::next_upkeep(const step_context& step) const noexcept {
  if (saving_ != nullptr) return std::nullopt;
  if (refused_ != 0 && refused_ == newest_.head().generation) return retry_at_;
  const time_point expiry = newest_.entries().next_expiry();
  if (expiry == no_expiry || !step.self.is_running() || mutant(map_mutation::keeps_expired_keys)) return std::nullopt;
  return std::max(expiry, retry_at_);
}

void own_map::keep_up(const step_context& step) {
  if (refused_ == newest_.head().generation) newest_.renew_generation();
  if (newest_.entries().next_expiry() <= step.now) newest_.erase_expired(step.now);
  newest_.collect(step.settings.map_tombstones_max);
}

void own_map::save(const step_context& step) {
  if (step.settings.map_file.empty() || (newest_.head().stamp == stable_.head().stamp && !is_file_in_doubt_)) {
    stable_ = newest_;
    return finish(waiting_.size(), {});
  }
  saving_ = std::make_shared<const versioned_map>(newest_);
  if (mutant(map_mutation::publishes_unsaved)) stable_ = newest_;
  calls_in_save_ = waiting_.size();
  step.notices.emplace_back(map_to_save{saving_});
}

void own_map::finish(std::size_t count, std::error_code error) {
  for (; count > 0; --count, waiting_.pop_front()) finished_.push_back({waiting_.front(), error});
}

void own_map::report(const step_context& step) {
  for (const finished_write& each : finished_) step.notices.emplace_back(each);
  finished_.clear();
}

void own_map::hash(detail::state_hash& into, time_point now) const {
  into.add(stable_.head().stamp.version).add(newest_.head().stamp.version).add(newest_.entries().checksum());
  into.add(waiting_.size()).add(saving_ == nullptr ? 0 : calls_in_save_).add(is_file_in_doubt_);
  into.add(refused_).add(upkeep_at_, now);
}

}  // namespace artillery::membership
