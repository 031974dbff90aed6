#pragma once

#include <system_error>
#include <utility>

#include "artillery/detail/event_feed.hpp"
#include "artillery/membership.hpp"
#include "artillery/node/peer_hints.hpp"
#include "artillery/replication.hpp"

/// @file
/// Connects membership to replication. `node` does this by itself. Programs that use only these two modules include
/// this header and link `artillery::membership` and `artillery::replication`.

namespace artillery {

/// Passes the events of membership to `replica` as hints. `replica_config::self` must contain the node id that the
/// cluster uses. The operation consumes all events of the cluster. If you also need the events, fetch them yourself and
/// call `forward_hint` for each event.
/// Completes: when the operation is cancelled, or with the error of the cluster's `async_run`.
/// Signature: void(std::error_code).
/// Cancellation: all types.
/// Lifetime: both objects may be moved or destroyed. Without the replica, the operation ends at the next event.
template <class Token>
auto async_forward_hints(membership::cluster& cluster, replication::replica& replica, Token&& token) {
  return detail::forwarding::start<membership::event>(
      cluster, detail::forwarding::to_replica(replica, &detail::hint_of), std::forward<Token>(token));
}
/// Deprecated name of `async_forward_hints`.
template <class Token>
auto async_feed_hints(membership::cluster& cluster, replication::replica& replica, Token&& token) {
  return async_forward_hints(cluster, replica, std::forward<Token>(token));
}

/// Passes one membership event to `replica` as a hint. Events that say nothing about the health of a node have no
/// effect. The function may be called from any thread.
inline void forward_hint(const membership::event& what, replication::replica& replica) {
  if (const auto hint = detail::hint_of(what)) replica.hint(hint->about, hint->what);
}
/// Deprecated name of `forward_hint`.
inline void give_hint(const membership::event& what, replication::replica& replica) {
  forward_hint(what, replica);
}

}  // namespace artillery
