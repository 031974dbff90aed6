#include "membership/maps/own_map.hpp"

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

std::error_code own_map::write(std::uint64_t call, std::span<const map_change> changes, const step_context& step) {
  if (waiting_.size() >= writes_waiting_max) return errc::would_overflow;
  if (const auto error = newest_.write(changes)) return error;
  newest_.collect(step.settings.map_tombstones_max);
  ++step.counted.map_writes;
  waiting_.push_back(call);
  return {};
}

void own_map::saved(std::error_code error) {
  ARTILLERY_INVARIANT(saving_ != nullptr);
  if (mutant(map_mutation::ignores_failed_saves)) error = {};
  is_file_in_doubt_ = error && !mutant(map_mutation::trusts_file_after_error);
  if (error) {
    newest_ = stable_;
  } else {
    stable_ = *saving_;
  }
  saving_.reset();
  finish(error ? waiting_.size() : calls_in_save_, error);
}

void own_map::poll(const step_context& step) {
  follow_boot(step);
  if (waiting_.empty() || saving_ != nullptr) return;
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

void own_map::hash(detail::state_hash& into) const {
  into.add(stable_.head().stamp.version).add(newest_.head().stamp.version).add(newest_.entries().checksum());
  into.add(waiting_.size()).add(saving_ == nullptr ? 0 : calls_in_save_).add(is_file_in_doubt_);
}

}  // namespace artillery::membership
