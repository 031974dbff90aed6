#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/discovery/types.hpp"
#include "artillery/key_mismatch.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node_id.hpp"

namespace artillery::discovery {

/// Announces services on the network links of this machine, and finds services that other nodes announce there.
/// A beacon does not find its own services.
///
///     discovery::beacon beacon{context.get_executor(), options};
///     beacon.async_run(…);                    // owns the sockets; until cancelled
///     beacon.announce(my_service);
///     beacon.browse("artillery-kv");
///     beacon.async_next_event(…);             // found, updated, lost …
///
/// A beacon is move-only. The destructor may run at any time. The destructor cancels all operations but does not
/// withdraw services. If other nodes should learn at once that a service has ended, complete `async_withdraw` first.
/// Thread safety: all member functions may be called from any thread until the destructor begins. Completion handlers
/// run on their associated executors.
class beacon {
public:
  /// Creates a beacon, which starts nothing before `async_run`. The executor's context must outlive the beacon.
  beacon(asio::any_io_executor executor, config options);
  /// Cancels all operations, and withdraws no service.
  ~beacon();
  /// @{
  /// Passes the beacon on, with its operations. An assignment first ends the beacon that it replaces.
  beacon(beacon&& other) noexcept;
  beacon& operator=(beacon&& other) noexcept;
  /// @}

  /// Runs the beacon, which manages its sockets and timers and follows changes of the network interfaces.
  /// Completes: when the beacon is cancelled, or cannot continue.
  /// Signature: void(std::error_code).
  /// Errors: asio::error::operation_aborted (the beacon was cancelled or destroyed); errc::invalid_configuration (the
  /// log names the option); errc::already_running; errc::not_running (the beacon has run before);
  /// errc::invariant_broken; std::errc::address_in_use (another program uses the port without sharing it);
  /// std::errc::permission_denied, or another system error for the port. A missing network interface is not an error:
  /// the beacon reports `isolated`.
  /// Cancellation: all types. The beacon stops permanently without withdrawing its services.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_](detail::completion<void(std::error_code)> done) { start_run(state, std::move(done)); });
  }

  /// Starts announcing the service `what`. If this beacon already announces a service with the same instance id, `what`
  /// replaces that service. If `async_run` has not been called yet, the announcement starts when the beacon runs.
  /// Returns the instance id of the service: `what.instance`, or a generated id if `what.instance` is not set.
  /// Errors: errc::invalid_argument (`what.validate()` gives the reason), errc::would_overflow (the beacon already
  /// announces 64 services), errc::already_running (the service is being withdrawn), errc::not_running (the beacon has
  /// stopped). After an error, nothing has changed.
  node_id announce(service what, std::error_code& error);
  /// Overload that throws std::system_error if there is an error.
  node_id announce(service what);

  /// Withdraws a service. The beacon sends three goodbye messages, so that other nodes report the service as lost at
  /// once.
  /// Completes: when the third goodbye message has been sent, 300 ms after the first one.
  /// Signature: void(std::error_code).
  /// Errors: errc::invalid_argument (this beacon does not announce the instance, or is already withdrawing it);
  /// asio::error::operation_aborted; errc::not_running.
  /// Cancellation: all types. Cancellation ends only the wait: the goodbye messages are still sent.
  template <class Token>
  auto async_withdraw(const node_id& instance, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), executor_,
        [state = state_, instance](detail::completion<void(std::error_code)> done) {
          start_withdraw(state, instance, std::move(done));
        });
  }

  /// Starts reporting services of `type`. An empty `type` selects services of all types. Known services are reported at
  /// once, even if the beacon already browses for this type.
  /// Errors: errc::invalid_argument (see `validate_type`), errc::would_overflow (the beacon already browses for 16
  /// types), errc::not_running (the beacon has stopped). After an error, nothing has changed.
  void browse(std::string_view type, std::error_code& error);
  /// Overload that throws std::system_error if there is an error.
  void browse(std::string_view type);
  /// Stops reporting services of `type`. Events that are already queued stay in the queue.
  void stop_browse(std::string_view type);

  /// Returns the next event, and waits for one if the queue is empty.
  /// Completes: with one event. Events are returned in the order in which they happened.
  /// Signature: void(std::error_code, event).
  /// Errors: the error of `async_run`, after the beacon has ended and the queue is empty;
  /// asio::error::operation_aborted; errc::would_overflow (1,024 calls are already waiting).
  /// Cancellation: all types. No event is lost.
  template <class Token>
  auto async_next_event(Token&& token) {
    return detail::initiate<void(std::error_code, event)>(
        std::forward<Token>(token), executor_, [state = state_](detail::completion<void(std::error_code, event)> done) {
          start_next_event(state, std::move(done));
        });
  }

  /// Waits until the queue has an event, and takes nothing. So it can lose any race, such as `||` with many operands.
  /// Then call `try_next_event`. Signature: void(std::error_code). Errors: those of `async_next_event`. Cancellation:
  /// all types.
  template <class Token>
  auto async_wait_event(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), executor_, state_,
                                                          &start_wait_event);
  }
  /// Returns the next event without waiting; nothing if the queue is empty.
  [[nodiscard]] std::optional<event> try_next_event();

  /// Finds one service of `type` that is alive, and prefers one with a low load. Asks the known service with the lowest
  /// load, then the second one if there is no answer within 50 ms, and then everyone. Among services with equal load,
  /// the choice is random. A service that only other providers know is returned without a question, after 60 ms in
  /// which no service on the links answered.
  /// Completes: with the service, or with an error after `timeout`.
  /// Signature: void(std::error_code, service).
  /// Errors: errc::timed_out (no service answered); errc::invalid_argument (`type` is invalid, or `timeout` is not
  /// above 0 and at most 1 h); errc::would_overflow (64 of these calls are already in progress);
  /// asio::error::operation_aborted; errc::not_running.
  /// Cancellation: all types.
  template <class Token>
  auto async_seek(std::string type, duration timeout, Token&& token) {
    return detail::initiate<void(std::error_code, service)>(
        std::forward<Token>(token), executor_,
        [state = state_, type = std::move(type),
         timeout](detail::completion<void(std::error_code, service)> done) mutable {
          start_seek(state, std::move(type), timeout, std::move(done));
        });
  }

  /// Returns the node id of this beacon: `config::node`, or a generated id if `config::node` is not set.
  [[nodiscard]] node_id id() const noexcept;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] asio::any_io_executor get_executor() const noexcept { return executor_; }

  /// Returns the addresses from which messages of other clusters arrived within the last two minutes, at most 16.
  /// Clusters may share a link, so this is not an error. But if a service is not found, compare the cluster names
  /// (`config::cluster`).
  [[nodiscard]] std::vector<endpoint> foreign_endpoints() const;
  /// Returns the nodes on this node's links that sent messages under other cluster keys, or without a key, within the
  /// last two minutes, at most 64. If a service is not found, compare the keys. Anyone can send such messages.
  [[nodiscard]] std::vector<key_mismatch> key_mismatches() const;

  /// Reports the metrics to `visit`. The values are those after the last datagram or call.
  void visit_metrics(const metric_sink& visit) const;
  /// Reports only the names and values of the metrics.
  void metrics(const metric_visitor& visit) const;

private:
  friend struct detail::forwarding;
  struct state;

  static void start_run(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done);
  static void start_withdraw(const std::shared_ptr<state>& self, const node_id& instance,
                             detail::completion<void(std::error_code)> done);
  static void start_wait_event(const std::shared_ptr<state>& self, detail::completion<void(std::error_code)> done);
  static void start_next_event(const std::shared_ptr<state>& self,
                               detail::completion<void(std::error_code, event)> done);
  static void start_seek(const std::shared_ptr<state>& self, std::string type, duration timeout,
                         detail::completion<void(std::error_code, service)> done);

  asio::any_io_executor executor_;
  std::shared_ptr<state> state_;
};

}  // namespace artillery::discovery
