#pragma once

#include <cstdint>
#include <deque>

#include "line.hpp"

namespace peers::storage {

/// A client of etcd. It speaks as much of HTTP/2 as a call of gRPC needs. Each call has the same headers, which are
/// encoded once.
class etcd_writer final : public line_writer {
public:
  /// What `write` requests.
  enum class method : std::uint8_t { put, get };

  etcd_writer(asio::io_context& io, std::uint16_t port, method called, const payload& what, acknowledged done);
  void write(std::size_t count) override;

private:
  struct call {
    artillery::time_point began;
    bool is_answered = false;
  };

  std::size_t take(std::string_view answers) override;
  void take_frame(std::uint8_t type, std::uint8_t flags, std::uint32_t stream, std::string_view content);

  method called_;
  payload what_;
  acknowledged done_;
  std::string headers_;
  std::size_t written_ = 0;
  std::uint32_t next_stream_ = 1;
  std::uint32_t oldest_stream_ = 1;
  std::deque<call> calls_;  // of the streams from the oldest one on; only every other number is used
};

}  // namespace peers::storage
