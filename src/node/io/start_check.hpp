#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <system_error>

#include "artillery/node/types.hpp"
#include "net/host/port_holders.hpp"
#include "net/strand.hpp"

namespace artillery::detail {

/// Why a node cannot start now.
struct start_obstacle {
  std::error_code error;   ///< none: it can start
  std::string what;        ///< such as "127.0.0.1:7946, TCP"
  std::uint16_t port = 0;  ///< that is in use; 0: the obstacle is another one
  net::port_kind kind{};
};

/// Whether an error may pass by itself: something is in use, full, or not available yet.
[[nodiscard]] bool can_pass(const std::error_code& error) noexcept;
/// Says how to remove the obstacle, after naming its cause. Returns an empty string if `error` says enough.
[[nodiscard]] std::string remedy_for(const start_obstacle& found);

/// Opens everything that the parts of a node will need, and closes it again. Reports only obstacles that may pass by
/// themselves. `register_path` is the directory of the node's vote; empty if it has none.
[[nodiscard]] start_obstacle find_start_obstacle(const net::strand& executor, const node_config& config,
                                                 const std::string& register_path);

/// Keeps the port of `at` in use, for TCP and UDP, until the result is destroyed. So no other socket takes it as a free
/// one. Does nothing for port 0.
[[nodiscard]] std::shared_ptr<void> hold_port(const net::strand& executor, const endpoint& at);

}  // namespace artillery::detail
