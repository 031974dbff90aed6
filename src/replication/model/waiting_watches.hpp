#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/model/query.hpp"
#include "replication/reads/watermark_queries.hpp"

namespace artillery::replication {

/// A query for changes at a replica.
struct open_watch {
  waiting_read read;
  version position;        ///< that the client has: of the query, or of the last answer
  std::uint64_t seen = 0;  ///< the client has all changes up to this record
  std::size_t window = 0;  ///< what is left of the query's
};

/// The queries for changes that a replica holds. Watches of the same range are kept together, since they get the same
/// answers.
class waiting_watches {
public:
  /// `history_added`: see `change_history::added`.
  void hold(open_watch watch, std::uint64_t history_added, time_point now);
  /// The record `seq` is committed, and has changed this object.
  void note_change(std::string_view key, std::uint64_t seq);
  [[nodiscard]] bool has_changes() const noexcept { return !changed_.empty(); }
  /// Passes each watch whose range has changed to `push`. Those for which it returns false are due.
  void offer_changes(const std::function<bool(open_watch&)>& push);

  void wake_all(std::uint64_t commit);
  /// Wakes some watches that are held for `poll_hold_max`, or since the history had `added_before` bytes. They learn
  /// the present position, from which they can continue at another replica.
  void wake_idle(std::uint64_t added_before, std::uint64_t commit, time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  /// Returns the watches that are to get their last answer.
  [[nodiscard]] std::vector<open_watch> take_due() noexcept { return std::exchange(due_, {}); }

  void cancel(own_requests which);
  void forget(std::uint64_t stream);
  [[nodiscard]] std::size_t size() const noexcept { return held_.size() + due_.size(); }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }

private:
  struct group {
    std::map<std::uint64_t, open_watch> watches;  // by their numbers
    std::optional<std::uint64_t> changed_after;   // if the range has changed since the last offer
  };
  struct by_bounds {
    bool operator()(const key_range& a, const key_range& b) const noexcept {
      return std::pair{a.from().text(), a.to().text()} < std::pair{b.from().text(), b.to().text()};
    }
  };
  using groups = std::map<key_range, group, by_bounds>;
  struct held_watch {
    key_range range;
    std::uint64_t history_added = 0;
    time_point since;
  };

  [[nodiscard]] group* find(const key_range& range);
  /// `commit`: no change up to this record has gone unnoticed.
  open_watch release(std::uint64_t number, std::uint64_t commit = 0);

  std::map<std::uint64_t, held_watch> held_;  // by a number that rises
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> by_asker_;
  /// By what all keys of the range begin with. A change looks up its key's prefix of each length in use.
  std::map<std::string, groups, std::less<>> by_prefix_;
  std::map<std::size_t, std::size_t> prefix_sizes_;  // and how many prefixes have each
  std::vector<key_range> changed_;
  std::vector<open_watch> due_;
  std::uint64_t next_number_ = 0;
  time_point pause_until_{};  // of `wake_idle`
};

}  // namespace artillery::replication
