#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "artillery/node.hpp"
#include "redis/service.hpp"

namespace tool::agent {

/// Lets the clients of Redis that one thread serves use the chain of this node.
class redis_service final : public redis::service {
public:
  /// `clients`: the number of clients of all threads.
  redis_service(artillery::node& node, asio::any_io_executor executor, std::uint16_t port,
                std::atomic<std::size_t>& clients) noexcept
      : node_{node}, executor_{std::move(executor)}, port_{port}, clients_{clients} {}

  [[nodiscard]] artillery::replication::local_read try_read(std::string_view key) const override;
  void read(artillery::bytes key, read_done done) override;
  void write(artillery::replication::write what, write_done done) override;
  [[nodiscard]] std::size_t further_copies() const override;
  [[nodiscard]] std::string info() const override;

  [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return executor_; }
  void client_ended() noexcept { --clients_; }

private:
  artillery::node& node_;
  asio::any_io_executor executor_;
  std::uint16_t port_;
  std::atomic<std::size_t>& clients_;
};

}  // namespace tool::agent
