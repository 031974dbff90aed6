#pragma once

#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/membership.hpp"
#include "artillery/replication.hpp"

/// @file
/// Connects membership to replication. `node` does this by itself.

namespace artillery {

namespace detail {

void start_forward_hints(membership::cluster& cluster, replication::replica& replica,
                         completion<void(std::error_code)> done);

}  // namespace detail

/// Passes the events of membership to `replica` as hints. `replica_config::self` must contain the node id that the
/// cluster uses. The operation consumes all events of the cluster. If you also need the events, fetch them yourself and
/// call `forward_hint` for each event.
/// Completes: when the operation is cancelled, or with the error of the cluster's `async_run`.
/// Signature: void(std::error_code).
/// Cancellation: all types.
/// Lifetime: neither object may be moved or destroyed before the operation has completed. To end the operation, cancel
/// it or end the cluster's `async_run`.
template <class Token>
auto async_forward_hints(membership::cluster& cluster, replication::replica& replica, Token&& token) {
  return detail::initiate<void(std::error_code)>(std::forward<Token>(token), cluster.get_executor(),
                                                 [&cluster, &replica](detail::completion<void(std::error_code)> done) {
                                                   detail::start_forward_hints(cluster, replica, std::move(done));
                                                 });
}
/// Deprecated name of `async_forward_hints`.
template <class Token>
auto async_feed_hints(membership::cluster& cluster, replication::replica& replica, Token&& token) {
  return async_forward_hints(cluster, replica, std::forward<Token>(token));
}

/// Passes one membership event to `replica` as a hint. Events that say nothing about the health of a node have no
/// effect. The function may be called from any thread.
void forward_hint(const membership::event& what, replication::replica& replica);
/// Deprecated name of `forward_hint`.
inline void give_hint(const membership::event& what, replication::replica& replica) {
  forward_hint(what, replica);
}

}  // namespace artillery
