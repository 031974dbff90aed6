#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::net {

/// A name to look up.
struct host_name {
  std::string host;
  std::uint16_t port = 0;   ///< at the addresses of the host
  bool is_service = false;  ///< look up SRV records, which contain hosts and their ports

  friend bool operator==(const host_name&, const host_name&) = default;
};

/// Parses one of these forms. The host is not looked up.
/// - "host", "host:port", "address" and "[address]:port"
/// - "_service._protocol.domain": the SRV records of this name
/// - "srv:name": the SRV records of any other name
[[nodiscard]] std::optional<host_name> parse_host_name(std::string_view text, std::uint16_t default_port);

/// How much an address of an SRV record is preferred (RFC 2782).
struct srv_preference {
  std::uint16_t priority = 0;  ///< the lowest is used
  std::uint16_t weight = 0;    ///< share among equal priorities; the weight of a host is divided among its addresses
};

/// Result of a look-up.
struct host_addresses {
  static constexpr std::size_t all_max = 1'024;

  std::vector<endpoint> all;  ///< best first
  std::error_code error;      ///< why there are none
  /// Time for which the result is valid, also if the name has no addresses.
  duration ttl{};
  std::map<endpoint, srv_preference> preferences = {};  ///< only for SRV records

  /// False if no name server answered. The name may then have addresses.
  [[nodiscard]] bool is_answered() const noexcept;
};

/// Explains `host_addresses::error`, with the remedy if there is one.
[[nodiscard]] std::string explain_lookup_error(std::error_code error);

/// Looks up the addresses of a host or service with the system's resolver. So /etc/hosts and the other sources in
/// /etc/nsswitch.conf count, too. Blocks for many seconds if no name server answers.
///
/// `asks_ttl` is for a host whose addresses are known: the resolver does not tell their ttl, so this takes another
/// question to the name server, for which the addresses have to wait. Without it, the ttl of a host is 0.
[[nodiscard]] host_addresses look_up(const host_name& name, bool asks_ttl);

}  // namespace artillery::net
