#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <string>

#include "artillery/logging.hpp"
#include "artillery/replication/replicated_log.hpp"

namespace artillery::replication {

class chain_access;

/// The replica or node at which a log runs.
struct log_host {
  asio::any_io_executor executor;
  log_sink log{};
  const replica* own = nullptr;
  std::shared_ptr<chain_access> calls{};  ///< of a node; without it, the log makes a client
  std::string problem{};                  ///< why there is no replica
};

/// `machine` may be null.
[[nodiscard]] std::shared_ptr<log_driver> make_log_driver(const log_host& host, state_machine* machine,
                                                          const log_config& config);

}  // namespace artillery::replication
