#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/bind_cancellation_slot.hpp>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <type_traits>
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

  /// Runs `work`, an `asio::awaitable<void>`, while the lock is held. Cancels the work when `async_wait_lost` would
  /// complete. Releases the lock when the work has ended, also by an exception. The work runs on a strand of the
  /// handler's executor. Include `<asio/co_spawn.hpp>`. Destroying this object counts as a loss.
  /// Completes: after the release, with the loss if there was one. If the lock was not acquired, or its session has
  /// ended, the work does not start.
  /// Signature: void(std::exception_ptr, std::optional<lock_loss>).
  /// Errors: the exception of the work, except for `operation_aborted` after a loss. If the work has succeeded without
  /// a loss: a `std::system_error` with the error of `async_release`.
  /// Cancellation: all types. It cancels the work.
  template <class Work, class Token>
  auto async_hold(Work work, Token&& when_over) {
    return asio::async_initiate<Token, hold_signature>(hold_initiation{*this}, when_over, std::move(work));
  }

  /// Waits until the holder must stop its work, as `object_operations::async_wait_lock_lost` does with
  /// `lock_options::grace`. Keep this object until the work has stopped. In a coroutine, use `async_hold`: Asio's `||`
  /// would keep waiting for this call after the work has thrown.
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
  friend class locked_work;
  using loss_completion = detail::completion<void(std::error_code, lock_loss)>;
  using hold_signature = void(std::exception_ptr, std::optional<lock_loss>);
  using work_handler = asio::cancellation_slot_binder<std::function<void(std::exception_ptr)>, asio::cancellation_slot>;
  using work_starter = std::function<void(const asio::any_io_executor&, work_handler)>;

  struct hold_initiation {
    using executor_type = asio::any_io_executor;

    explicit hold_initiation(const held_lock& of)
        : executor{of.executor_}, holder{of.session_.binding_}, name{of.key_}, fence{of.token_}, grace{of.grace_} {}
    [[nodiscard]] executor_type get_executor() const noexcept { return executor; }

    template <class Handler, class Work>
    void operator()(Handler&& handler, Work work) const {
      executor_type on = executor;
      // The executor of a future, for example, cannot run a coroutine.
      using own_executor = asio::associated_executor_t<std::decay_t<Handler>, executor_type>;
      if constexpr (asio::can_query_v<own_executor, asio::execution::context_t>)
        on = asio::get_associated_executor(handler, executor);
      const auto start = [kept = std::make_shared<Work>(std::move(work))](const executor_type& at, work_handler then) {
        co_spawn(at, std::move(*kept), std::move(then));
      };
      begin(on, start, detail::completion<hold_signature>::of_call(std::forward<Handler>(handler), executor));
    }
    void begin(const executor_type& on, work_starter start, detail::completion<hold_signature> done) const;

    executor_type executor;
    std::shared_ptr<session_binding> holder;
    bytes name;
    version fence;
    duration grace;
  };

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
