#pragma once

#include <span>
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

namespace detail {

[[nodiscard]] inline std::span<const endpoint> seeds_in(const discovery::event& what) noexcept {
  if (const auto* found = std::get_if<discovery::found>(&what)) return found->what.endpoints;
  if (const auto* updated = std::get_if<discovery::updated>(&what)) return updated->what.endpoints;
  return {};
}

}  // namespace detail

/// Passes one event of discovery to membership: every endpoint of a service that was found or updated becomes an
/// advisory seed of `cluster` (`cluster::add_advisory_seed`). Other events have no effect.
inline void forward_seed(const discovery::event& what, membership::cluster& cluster) {
  // An error is ignored: a seed without a port is unusable, and no caller waits for the result.
  for (const endpoint& at : detail::seeds_in(what)) static_cast<void>(cluster.add_advisory_seed(at));
}

/// Passes the nodes that discovery finds to membership. Every endpoint of a service that `beacon` reports as found or
/// updated becomes an advisory seed of `cluster`, whatever the type of the service. The operation consumes all events
/// of the beacon. If you also need the events, fetch them yourself and call `forward_seed` for each event.
/// Completes: when the operation is cancelled, or with the error of the beacon's `async_run`.
/// Signature: void(std::error_code).
/// Cancellation: all types.
/// Lifetime: both objects may be moved or destroyed. Without the cluster, the operation ends at the next event.
template <class Token>
auto async_forward_seeds(discovery::beacon& beacon, membership::cluster& cluster, Token&& token) {
  return detail::forwarding::start<discovery::event>(beacon, detail::forwarding::to_cluster(cluster, &detail::seeds_in),
                                                     std::forward<Token>(token));
}
/// Deprecated name of `async_forward_seeds`.
template <class Token>
auto async_feed_seeds(discovery::beacon& beacon, membership::cluster& cluster, Token&& token) {
  return async_forward_seeds(beacon, cluster, std::forward<Token>(token));
}

}  // namespace artillery
