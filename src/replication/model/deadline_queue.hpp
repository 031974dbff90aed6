#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Keys by their deadlines. A deadline is rounded up to a multiple of `step`. So objects expire in groups, and the keys
/// of a group share their memory.
class deadline_queue {
public:
  static constexpr duration step = std::chrono::milliseconds{4};

  /// `ticket` is not below that of any earlier call. `key` is not empty.
  void add(duration deadline, std::uint64_t ticket, std::string_view key);
  /// Takes the arguments of an earlier `add`.
  void remove(duration deadline, std::uint64_t ticket, std::string_view key);

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Returns the time at which the first keys are due.
  [[nodiscard]] std::optional<duration> first_due() const noexcept {
    return groups_.empty() ? std::nullopt : std::optional{groups_.begin()->first};
  }
  /// Calls `visit(key)` for each key that is due at `time`, until it returns false. Earlier groups come first.
  template <class Visit>
  void visit_due(duration time, Visit visit) const {
    for (auto next = groups_.begin(); next != groups_.end() && next->first <= time; ++next) {
      const group& due = next->second;
      for (std::size_t i = due.first; i < due.entries.size(); ++i) {
        if (!due.entries[i].is_removed && !visit(due.key_of(due.entries[i]))) return;
      }
    }
  }

private:
  struct entry {
    std::uint64_t ticket = 0;
    std::size_t offset = 0;  // in the group's keys
    std::uint32_t size = 0;
    bool is_removed = false;
  };
  struct group {
    std::vector<entry> entries;  // by ticket
    std::string keys;
    std::size_t first = 0;   // all entries before this one are removed
    std::size_t left = 0;    // number of entries that are not removed
    std::size_t sorted = 0;  // from `first` up to this one, entries of the same ticket are ordered by key

    [[nodiscard]] std::string_view key_of(const entry& one) const noexcept { return {&keys[one.offset], one.size}; }
    void add(std::uint64_t ticket, std::string_view key);
    [[nodiscard]] entry& find(std::uint64_t ticket, std::string_view key);
    void sort();
    void compact();
  };

  std::map<duration, group> groups_;
  std::size_t size_ = 0;
};

}  // namespace artillery::replication
