#pragma once

#include <memory>
#include <string>
#include <vector>

#include "artillery/discovery/types.hpp"

namespace artillery::discovery {

/// Options of multicast DNS. The defaults suit most networks.
struct mdns_options {
  /// Names of the network interfaces to use, such as "eth0". If the list is empty (default), all interfaces that are up
  /// and support multicast are used, and loopback. See also `config::interfaces`.
  std::vector<std::string> interfaces;

  /// Name of this host in `.local`, without the suffix: 1 to 63 bytes. By default, it is made of the system's host name
  /// and the id of the beacon, so that it differs from the name that a daemon such as Avahi uses. If another host has
  /// the name, a number is appended.
  std::string host_name;
};

/// Returns a provider that finds and announces services by multicast DNS and DNS-SD (RFC 6762, RFC 6763), the protocol
/// of Avahi and Bonjour. Add it to `config::providers`.
///
/// The service type "http" is `_http._tcp.local` there. A type can also be written as DNS-SD does: "_http._tcp",
/// "_http._tcp.local.", or "_printer._sub._http._tcp" for a subtype. A service of another program can have more than
/// `service::txt_size_max` bytes of txt entries.
///
/// A service with the protocol "udp" is announced under `_udp`, and any other under `_tcp`. Browsing for "http" covers
/// both, and browsing for "" covers all types that `_services._dns-sd._udp` lists. If the name is taken, the service
/// gets a number, as in "Printer (2)", and the log has a warning.
///
/// The TXT entry `artillery` holds the ids, the load, the protocol and a hash of the cluster's name. With it, a beacon
/// recognises services that it has also found by broadcast, and ignores those of other clusters. Services of other
/// software get ids that are derived from their names.
///
/// A new service appears after about a second, because mDNS first probes for name conflicts. A withdrawn one disappears
/// after a second. A failed one disappears after its `ttl`: two minutes by default, and at least 3 s. That TTL applies
/// to the SRV record, so browsers that list only names show the service for longer.
///
/// The provider binds UDP port 5353 at the multicast address, so that it never intercepts a unicast for another
/// process. It therefore does not answer unicast queries. Simple resolvers such as `dig` must ask by multicast from the
/// interface's subnet, so a response never leaves the link. If another program holds the port exclusively, the provider
/// logs that and retries.
///
/// The cache holds 16,384 records, and 12,288 per sender. That is enough for about 2,000 devices behind a reflector.
/// The provider accepts 50 messages per second from each host, with bursts of 1,000.
[[nodiscard]] std::shared_ptr<provider> make_mdns_provider(mdns_options options = {});

}  // namespace artillery::discovery
