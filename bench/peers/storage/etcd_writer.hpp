#pragma once

#include <cstdint>
#include <string>

#include "grpc_line.hpp"

namespace peers::storage {

/// A client of etcd that writes or reads single objects.
class etcd_writer final : public grpc_line {
public:
  /// What `write` requests.
  enum class method : std::uint8_t { put, get };

  etcd_writer(asio::io_context& io, std::uint16_t port, method called, const payload& what, acknowledged done);
  void write(std::size_t count) override;

private:
  void call_ended(artillery::time_point began) override { done_(began, 1); }

  method called_;
  payload what_;
  acknowledged done_;
  std::string headers_;
  std::size_t written_ = 0;
};

}  // namespace peers::storage
