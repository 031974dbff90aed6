#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "line.hpp"

namespace peers::storage {

/// A connection to etcd. It speaks as much of HTTP/2 as gRPC needs.
class grpc_line : public line_writer {
protected:
  grpc_line(asio::io_context& io, std::uint16_t port);

  /// Encodes the headers for a method such as `KV/Put`. All calls of the method can use them.
  [[nodiscard]] static std::string headers_for(const std::string& method);
  /// Queues a call with one request. `flush` sends it.
  void call(const std::string& headers, const std::string& request, artillery::time_point now);
  /// Likewise for a call that stays open.
  void open_stream(const std::string& headers, const std::vector<std::string>& requests);

  /// Handles a message that a call has returned.
  virtual void take_message(std::string_view /*message*/) {}
  /// Handles the end of a call. `began` is the time that was passed to `call`.
  virtual void call_ended(artillery::time_point began) = 0;

private:
  struct open_call {
    artillery::time_point began;
    bool is_answered = false;
    std::string partial = {};  // start of a message
  };

  std::size_t take(std::string_view answers) final;
  void take_frame(std::uint8_t type, std::uint8_t flags, std::uint32_t stream, std::string_view content);
  void take_data(open_call& of, std::string_view content);

  std::uint32_t next_stream_ = 1;
  std::uint32_t oldest_stream_ = 1;
  std::deque<open_call> calls_;  // of the streams from the oldest one on; only every other number is used
};

}  // namespace peers::storage
