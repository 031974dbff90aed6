#pragma once

#include <memory>
#include <vector>

#include "bench/peers/etcd_client.hpp"
#include "bench/peers/server_address.hpp"

namespace tool::bench {

/// Opens an etcd cluster. Reads are spread over the endpoints. Writes go to the leader, if it is among them, since a
/// follower would only forward them. Throws `failure`.
[[nodiscard]] std::unique_ptr<target> open_etcd(asio::io_context& io, const std::vector<server_address>& endpoints,
                                                const run_scope& scope, etcd_reads reads);

}  // namespace tool::bench
