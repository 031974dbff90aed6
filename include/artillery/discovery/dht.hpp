#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/discovery/types.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::discovery {

/// Options of `make_dht_provider`.
struct dht_options {
  static constexpr std::uint16_t default_port = 27947;                      ///< UDP port of `listen`
  static constexpr std::size_t bootstrap_max = 64;                          ///< most entries of `bootstrap`
  static constexpr duration interval_min = std::chrono::milliseconds{500};  ///< lowest `interval`
  static constexpr duration interval_max = std::chrono::minutes{10};        ///< highest `interval`

  /// Some nodes of the table, as "host:port": at most `bootstrap_max`. Any other node with this provider will do. Two
  /// or three that rarely stop are enough, and all nodes can have the same list. No other host is ever contacted first,
  /// so with an empty list the node waits until others name it.
  std::vector<std::string> bootstrap;

  /// Nodes with different secrets do not find each other's services. Without a secret, everybody who knows the name of
  /// the cluster can add services. The services themselves are not encrypted.
  std::string secret;

  /// UDP address at which the other nodes of the table reach this node. A wildcard address stands for all addresses of
  /// its family, and of the other one, too, if a node of `bootstrap` has only that. If the port is in use, one of the
  /// next ten is taken. Port 0: any port. libtorrent also opens the TCP port of this number, and closes all connections
  /// to it.
  endpoint listen = endpoint::v4(0, 0, 0, 0, default_port);

  /// Time between two searches, from `interval_min` to `interval_max`. Services without a ttl of their own are removed
  /// four intervals after their node has failed.
  duration interval = std::chrono::seconds{30};

  /// Checks the options. Returns a description of the first problem, with the option and its allowed values. Returns an
  /// empty string if the options are valid.
  [[nodiscard]] std::string validate() const;
};

/// Returns a provider that finds services over a distributed hash table, for example those in other data centres. Add
/// it to `config::providers`. Throws `std::system_error` with `errc::invalid_argument` if the options are not valid.
///
/// With up to nine nodes, a change is known within milliseconds. With more, it can take an `interval`. After a node has
/// stopped or changed its address, new and changed services can be 15 s late. A service's own TTL applies if it is at
/// least two intervals. The provider reports up to 64 services per node, and 1,024 in total.
///
/// With ten nodes and one service on each, a node sends 8 datagrams (2.4 kB) per second. Goodbyes go straight to up to
/// 128 known nodes, from a free UDP port.
///
/// The function belongs to the component `artillery::discovery_dht`, which needs libtorrent.
[[nodiscard]] std::shared_ptr<provider> make_dht_provider(dht_options options);

}  // namespace artillery::discovery
