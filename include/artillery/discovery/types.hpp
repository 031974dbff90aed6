#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/keys.hpp"
#include "artillery/logging.hpp"
#include "artillery/node_id.hpp"

/// Zero-configuration discovery: nodes on one network link find each other without a server, configuration or central
/// store. The model is DNS-SD (RFC 6763) without DNS: a node that offers a service announces the service, and a node
/// that needs a service browses for its type.
namespace artillery::discovery {

/// One attribute of a service, as in a DNS-SD TXT record (RFC 6763, section 6).
struct txt_entry {
  std::string key;    ///< one or more printable ASCII characters except '='
  std::string value;  ///< any bytes

  friend bool operator==(const txt_entry&, const txt_entry&) = default;
};

/// A service that a node offers, and its addresses.
struct service {
  static constexpr std::size_t type_max = 63;      ///< longest `type`, in bytes
  static constexpr std::size_t protocol_max = 15;  ///< longest `protocol`, in bytes
  static constexpr std::size_t name_max = 63;      ///< longest `name`, in bytes
  static constexpr std::size_t endpoints_max = 8;  ///< most entries of `endpoints`
  /// Maximum size of all txt entries together, in bytes: the keys, the values, and two bytes for each entry.
  static constexpr std::size_t txt_size_max = 400;
  static constexpr duration ttl_min = std::chrono::seconds{1};  ///< lowest `ttl` other than 0
  static constexpr duration ttl_max = std::chrono::hours{1};    ///< highest `ttl`

  /// Type of the service, for example "artillery-kv". Beacons browse for services by type. A type has 1 to `type_max`
  /// letters, digits, '.', '_' or '-'.
  std::string type;
  /// Protocol of the service, such as "udp", "tcp" or "http". A protocol has 1 to `protocol_max` letters, digits, '.',
  /// '_' or '-'.
  std::string protocol;
  /// Name of the service for display: 1 to `name_max` bytes of UTF-8 without control characters. Two services may have
  /// the same name.
  std::string name;
  /// Identifies this instance of the service. If `instance` is not set, `beacon::announce` generates an id.
  node_id instance = {};
  /// Addresses of the service, best first: 1 to `endpoints_max`. A wildcard address stands for the source address of
  /// the announcement. The receiver replaces it, so a host with several addresses does not need to know them. 0.0.0.0
  /// is for a service that takes only IPv4: it is not announced over IPv6. `::` is for a service that takes both, like
  /// a socket that is bound to `::`.
  /// To connect to an address, convert it with `to_asio` from artillery/asio_endpoint.hpp.
  std::vector<endpoint> endpoints;
  /// Attributes for those who find the service, at most `txt_size_max` bytes.
  std::vector<txt_entry> txt = {};
  /// Load of the service, from 0 (idle) to 255 (fully loaded). `beacon::async_seek` prefers the service with the lowest
  /// load.
  std::uint8_t load = 0;
  /// Time for which other nodes keep the service without a new announcement: `ttl_min` to `ttl_max`, or 0. With 0
  /// (default), the ttl is three announcement intervals. On a crowded link, announcements are less frequent. A ttl that
  /// is too short for them is extended to three of the longer intervals.
  duration ttl{};

  /// Returns the value of the txt entry `key`, or `std::nullopt` if there is no such entry.
  [[nodiscard]] std::optional<std::string_view> attribute(std::string_view key) const noexcept;

  /// Checks the service. Returns a description of the first problem, with the field and its allowed values. Returns an
  /// empty string if the service is valid.
  [[nodiscard]] std::string validate() const;

  friend bool operator==(const service&, const service&) = default;
};

/// Checks whether `type` is valid as the type of a service. Returns a description of the problem. Returns an empty
/// string if `type` is valid.
[[nodiscard]] std::string validate_type(std::string_view type);

/// Reason why a service was lost.
enum class loss : std::uint8_t {
  goodbye,    ///< the node withdrew the service, or no provider lists it any more
  expired,    ///< no announcement arrived within the ttl of the service
  restarted,  ///< the node restarted and no longer announces the service
  evicted     ///< the table of known services was full, and the service was removed to make room for another one
};

/// Returns the name of an enumerator.
[[nodiscard]] std::string_view to_string(loss reason) noexcept;

// ---- events (those about services: only for types that the beacon browses for) ----

/// A service is available, either for the first time or again. Wildcard addresses in `what` are already replaced.
struct found {
  service what;  ///< the service as it was announced
  node_id node;  ///< the node that announced the service
  friend bool operator==(const found&, const found&) = default;
};
/// A known service changed. The instance id of the service is unchanged.
struct updated {
  service what;  ///< the service after the change
  node_id node;  ///< the node that announced the service
  friend bool operator==(const updated&, const updated&) = default;
};
/// A service is no longer available.
struct lost {
  service what;                 ///< the service as it was last announced
  node_id node;                 ///< the node that announced the service
  loss reason = loss::expired;  ///< how the loss was noticed
  friend bool operator==(const lost&, const lost&) = default;
};
/// The application fetched events too slowly, so `events_lost` events were dropped at this point. To have all known
/// services reported again, call `browse` again.
struct overflow {
  std::uint64_t events_lost = 0;  ///< number of dropped events
  friend bool operator==(const overflow&, const overflow&) = default;
};
/// The beacon cannot use any network interface. The beacon keeps looking for a usable interface.
struct isolated {
  friend bool operator==(const isolated&, const isolated&) = default;
};
/// The beacon can use at least one network interface. Reported at the start, and after `isolated`.
struct connected {
  friend bool operator==(const connected&, const connected&) = default;
};

/// Any event that `beacon::async_next_event` returns.
using event = std::variant<found, updated, lost, overflow, isolated, connected>;

class provider;  // artillery/discovery/provider.hpp

/// Configuration of a beacon.
struct config {
  /// Default UDP port. The port is below the range from which Linux assigns ports automatically (32768 and above), and
  /// is not registered with IANA.
  static constexpr std::uint16_t default_port = 27946;
  static constexpr std::size_t cluster_max = 255;  ///< longest `cluster`, in bytes

  /// Name of the cluster, 1 to `cluster_max` bytes. Beacons of different clusters ignore each other, even on the same
  /// port.
  std::string cluster = "default";

  /// UDP port that all beacons on a network link share. Several processes on one host can use the port at the same
  /// time.
  std::uint16_t port = default_port;

  /// Names of the network interfaces to use, such as "lo" or "eth0". If the list is empty (default), the beacon uses
  /// the loopback interface and every interface that is up and supports IPv4 broadcast or IPv6 multicast. If only the
  /// loopback interface is up, processes on the same host still find each other.
  ///
  /// A numeric address, such as "10.0.0.5", stands for the interface that has it. If that is a loopback or dummy
  /// interface, through which no other host arrives, the address stands for all interfaces.
  ///
  /// IPv4 networks without a broadcast address, such as some tunnels, use the multicast group 239.255.116.108. An
  /// address with a prefix of 32 bits is in no network, and needs `remote_links`. Links with an MTU below 1,228 bytes
  /// must allow IPv4 fragments. A beacon uses at most 64 networks, which always include that of the default route.
  ///
  /// Changes of interfaces, addresses and routes apply within 300 ms, or within 5 s without netlink. A failing
  /// interface does not affect the others.
  std::vector<std::string> interfaces;

  /// Time between two announcements of a service, from 1 s to 5 min (default: 12 s). On a crowded link, announcements
  /// are less frequent. The actual time is
  ///     max(announce_interval, known services / 20 per second), ± 20 %
  /// so that all nodes together send at most about 20 announcements per second on a link. A service with its own
  /// `service::ttl` is announced about three times per ttl instead. The default ttl is three times the actual time, so
  /// the detection of a failed node can take that long. With the default interval, and the query that a browsing beacon
  /// sends every two minutes, a node sends less than six packets per minute.
  /// On a link where some hosts have only IPv6, it sends over both families, and so up to twelve.
  duration announce_interval = std::chrono::seconds{12};

  /// Node id of the beacon. If the id is not set (default), each beacon generates a new one.
  ///
  /// If you reuse an id after the wall clock was set back, other beacons ignore this one until its old services have
  /// expired. They ignore reused instance ids for another 5 minutes. To shorten both delays, restart the beacon once
  /// the clock has passed the time of its earlier start.
  node_id node;

  /// Addresses of peers in other subnets, which broadcasts do not reach: at most `static_peers_max`. The beacon reports
  /// each of these peers as `found` for every type that it browses for, and never reports them as lost.
  std::vector<endpoint> static_peers;
  static constexpr std::size_t static_peers_max = 256;  ///< most entries of `static_peers`

  /// Maximum number of events queued for the application, from 16 to 1,000,000. If the queue is full, new events are
  /// dropped, and one `overflow` event takes their place.
  std::size_t event_queue_max = 4'096;

  /// Function that receives the log messages. If no function is set (default), nothing is logged.
  log_sink log;

  /// Other ways to find services, besides the network links of this machine: at most `providers_max`. A service that
  /// several providers find is reported once, with the data of the first provider in this list that knows it. An object
  /// belongs to one beacon.
  ///
  /// A service is lost when its goodbye arrives on a link, or when no provider lists it any more. Providers do not
  /// distinguish a failure from a withdrawal, so `loss::goodbye` can mean either.
  std::vector<std::shared_ptr<provider>> providers;
  static constexpr std::size_t providers_max = 16;  ///< most entries of `providers`

  /// Addresses of beacons that neither broadcast nor multicast reaches, for example over a VPN or in another subnet: at
  /// most `remote_links_max`. Everything that this beacon sends to a link is also sent to each of them. A beacon
  /// accepts messages only from its own links and from the addresses in this list. So both beacons need each other's
  /// address.
  ///
  /// The port is the one that the other beacon shares (`port`); 0 stands for this beacon's `port`. If several processes
  /// of that host share the port, only the one that was started last receives these messages. The list may contain
  /// addresses of this host, which are ignored.
  /// Firewalls must allow UDP to the shared port, and to the private port on which each beacon receives responses.
  std::vector<endpoint> remote_links;
  static constexpr std::size_t remote_links_max = 64;  ///< most entries of `remote_links`

  /// True (default) if the beacon uses the network links of this machine. If false, it uses only `providers` and
  /// `static_peers`, opens no port, and reports neither `isolated` nor `connected`.
  bool links = true;

  /// Makes the beacon a relay (default: false). A relay forwards announcements, goodbyes and queries between the
  /// network links of this machine, so that beacons on different links find each other. Only the relay needs this
  /// option. A frame passes at most eight relays, and a relay forwards at most 50 frames per second. To use a service
  /// that was found through a relay, a program needs a route to the address of the service. The loopback interface is
  /// never relayed. Several relays may connect the same links, and may form loops. A relay replaces wildcard addresses
  /// with the source of the announcement, and removes link-local addresses.
  bool relay = false;

  /// Keys that protect everything the beacon sends: see docs/operating/security.md. Only beacons with one of these keys
  /// can take part. If no keys are set (default), nothing is encrypted, and anyone who reaches the ports can take part.
  std::shared_ptr<cluster_keys> keys = {};

  /// Checks the configuration. Returns a description of the first problem, with the option and its allowed values.
  /// Returns an empty string if the configuration is valid.
  [[nodiscard]] std::string validate() const;
};

}  // namespace artillery::discovery
