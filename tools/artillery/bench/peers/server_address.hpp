#pragma once

#include <cstdint>
#include <string>

namespace tool::bench {

struct server_address {
  std::string host;  ///< a name, or an IP address without brackets
  std::uint16_t port = 0;

  [[nodiscard]] std::string text() const {
    return (host.find(':') == std::string::npos ? host : '[' + host + ']') + ':' + std::to_string(port);
  }
};

}  // namespace tool::bench
