#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/membership/types.hpp"

namespace artillery::membership {

/// Receives the events of one topic separately from all other events. `cluster::subscribe` and `node::subscribe` create
/// a subscription. Each subscription of a topic receives the topic's `user_event`s, `message`s and `query`s. While a
/// topic has subscriptions, `async_next_event` does not return these events.
///
///     auto prices = cluster.subscribe("prices");
///     const event what = co_await prices.async_next(use_awaitable);
///
/// A subscription is move-only. The destructor ends the subscription and discards the events that were not fetched.
/// After the last subscription of a topic has ended, `async_next_event` returns the topic's events again.
/// Thread safety: all member functions may be called from any thread until the destructor begins. A subscription may
/// outlive its cluster, but not the executor's context.
class subscription {
public:
  subscription(subscription&& other) noexcept = default;
  /// Ends this subscription as the destructor does, and takes over `other`.
  subscription& operator=(subscription&& other) noexcept;
  /// Ends the subscription, and discards the events that were not fetched.
  ~subscription();

  /// Returns the next event of the topic, and waits for one if the queue is empty.
  /// Completes: with a `user_event`, `message` or `query`, in the order of arrival. If the queue was full
  /// (`config::event_queue_max`), an `overflow` takes the place of the dropped events. Reliable messages are not
  /// dropped: their senders wait until all subscriptions of the topic have room.
  /// Signature: void(std::error_code, event).
  /// Errors: the error of `cluster::async_run`, after the cluster has ended and the queue is empty;
  /// asio::error::operation_aborted.
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next(Token&& token) {
    return detail::initiate<void(std::error_code, event)>(
        std::forward<Token>(token), executor_, [inner = inner_](detail::completion<void(std::error_code, event)> done) {
          start_next(inner, std::move(done));
        });
  }

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next`. Signature: void(std::error_code). Errors: those of `async_next`. Cancellation: all types.
  template <class Token>
  auto async_wait(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), executor_, inner_, &start_wait);
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<event> try_next();

  /// Returns the argument of `cluster::subscribe`.
  [[nodiscard]] const std::string& topic() const noexcept;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] asio::any_io_executor get_executor() const noexcept { return executor_; }

private:
  friend class cluster;
  friend struct embedding;
  struct inner;
  subscription(asio::any_io_executor executor, std::shared_ptr<inner> made)
      : executor_{std::move(executor)}, inner_{std::move(made)} {}
  static void start_wait(const std::shared_ptr<inner>& self, detail::completion<void(std::error_code)> done);
  static void start_next(const std::shared_ptr<inner>& of, detail::completion<void(std::error_code, event)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<inner> inner_;
};

}  // namespace artillery::membership
