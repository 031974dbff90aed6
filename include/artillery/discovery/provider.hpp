#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <string>
#include <string_view>

#include "artillery/discovery/types.hpp"

namespace artillery::discovery {

/// What a provider receives from its beacon. It may be copied.
struct provider_context {
  /// Strand on which the beacon calls the provider. With this executor, the handlers of the provider's own timers and
  /// sockets run one at a time with these calls, so the provider needs no mutex.
  asio::any_io_executor executor;
  std::string cluster;  ///< `config::cluster`. Report only services of this cluster, or of no cluster.
  node_id node;         ///< id of the beacon

  /// Reports a service that exists, also if it has changed or has been reported before. Call it from any thread. The
  /// function never calls the provider.
  ///
  /// - `what.endpoints` must be real addresses, not wildcards.
  /// - `what.type` must be the type that the beacon browses for.
  /// - If `what.ttl` is set, the beacon removes the service when it has not been reported again within this time. If it
  ///   is 0, the service stays until `lost` is called.
  /// - If only an address is known, leave `what.instance` unset. The address then belongs to the service of the same
  ///   type that another provider finds there.
  ///
  /// `node` is the node that offers the service, if it is known.
  std::function<void(service what, node_id node)> found;
  /// Reports that a service has ended. Pass the same service as to `found`. Call it from any thread.
  std::function<void(service what, node_id node)> lost;
  /// Writes a message to the beacon's log. Call it on the strand.
  std::function<void(log_level level, std::string_view message)> log;
};

/// Replaces wildcard addresses in `what.endpoints` by the addresses that this machine has now, best first: 0.0.0.0 by
/// the IPv4 addresses, `::` by all. Loopback addresses are used only if there are no others. Call it each time, since
/// addresses change.
[[nodiscard]] service with_own_addresses(service what);

/// A way to find services, and to make them known. Add providers to `config::providers`. The beacon merges what all of
/// them find with what it finds itself on the network links.
///
/// Derive from this class to use another source, such as a shared directory or the interface of a cloud. The beacon
/// calls all functions on its strand, so they must not block. An object belongs to one beacon, and is not used again
/// after `stop`.
class provider {
public:
  provider() = default;
  provider(const provider&) = delete;
  provider& operator=(const provider&) = delete;
  virtual ~provider() = default;

  /// Short name for logs and metrics, such as "dns".
  [[nodiscard]] virtual std::string_view name() const noexcept = 0;

  /// Called once, before all other functions.
  virtual void start(provider_context context) = 0;
  /// Called once, when the beacon ends, perhaps on the thread that destroys it. Cancel all timers and other operations.
  /// Later reports are ignored, from any thread. If the provider may be destroyed after the beacon's execution context,
  /// also destroy the `provider_context` here, and everything else that uses its executor.
  virtual void stop() noexcept = 0;

  /// Makes a service known, or its new version: `what.instance` identifies it. Wildcard addresses in `what.endpoints`
  /// stand for the addresses of this machine (`with_own_addresses`).
  virtual void announce(const service& /*what*/) {}
  /// Makes known that a service has ended, then calls `done`. The beacon waits for `done` for at most a second.
  virtual void withdraw(const node_id& /*instance*/, std::function<void()> done) { done(); }

  /// Finds services of `type`, until `stop_browse`. If `type` is empty, finds all. Each call must also report the
  /// services that are already known.
  virtual void browse(std::string_view type) = 0;
  /// Ends the search that `browse` began for `type`. The default does nothing.
  virtual void stop_browse(std::string_view /*type*/) {}
};

}  // namespace artillery::discovery
