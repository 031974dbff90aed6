#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <vector>

#include "artillery/clock.hpp"
#include "net/file/sync_batch.hpp"
#include "net/strand.hpp"

namespace artillery::replication {

/// Appends to the logs of many chains on one thread. A *round* writes one group to each log that was offered, syncs the
/// files in one batch, and wakes the event loop once.
///
/// Each log keeps its own thread for all other work. If a file is slow, the round *stalls*: the other logs continue on
/// their own threads, and offers are refused until that file responds. Thread-safe.
class sync_rounds : public std::enable_shared_from_this<sync_rounds> {
public:
  enum class outcome : std::uint8_t {
    done,        ///< the group is on disk, and was reported
    unfinished,  ///< the log's own thread must continue
    slow         ///< the same, and this log has delayed the round
  };

  /// A log. From `offer` until `release`, it must exist, and its own thread must not write. `log_queue` describes the
  /// other functions.
  class member {
  public:
    [[nodiscard]] virtual bool begin_append() noexcept = 0;
    [[nodiscard]] virtual std::optional<int> begin_sync() noexcept = 0;
    virtual void note_sync(std::error_code error) noexcept = 0;
    [[nodiscard]] virtual bool finish_append() noexcept = 0;
    /// Must not block. May call `offer`.
    virtual void release(outcome how) noexcept = 0;

  protected:
    ~member() = default;
  };

  /// Runs functions on the event loop, in order, and never within the call.
  using poster = std::function<void(std::function<void()>)>;

  /// Returns an object whose threads run, or null if they cannot be started.
  [[nodiscard]] static std::shared_ptr<sync_rounds> start(const net::strand& loop);
  /// Starts no threads: the caller must call `run_round` and `check_progress`.
  sync_rounds(std::unique_ptr<net::sync_batch> batch, poster post, duration slow_after);
  sync_rounds(const sync_rounds&) = delete;
  sync_rounds& operator=(const sync_rounds&) = delete;
  /// All members must have been released.
  ~sync_rounds();

  /// Adds a log to the next round, or returns false. The round begins after the handlers that are ready on the event
  /// loop, since they may offer more logs.
  [[nodiscard]] bool offer(member& log);
  /// Takes an offer back, without a call of `release`. Returns false if its round has begun.
  [[nodiscard]] bool withdraw(member& log);
  /// Runs `event` on the event loop, in order. The events of a round share one handler.
  void deliver(std::function<void()> event);
  /// Returns why the system has refused a batch. It returns an error at most once.
  [[nodiscard]] std::error_code take_refusal();
  /// A log whose last write took longer than this should not be offered.
  [[nodiscard]] duration slow_after() const noexcept { return slow_after_; }

  void run_round();
  /// Stalls the round if it is still in the same file call as at the last check.
  void check_progress();

private:
  using lock = std::unique_lock<std::mutex>;
  using members = std::vector<member*>;

  void serve();
  void watch();
  void run_events();

  // The mutex is locked. Those that take the lock release it in between.
  template <class Call>
  bool call_file(lock& guard, Call call);
  void write_groups(lock& guard);
  void sync_files(lock& guard);
  std::size_t collect(lock& guard, std::size_t count, std::optional<duration> timeout);
  void finish_groups(lock& guard);
  void stall(lock& guard);
  void release(lock& guard, member& log, outcome how);
  void release_all(lock& guard, members& logs, outcome how);
  void post_events(lock& guard);

  const poster post_;
  const duration slow_after_;

  // Only for the thread that runs rounds.
  const std::unique_ptr<net::sync_batch> batch_;
  members submitted_;
  std::vector<int> files_;  // of `to_sync_`
  std::vector<net::sync_batch::result> results_;

  std::mutex mutex_;
  // A member is in at most one of these lists, and in none during a file call.
  members offered_;
  members to_write_;
  members to_sync_;
  members to_finish_;
  members finished_;
  std::size_t held_ = 0;  // members that were offered and not released
  std::vector<std::function<void()>> events_;
  std::uint64_t calls_ = 0;
  std::uint64_t calls_checked_ = 0;
  std::error_code refusal_;  // of the last batch
  time_point retries_at_{};  // after a refusal
  bool is_in_call_ = false;
  bool is_stalled_ = false;
  bool is_refusal_taken_ = false;
  bool holds_events_ = false;
  bool are_events_posted_ = false;
  bool is_runner_due_ = false;  // it runs, or its wake-up is posted
  bool is_watching_ = false;
  bool is_ending_ = false;
  std::condition_variable runner_woken_;
  std::condition_variable watchdog_woken_;
  std::thread runner_;
  std::thread watchdog_;
};

}  // namespace artillery::replication
