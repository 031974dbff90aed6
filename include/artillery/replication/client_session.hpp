#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <memory>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/transaction.hpp"

namespace artillery::replication {

/// Options of `object_operations::async_open_session`.
class session_options {
public:
  static constexpr duration time_to_live_min = std::chrono::milliseconds{100};  ///< lowest time to live

  /// A time to live of 10 s, and no member with which the session ends.
  session_options() noexcept {}
  /// The chain ends the session if it is not renewed for this time (default: 10 s, at least `time_to_live_min`).
  /// Renewals are writes, so choose a time that is well above the duration of a failover.
  explicit session_options(duration time_to_live) noexcept : time_to_live_{time_to_live} {}

  /// Also ends the session as soon as membership reports that this member has failed or left. Membership can be wrong,
  /// so the session may then end while its owner still counts on it. A chain without `artillery::node` needs
  /// `replica::hint` for these reports.
  session_options& ends_with(const node_id& member) noexcept {
    member_ = member;
    return *this;
  }

  /// @{
  /// Returns the value that was set, or the default.
  [[nodiscard]] duration time_to_live() const noexcept { return time_to_live_; }
  [[nodiscard]] const node_id& member() const noexcept { return member_; }
  /// @}

private:
  duration time_to_live_ = std::chrono::seconds{10};
  node_id member_{};
};

class session_binding;

/// Keeps objects alive while this process runs and reaches the chain: see `ends_with`. The object renews its session
/// six times in each time to live. The destructor closes the session without waiting. If the process ends before that
/// write is sent, the session ends after its time to live.
///
/// Thread safety: all member functions may be called from any thread until the destructor begins.
class client_session {
public:
  /// An empty object, without a session. It can only be assigned to.
  client_session() noexcept {}
  /// Only the library calls this constructor. Use `object_operations::async_open_session`.
  explicit client_session(std::shared_ptr<session_binding> binding) noexcept : binding_{std::move(binding)} {}
  client_session(client_session&& other) noexcept = default;
  /// Closes this session as the destructor does, and takes over `other`.
  client_session& operator=(client_session&& other) noexcept;
  /// Closes the session without waiting. Its objects are then erased, and its locks released.
  ~client_session();

  /// Returns the id, with which any client of the chain can write objects that end with this session.
  [[nodiscard]] session_id id() const noexcept;
  /// Returns false once the session was closed, has ended, or could not be renewed before `open_until`.
  [[nodiscard]] bool is_open() const noexcept;
  /// Returns the time before which the chain does not let the session expire. Each renewal moves it. It lies in the
  /// past once `is_open` is false. It is 84 % of the time to live after the last renewal, since clocks may be slewed.
  [[nodiscard]] time_point open_until() const noexcept;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

  /// Waits until `is_open` is false. The holder of a lock needs `object_operations::async_wait_lock_lost` instead.
  /// Completes: without an error after `async_close`, otherwise with `errc::session_ended`.
  /// Signature: void(std::error_code).
  /// Cancellation: all types. The session stays open.
  template <class Token>
  auto async_wait_ended(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code)> done) { start_wait(self, std::move(done)); });
  }

  /// Ends the session. Its first 256 objects are erased in the same write, and the others right afterwards.
  /// Signature: void(std::error_code).
  /// Errors: those of a write. The session then ends after its time to live at the latest. After a timeout or an
  /// unknown outcome, the library retries in the background.
  /// Cancellation: none.
  template <class Token>
  auto async_close(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code)> done) { start_close(self, std::move(done)); });
  }

  /// Stops the renewals without closing the session, also in the destructor. Its objects and locks remain until its
  /// time to live has passed. Use this if work that relies on a lock may still run.
  void abandon();

private:
  friend class held_lock;
  friend class lock_acquirer;
  friend class object_operations;

  static void start_wait(const std::shared_ptr<session_binding>& self, detail::completion<void(std::error_code)> done);
  static void start_close(const std::shared_ptr<session_binding>& self, detail::completion<void(std::error_code)> done);

  std::shared_ptr<session_binding> binding_;
};

/// The head erases the object when the session ends.
[[nodiscard]] inline lifetime ends_with(const client_session& session) noexcept {
  return ends_with(session.id());
}

}  // namespace artillery::replication
