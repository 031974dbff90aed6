#pragma once

#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "writer.hpp"

namespace peers::storage {

/// A client that sends prepared bytes and reads answers in batches, so that it takes little processor time from the
/// servers on the same machine.
class line_writer : public writer {
protected:
  /// Connects. Throws std::system_error.
  line_writer(asio::io_context& io, std::uint16_t port);

  /// Bytes to be sent. What is appended while answers are taken leaves together.
  std::string out;
  void flush();
  [[nodiscard]] std::uint16_t local_port() const { return socket_.local_endpoint().port(); }
  /// Handles complete answers at the beginning of the text. Returns how many bytes they have.
  virtual std::size_t take(std::string_view answers) = 0;

private:
  void read();

  asio::ip::tcp::socket socket_;
  bool is_taking_ = false;
  std::array<char, std::size_t{64} << 10U> piece_{};
  std::string in_;
};

}  // namespace peers::storage
