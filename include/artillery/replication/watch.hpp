#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/replication/queries.hpp"

namespace artillery::replication {

class watch_binding;
/// Signature of the completion handler of `watch::async_next`.
using changes_signature = void(std::error_code, change_batch);

/// Reports every committed change of a range of keys once, in the order of the chain's log. A watch continues by itself
/// after a reconnect or a failover. It queues nothing: the replicas keep the newest changes
/// (`replica_config::history_bytes_max`), and `async_next` fetches them. From the second call on, a replica pushes up
/// to 32 KiB of changes per request to a `client`. A node gets one response per request.
///
/// A replica keeps these changes in memory, from the time when it joins. A watch can fall behind by that size, or by 64
/// view changes. A waiting watch never falls behind, however many other keys change. A partitioned replica refuses
/// watches, and the client then uses another one.
///
/// Thread safety: as for a socket. The destructor cancels a waiting call.
class watch {
public:
  /// An empty watch, which can only be assigned to.
  watch() noexcept {}
  /// Only the library calls this constructor. Use `object_operations::async_watch`.
  explicit watch(std::shared_ptr<watch_binding> binding) noexcept : binding_{std::move(binding)} {}
  watch(watch&& other) noexcept = default;
  /// Ends this watch as the destructor does, and takes over `other`.
  watch& operator=(watch&& other) noexcept;
  /// Cancels a waiting call.
  ~watch();

  /// Returns the next changes, at least one, and waits for them without a time limit.
  /// Signature: void(std::error_code, change_batch).
  /// Errors: `errc::compacted` (the next changes are no longer kept: read the objects again, and begin a new watch
  /// after the `as_of` of that read), `errc::future_version` (the chain has not reached the watch's position),
  /// `errc::invalid_range`, `errc::invalid_argument` (a key of the range is too long), `errc::already_running` (another
  /// call waits), `errc::too_many_watches`, `errc::unsupported_version`, `errc::not_running`, and `errc::timed_out` (no
  /// replica has answered for 80 s). After `errc::timed_out`, call again: no change is lost.
  /// Cancellation: all types. No change is lost.
  template <class Token>
  auto async_next(Token&& token) {
    return detail::initiate<changes_signature>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<changes_signature> done) { start_next(self, std::move(done)); });
  }

  /// Returns the position up to which all changes were reported.
  [[nodiscard]] version position() const;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

private:
  static void start_next(const std::shared_ptr<watch_binding>& self, detail::completion<changes_signature> done);

  std::shared_ptr<watch_binding> binding_;
};

}  // namespace artillery::replication
