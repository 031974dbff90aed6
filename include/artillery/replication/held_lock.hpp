#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/replication/client_session.hpp"
#include "artillery/replication/lock_loss.hpp"

namespace artillery::replication {

/// The result of `object_operations::async_acquire_lock`: a lock, and the session that keeps it alive. Destroying the
/// object, or assigning to it, releases the lock without waiting. It must not outlive its execution context.
///
/// Thread safety: all member functions may be called from any thread until the destructor begins.
class held_lock {
public:
  /// An object without a lock and without an executor, like a moved-from one. Do not start operations on it.
  held_lock() noexcept {}

  /// Returns whether the call has acquired the lock. A later loss or release does not change the result.
  explicit operator bool() const noexcept { return session_.binding_ != nullptr && !token_.is_none(); }
  /// Returns the key of the lock's object.
  [[nodiscard]] const bytes& key() const noexcept { return key_; }
  /// Returns the fencing token, which is the version of the lock's object. Each later holder gets a higher one.
  [[nodiscard]] const version& token() const noexcept { return token_; }
  /// @{
  /// Returns the session. Objects that are written with `ends_with(lock.session())` are erased at the release. If the
  /// lock was not acquired, the session is empty or is being closed.
  [[nodiscard]] const client_session& session() const noexcept { return session_; }
  [[nodiscard]] client_session& session() noexcept { return session_; }
  /// @}
  /// Explains the error of the call, if its code does not say everything. Otherwise it is empty.
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept { return executor_; }

  /// Waits until the holder must stop its work, as `object_operations::async_wait_lock_lost` does with
  /// `lock_options::grace`. Keep this object until the work has stopped.
  /// Completes: at once if the lock was not acquired.
  /// Signature: void(std::error_code, lock_loss).
  /// Cancellation: all types. The lock stays held.
  template <class Token>
  auto async_wait_lost(Token&& when_lost) const {
    return detail::initiate<void(std::error_code, lock_loss)>(
        std::forward<Token>(when_lost), executor_,
        [holder = session_.binding_, name = key_, fence = token_, grace = grace_](loss_completion done) {
          start_wait_lost(holder, name, fence, grace, std::move(done));
        });
  }

  /// Releases the lock by closing its session. The call is idempotent, and never releases the lock of a later holder.
  /// Signature: void(std::error_code).
  /// Errors: see `client_session::async_close`.
  /// Cancellation: none.
  template <class Token>
  auto async_release(Token&& when_released) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(when_released), executor_,
        [holder = session_.binding_](detail::completion<void(std::error_code)> done) {
          start_release(holder, std::move(done));
        });
  }

private:
  friend class lock_acquirer;
  using loss_completion = detail::completion<void(std::error_code, lock_loss)>;

  static void start_wait_lost(const std::shared_ptr<session_binding>& holder, const bytes& name, const version& fence,
                              duration grace, loss_completion done);
  static void start_release(const std::shared_ptr<session_binding>& holder,
                            detail::completion<void(std::error_code)> done);

  asio::any_io_executor executor_;
  client_session session_;
  bytes key_;
  version token_{};
  duration grace_{};
  std::string problem_;
};

}  // namespace artillery::replication
