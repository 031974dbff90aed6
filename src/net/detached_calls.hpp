#pragma once

#include <asio/execution_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <system_error>

#include "net/strand.hpp"

namespace artillery::net {

/// Runs calls that may block for a long time, such as the look-up of a host name, on threads of its own.
///
/// The threads are detached, and hold nothing that belongs to the execution context. So a call that still blocks delays
/// neither the destructor of the context nor the end of the program. Its result is then dropped. Each execution context
/// has one object of this class, which `run` creates.
class detached_calls final : public asio::execution_context::service {
public:
  static const asio::execution_context::id id;
  /// Number of threads for `run` in each execution context, and again for `run_lookup`. Further calls wait until a
  /// thread is free.
  static constexpr std::size_t threads_max = 4;

  explicit detached_calls(asio::execution_context& owner);
  ~detached_calls() override;

  /// Calls `work` on another thread, then posts `done` to `on`. If `work` throws an exception, `done` is posted, too.
  /// `work` must own everything that it uses, and must hold no executor, since it may end after the execution context.
  /// Returns an error if no thread can be started. Then neither function is called.
  [[nodiscard]] static std::error_code run(const strand& on, std::function<void()> work, std::function<void()> done);
  /// The same for a call that asks a name server. If that does not answer, only other look-ups wait.
  [[nodiscard]] static std::error_code run_lookup(const strand& on, std::function<void()> work,
                                                  std::function<void()> done);
  /// The same on a thread that runs only this call, so that it neither waits for other calls nor delays them. The
  /// caller must limit the number of its calls.
  [[nodiscard]] static std::error_code run_alone(const strand& on, std::function<void()> work,
                                                 std::function<void()> done);
  /// Returns a job that does the same on the thread that calls it. Call the job once.
  [[nodiscard]] static std::function<void()> package(const strand& on, std::function<void()> work,
                                                     std::function<void()> done);

private:
  struct calls;

  void shutdown() override;

  const std::shared_ptr<calls> calls_;
};

}  // namespace artillery::net
