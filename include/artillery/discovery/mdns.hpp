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
[[nodiscard]] std::shared_ptr<provider> make_mdns_provider(mdns_options options = {});

}  // namespace artillery::discovery
