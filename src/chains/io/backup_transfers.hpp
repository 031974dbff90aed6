#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "artillery/node/types.hpp"
#include "artillery/replication/backup.hpp"
#include "net/driver.hpp"

namespace artillery::chains {

/// Runs the backups that a node sends to other nodes, or receives from them. Each has its own driver. Thread-safe.
class backup_transfers {
public:
  /// A sink, or the path of a file.
  using target = std::variant<replication::backup_sink, std::string>;

  backup_transfers(asio::any_io_executor executor, const node_config& node);
  backup_transfers(const backup_transfers&) = delete;
  backup_transfers& operator=(const backup_transfers&) = delete;
  ~backup_transfers() { stop(); }

  /// Returns the driver for a stream that was accepted at `port`, or null if too many transfers run.
  [[nodiscard]] std::shared_ptr<net::driver_base> send(std::weak_ptr<replication::replica> from, const endpoint& port);
  /// `chain` is the chain's number.
  void receive(std::uint64_t chain, std::vector<endpoint> replicas, target to,
               detail::completion<replication::backup_signature> done);
  /// Cancels all transfers, and refuses later ones.
  void stop() noexcept;

private:
  struct driver_set;

  [[nodiscard]] std::error_code run(const std::shared_ptr<net::driver_base>& driver);

  const asio::any_io_executor executor_;
  const std::string cluster_;
  net::driver_options options_;
  const std::shared_ptr<driver_set> running_;
};

}  // namespace artillery::chains
