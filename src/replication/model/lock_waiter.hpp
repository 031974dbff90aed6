#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>
#include <variant>

#include "replication/model/query.hpp"

namespace artillery::replication {

/// Decides how a session gets a lock. Only the lock's object excludes others. A queue decides who tries to write it.
///
/// Each waiter has an entry in the queue, which ends with its session. The key of the entry has a ticket above those
/// of all entries that the waiter has seen, as in Lamport's bakery algorithm. A waiter watches the entry before its
/// own, and the first one watches the lock. So a release wakes one waiter.
///
/// An entry can outlive its waiter, for example if a write arrives after its timeout. So if the lock stays free, a
/// waiter evicts the entries before its own. A waiter that was only slow writes its entry again, with the same ticket.
class lock_waiter {
public:
  /// Time between two reads of the lock, the entry and the session. They also replace a watch that fails.
  static constexpr duration check_interval = std::chrono::seconds{1};
  static constexpr duration retry_pause = std::chrono::milliseconds{50};
  /// A waiter evicts after this many checks, and one more for each entry before its own. So the second waiter acts
  /// before the third, and is not evicted itself.
  static constexpr std::size_t stalled_checks_min = 2;
  static constexpr std::size_t evicted_at_once_max = 16;

  using request = std::variant<query, transaction>;
  struct ending {
    std::error_code error{};
    version token{};
  };

  lock_waiter(bytes key, bytes value, session_id session);

  // Call these two at the start, at `next_deadline`, and after each other input. Send what they return, and queries
  // with strong consistency. One request and one watch are on their way at most.

  /// Pass the result of a query to `on_read`, and that of a transaction to `on_write`. After the end, one more request
  /// may follow, which leaves the queue.
  [[nodiscard]] std::optional<request> next_request(time_point now);
  /// Pass the result to `on_watch`. After the end, cancel the query.
  [[nodiscard]] std::optional<query> next_watch();

  // `error` may be any error of the call, or the result's refusal.
  void on_read(std::error_code error, const objects_result& found, time_point now);
  void on_write(std::error_code error, const write_result& result, time_point now);
  void on_watch(std::error_code error, const query_result& result, time_point now);
  /// Stops waiting. A request that is on its way may still take the lock.
  void give_up(std::error_code why) { end({why}); }
  /// Call this after the end. Further requests release the lock if this waiter has taken it. `held_before` is the
  /// highest `seq` of the tokens that the session had before this waiter began.
  void undo(std::uint64_t held_before);

  /// Set once the session holds the lock, or the wait has failed. It never changes again.
  [[nodiscard]] const std::optional<ending>& ended() const noexcept { return ended_; }
  /// Nothing while a request is on its way, and after the end unless `undo` has work left.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  enum class step : std::uint8_t {
    find_last,      // scans for the highest ticket
    take_or_enter,  // the queue was empty
    enter,
    check,
    find_first,  // the lock was free
    find_previous,
    evict,
    take,
    find_own,  // after `undo`
    release
  };
  struct watched {
    bytes key;
    version after;
  };
  /// The same entry was the first one at several checks in a row, and the lock was free.
  struct stall {
    bytes first{};
    std::size_t checks = 0;
    time_point counted_at{};
    transaction eviction{};
  };

  [[nodiscard]] request request_of_step() const;
  /// Returns whether the answer is to be used.
  [[nodiscard]] bool accept_answer(std::error_code error, time_point now);
  [[nodiscard]] bool is_undoing() const noexcept { return is_undone_ && may_have_lock_; }
  void on_undo_answer(std::error_code error, const entry* lock, time_point now);
  void on_last(const objects_result& found);
  void on_check(const objects_result& found, time_point now);
  void on_first(const objects_result& found, time_point now);
  void on_previous(const objects_result& found, time_point now);
  /// Waits for the watch and the next check. If there is no watch, finds out what to watch first.
  void keep_waiting(time_point now);
  void check_later(time_point now);
  void end(const ending& how);

  bytes key_;
  bytes value_;
  session_id session_;
  key_range queue_;
  bytes entry_;  // its key; empty until the ticket is chosen
  step step_ = step::find_last;
  time_point due_at_ = time_point::min();
  bool is_asking_ = false;
  bool may_have_entry_ = false;
  bool may_have_lock_ = false;  // by a write of this waiter
  bool is_undone_ = false;
  std::uint64_t began_at_ = 0;  // all writes of this waiter have a higher `seq`
  version own_token_{};
  std::optional<version> held_at_;  // position at which the last check found the lock held
  std::optional<watched> watched_;
  bool is_watching_ = false;
  bool is_woken_ = false;  // the watch has reported a change since the last check began
  stall stall_;
  std::optional<ending> ended_;
};

}  // namespace artillery::replication
