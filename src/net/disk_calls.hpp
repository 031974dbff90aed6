#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <system_error>

#include "net/serial_worker.hpp"
#include "net/strand.hpp"

namespace artillery::net {

/// Runs calls that wait for a disk on a `serial_worker`, so that a slow disk does not block an executor.
/// Thread safety: use it on its strand.
class disk_calls {
public:
  /// A call that has run for this long hangs: `wait` abandons it.
  static constexpr std::chrono::milliseconds default_timeout{5000};

  explicit disk_calls(strand on, std::chrono::milliseconds timeout = default_timeout);
  disk_calls(const disk_calls&) = delete;
  disk_calls& operator=(const disk_calls&) = delete;
  ~disk_calls() { static_cast<void>(wait()); }

  /// Calls `work`, destroys it, and then posts `done` with its result. `work` must own everything that it uses, and
  /// must hold no executor: it may end after the execution context. If no thread can be started, it runs on this one.
  void run(std::function<std::error_code()> work, std::function<void(std::error_code)> done);
  /// Blocks until all calls have ended, or one of them hangs. Returns the result of the last call, or
  /// `std::errc::timed_out`. For the end of a run.
  std::error_code wait();

private:
  strand strand_;
  std::chrono::milliseconds timeout_;
  serial_worker worker_;
  std::shared_ptr<std::error_code> last_result_;
};

}  // namespace artillery::net
