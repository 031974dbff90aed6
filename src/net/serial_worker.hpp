#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <thread>

namespace artillery::net {

/// Runs jobs that may block on another thread, one at a time and in order. Each job is destroyed before the next one
/// begins. Jobs must not throw. An owner uses either `start` or `drain_detached`. Thread safety: one call at a time,
/// but any thread may call `add`.
class serial_worker {
public:
  serial_worker();
  serial_worker(const serial_worker&) = delete;
  serial_worker& operator=(const serial_worker&) = delete;
  /// After `start`: calls `stop`, and waits for the running job. Otherwise it does not wait.
  ~serial_worker();

  /// Queues a job. It waits for `start` or `drain_detached`.
  void add(std::function<void()> job);
  /// Starts one thread for all jobs, unless it exists. The destructor joins it, so jobs may borrow their data.
  /// Throws `std::system_error`.
  void start();
  /// Runs the queued jobs on a thread that exits when none is left. They may outlast this object, so they must own
  /// their data. If no thread can be started, they run on this one.
  void drain_detached();
  /// Drops the jobs that have not begun, without waiting. No further job begins.
  void stop() noexcept;
  /// Blocks until all jobs have ended. Returns false as soon as one of them has run for `timeout`.
  [[nodiscard]] bool wait(std::chrono::milliseconds timeout);

private:
  struct queue;

  std::shared_ptr<queue> queue_;
  std::thread thread_;
};

}  // namespace artillery::net
