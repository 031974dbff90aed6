#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "bench/peers/server_address.hpp"

namespace tool::bench {

enum class peer_protocol : std::uint8_t { redis, etcd };

/// The value of --target. The default ports are 6379 for Valkey and Redis, and 2379 for etcd.
struct peer_url {
  peer_protocol protocol = peer_protocol::redis;
  std::vector<server_address> servers;  ///< at least one
};

/// Throws `failure`, whose text does not repeat the URL, since that could contain a password.
[[nodiscard]] peer_url parse_peer_url(std::string_view text);

}  // namespace tool::bench
