#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "replication/model/query.hpp"

namespace endurance::model {

/// A client of a replica on this machine that reads nothing after the replica's welcome.
class rude_client {
public:
  rude_client(asio::io_context& io, const std::string& replica);

  /// Sends a query this many times, or until the replica takes no more.
  void ask(const artillery::replication::query& what, std::size_t times);
  /// Sends the first half of a frame of this size.
  void send_half(std::uint32_t size);

private:
  void send_what_fits(const std::string& text);

  asio::ip::tcp::socket socket_;
  std::uint64_t epoch_ = 0;
  std::uint64_t requests_ = 0;
};

}  // namespace endurance::model
