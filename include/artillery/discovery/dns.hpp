#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace artillery::discovery {

class provider;  // artillery/discovery/provider.hpp

/// Configuration of the DNS provider.
struct dns_options {
  static constexpr std::size_t names_max = 64;  ///< most entries of `names`

  /// Names whose addresses offer the services that the beacon browses for: at most `names_max`, in these forms:
  /// - `host` or `host:port`: the A and AAAA records of a host, such as a headless service of Kubernetes
  /// - `_service._protocol.domain`: SRV records, which contain hosts and their ports
  /// - `srv:name`: SRV records whose name has another form
  ///
  /// The system's resolver looks the names up, so `/etc/hosts` and search domains apply.
  std::vector<std::string> names;

  /// Port of the names and records without one. The default is the port of membership.
  std::uint16_t port = 7946;

  /// Checks the options. Returns a description of the first problem. Returns an empty string if they are valid.
  [[nodiscard]] std::string validate() const;
};

/// Makes a provider that finds services by the names of their hosts. Add it to `config::providers`.
///
/// It reports each address as a service of every browsed type, and as lost when no name has the address any more. The
/// names are looked up again when the time to live of their records ends: after a second at the earliest, and a minute
/// at the latest. While no name server answers, the last addresses stay. Addresses of the beacon's own services are not
/// reported, nor are those at which another provider knows a service. A name without an address is looked up every 5 s.
/// A look-up never delays the program's exit.
///
/// The address of an SRV record has the txt entries "priority" and "weight". `beacon::async_seek` returns one with the
/// lowest priority, chosen by weight (RFC 2782).
/// The `load` is the rank of the priority, and a host's weight is divided among its addresses.
///
/// Invalid options are logged when the beacon runs, and names that cannot be parsed are ignored.
[[nodiscard]] std::shared_ptr<provider> make_dns_provider(dns_options options);

}  // namespace artillery::discovery
