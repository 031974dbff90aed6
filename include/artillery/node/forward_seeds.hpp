#pragma once

#include <system_error>
#include <utility>
#include <variant>

#include "artillery/detail/event_feed.hpp"
#include "artillery/discovery.hpp"
#include "artillery/membership.hpp"

/// @file
/// Connects discovery to membership. `node` does this by itself. Programs that use only these two modules include this
/// header and link `artillery::discovery` and `artillery::membership`.

namespace artillery {

/// Passes one event of discovery to membership: every endpoint of a service that was found or updated becomes an
/// advisory seed of `cluster` (`cluster::add_advisory_seed`). Other events have no effect.
inline void forward_seed(const discovery::event& what, membership::cluster& cluster) {
  const auto add = [&cluster](const discovery::service& service) {
    // An error is ignored: a seed without a port is unusable, and no caller waits for the result.
    for (const endpoint& at : service.endpoints) static_cast<void>(cluster.add_advisory_seed(at));
  };
  if (const auto* found = std::get_if<discovery::found>(&what)) add(found->what);
  if (const auto* updated = std::get_if<discovery::updated>(&what)) add(updated->what);
}

/// Passes the nodes that discovery finds to membership. Every endpoint of a service that `beacon` reports as found or
/// updated becomes an advisory seed of `cluster`, whatever the type of the service. The operation consumes all events
/// of the beacon. If you also need the events, fetch them yourself and call `forward_seed` for each event.
/// Completes: when the operation is cancelled, or with the error of the beacon's `async_run`.
/// Signature: void(std::error_code).
/// Cancellation: all types.
/// Lifetime: neither object may be moved or destroyed before the operation has completed. To end the operation, cancel
/// it or end the beacon's `async_run`.
template <class Token>
auto async_forward_seeds(discovery::beacon& beacon, membership::cluster& cluster, Token&& token) {
  return detail::initiate<void(std::error_code)>(
      std::forward<Token>(token), beacon.get_executor(),
      [&beacon, &cluster](detail::completion<void(std::error_code)> done) {
        detail::feed<discovery::event>(
            beacon, [&cluster](const discovery::event& what) { forward_seed(what, cluster); }, std::move(done));
      });
}
/// Deprecated name of `async_forward_seeds`.
template <class Token>
auto async_feed_seeds(discovery::beacon& beacon, membership::cluster& cluster, Token&& token) {
  return async_forward_seeds(beacon, cluster, std::forward<Token>(token));
}

}  // namespace artillery
