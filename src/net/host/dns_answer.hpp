#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::net {

/// What this library needs from the answer of a name server.
struct dns_answer {
  /// One host that offers the service that was asked for (RFC 2782).
  struct server {
    std::string host;
    std::uint16_t port = 0;
    std::uint16_t priority = 0;
    std::uint16_t weight = 0;
  };
  /// An address that the name server has added, so that it need not be asked for.
  struct host_address {
    std::string host;
    endpoint at;  ///< without a port
  };

  std::vector<server> servers;  ///< best first; without the target ".", which means that there is no service
  std::vector<host_address> addresses;
  duration ttl{};  ///< the shortest of the records that answer the question; 0 if there are none
};

/// Parses a message (RFC 1035). Accepts any bytes, and returns nothing if they are damaged. Other records are skipped.
[[nodiscard]] std::optional<dns_answer> parse_dns_answer(bytes_view message);

}  // namespace artillery::net
