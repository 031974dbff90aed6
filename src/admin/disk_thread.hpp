#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>

namespace artillery::admin {

/// Runs the changes of one file on another thread, in order. A disk that hangs then blocks neither the node nor the
/// agent's exit.
class disk_thread {
public:
  /// A change that has run for `timeout` hangs. The default is the same as for the node's own files.
  disk_thread(asio::any_io_executor executor, std::function<void()> on_abandon,
              std::chrono::milliseconds timeout = std::chrono::seconds{5});
  disk_thread(const disk_thread&) = delete;
  disk_thread& operator=(const disk_thread&) = delete;
  /// Waits for all changes. If one hangs, drops its completion and all later changes, and calls `on_abandon`.
  ~disk_thread();

  /// Calls `work`, and then posts `done` with its exception, if any. `work` must own everything that it uses from its
  /// first access to the disk on. If no thread can be started, it runs on this one.
  void run(std::function<void()> work, std::function<void(std::exception_ptr)> done);

private:
  struct queue;

  asio::any_io_executor executor_;
  std::function<void()> on_abandon_;
  std::chrono::milliseconds timeout_;
  std::shared_ptr<queue> queue_;  ///< shared with the thread
};

}  // namespace artillery::admin
