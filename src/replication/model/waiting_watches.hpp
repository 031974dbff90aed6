#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/model/query.hpp"
#include "replication/watermark_queries.hpp"

namespace artillery::replication {

/// The queries for changes that a replica holds until there is one. A held watch has seen everything that is committed.
class waiting_watches {
public:
  /// A watch that is to be answered. There is no change for it up to the record `after`.
  struct due_watch {
    waiting_read read;
    std::uint64_t after = 0;
  };

  /// `history_added`: see `change_history::added`.
  void hold(waiting_read read, std::uint64_t history_added, time_point now);
  /// The record `seq` is committed, and has changed this object.
  void wake(std::string_view key, std::uint64_t seq);
  void wake_all(std::uint64_t commit);
  /// Wakes some watches that are held for `poll_hold_max`, or since the history had `added_before` bytes. They learn
  /// the present position, from which they can continue at another replica.
  void wake_idle(std::uint64_t added_before, std::uint64_t commit, time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  [[nodiscard]] std::vector<due_watch> take_due() noexcept { return std::exchange(due_, {}); }

  void cancel(const asker& who);
  void forget(std::uint64_t stream);
  [[nodiscard]] std::size_t size() const noexcept { return held_.size() + due_.size(); }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }

private:
  struct held_watch {
    waiting_read read;
    std::uint64_t history_added = 0;
    time_point since;
  };

  waiting_read release(std::uint64_t number);

  std::map<std::uint64_t, held_watch> held_;  // by a number that rises
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> by_asker_;
  /// By what all keys of the range begin with. A change looks up its key's prefix of each length in use.
  std::map<std::string, std::set<std::uint64_t>, std::less<>> by_prefix_;
  std::map<std::size_t, std::size_t> prefix_sizes_;  // and how many prefixes have each
  std::vector<due_watch> due_;
  std::uint64_t next_number_ = 0;
  time_point pause_until_{};  // of `wake_idle`
};

}  // namespace artillery::replication
