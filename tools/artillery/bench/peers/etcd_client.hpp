#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "bench/client.hpp"
#include "bench/peers/grpc_channel.hpp"

namespace tool::bench {

enum class etcd_reads : std::uint8_t { linearizable, serializable };

/// Both may be the same channel.
struct etcd_channels {
  std::shared_ptr<grpc_channel> reads;
  std::shared_ptr<grpc_channel> writes;
};

[[nodiscard]] std::unique_ptr<client> make_etcd_client(etcd_channels channels, const run_scope& scope,
                                                       etcd_reads reads);

/// Returns the error of a reply, with a remedy.
[[nodiscard]] std::string explain_etcd_error(const grpc_reply& reply);

}  // namespace tool::bench
