#pragma once

#include <chrono>
#include <optional>
#include <system_error>
#include <utility>

#include "artillery/replication/lock_loss.hpp"
#include "replication/model/query.hpp"

namespace artillery::replication {

/// Decides when the holder of a lock must stop its work. It reads the lock's object and then watches it, and reads
/// again whenever the watch fails. The session is renewed by a `session_keeper`, since it may hold several locks.
class lock_holder {
public:
  /// Time between two reads at least. If the replicas keep no history, every watch fails at once.
  static constexpr duration read_interval = std::chrono::milliseconds{500};

  /// `token`: the version with which `session` has taken the lock. `grace`: the time that the work needs to stop.
  lock_holder(bytes key, const version& token, session_id session, duration grace) noexcept
      : key_{std::move(key)}, token_{token}, session_{session}, grace_{grace} {}

  /// Call this at the start, at `next_deadline`, after `on_answer`, and when the session ends. `open_until` is that of
  /// the session's keeper. If it returns a query (a read or a watch), send that with strong consistency, and pass its
  /// result to `on_answer`. Only one query is on its way at a time.
  [[nodiscard]] std::optional<query> advance(time_point open_until, time_point now);
  /// `error` may be any error of the call, or the result's refusal.
  void on_answer(std::error_code error, const query_result& result, time_point now);

  /// Once this is set, the work must begin to stop, and must have stopped at `stop_by`. It never changes again.
  [[nodiscard]] const std::optional<lock_loss>& loss() const noexcept { return loss_; }
  /// Nothing after the loss.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  void on_read(const objects_result& found, time_point now);
  void on_changes(const query_result& result, time_point now);

  bytes key_;
  version token_;
  session_id session_;
  duration grace_;
  std::optional<version> watch_after_;  // the lock was held at this position; not set: a read comes next
  time_point read_at_ = time_point::min();
  time_point stop_at_{};
  bool is_asking_ = false;
  std::optional<lock_loss> loss_;
};

}  // namespace artillery::replication
