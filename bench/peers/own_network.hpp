#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "support/file_descriptor.hpp"

namespace peers {

/// Number of datagrams sent, and size of their payloads.
struct traffic {
  std::uint64_t datagrams = 0;
  std::uint64_t payload_bytes = 0;
};

/// A network namespace that has only a loopback device at first. It has no name, so it disappears with this object and
/// the processes in it, however they end. Needs root, and the commands `ip` and `nft`.
class own_network {
public:
  /// What this machine lacks for such a network; empty if nothing.
  [[nodiscard]] static std::string missing();

  /// Output of the commands goes to the file `remarks`. Datagrams are counted and dropped on `device`. Throws
  /// tool::failure.
  explicit own_network(std::string remarks, std::string device = "lo");

  /// From now on this thread opens sockets and starts processes in this namespace.
  void enter() const;

  /// Runs a command in this namespace. Throws tool::failure if it fails.
  void require(const std::vector<std::string>& words) const;
  /// Path that stands for this namespace in arguments of `ip`.
  [[nodiscard]] std::string path() const;

  /// Drops this percentage of received datagrams at random. 0 ends the loss.
  void lose(unsigned percent) const;
  /// Everything sent since the network was created.
  [[nodiscard]] traffic sent() const;
  /// Size of all packets sent on the device, of any protocol and with their headers.
  [[nodiscard]] std::uint64_t bytes_sent() const;

private:
  std::string remarks_;
  std::string device_;
  support::file_descriptor space_;
};

}  // namespace peers
