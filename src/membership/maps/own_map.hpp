#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <system_error>
#include <vector>

#include "membership/maps/versioned_map.hpp"
#include "membership/step_context.hpp"

namespace artillery::membership {

/// The writes of this node. With a file, a version is published only after it was saved (M4). One save runs at a time,
/// and has all writes that waited.
class own_map {
public:
  static constexpr std::size_t writes_waiting_max = 4'096;

  void restore(versioned_map saved);
  [[nodiscard]] std::error_code write(std::uint64_t call, std::span<const map_change> changes,
                                      std::optional<duration> ttl, const step_context& step);
  /// After an error, all writes that wait fail, since they build on each other.
  void saved(std::error_code error, const step_context& step);
  /// A reader has seen writes of this generation that the restored file lacks (M8).
  void on_refusal(std::uint64_t generation) noexcept;
  /// Erases expired keys, begins the next save, and follows the boot of this node.
  void poll(const step_context& step);
  /// Reports the writes that have ended. Call this after `stable()` was published, so that their callers can read it.
  void report(const step_context& step);

  /// Returns the newest version that others may see.
  [[nodiscard]] const versioned_map& stable() const noexcept { return stable_; }
  [[nodiscard]] bool is_saving() const noexcept { return !waiting_.empty() || saving_ != nullptr; }
  void add_deadlines(earliest_deadline& first) const noexcept { first.add(upkeep_at_); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void follow_boot(const step_context& step);
  [[nodiscard]] std::optional<time_point> next_upkeep(const step_context& step) const noexcept;
  void keep_up(const step_context& step);
  void save(const step_context& step);
  void finish(std::size_t count, std::error_code error);

  versioned_map stable_;
  shared_map saving_;
  versioned_map newest_;
  std::deque<std::uint64_t> waiting_;
  std::size_t calls_in_save_ = 0;
  bool is_file_in_doubt_ = false;            // the last save has failed, but may have replaced the file
  std::uint64_t refused_ = 0;                // a generation that must end
  time_point retry_at_ = time_point::min();  // no upkeep before this time, since a save has failed
  std::optional<time_point> upkeep_at_;
  std::vector<finished_write> finished_;
};

}  // namespace artillery::membership
