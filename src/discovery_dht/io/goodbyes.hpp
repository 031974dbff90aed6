#pragma once

#include <array>
#include <memory>

#include "discovery_dht/io/table.hpp"
#include "net/datagram/datagram_socket.hpp"

namespace artillery::discovery::dht {

/// Sends the end of a service straight to the known nodes. `table::write` first waits up to 15 s for nodes that have
/// ended, and a program that withdraws its service rarely runs that long. It has sockets of its own, since libtorrent
/// sends direct requests from any of its addresses, also from loopback.
class goodbyes {
public:
  /// `from` must outlive this object. `listen` is the address of the table.
  goodbyes(net::strand executor, table& from, const endpoint& listen)
      : executor_{std::move(executor)}, table_{from}, listen_{listen} {}
  ~goodbyes();
  goodbyes(const goodbyes&) = delete;
  goodbyes& operator=(const goodbyes&) = delete;

  /// Sends once, and reports no result: `table::write` is the reliable way.
  void send(slot at);

private:
  [[nodiscard]] net::datagram_socket* socket_for(const endpoint& node);

  net::strand executor_;
  table& table_;
  endpoint listen_;
  std::array<std::shared_ptr<net::datagram_socket>, 2> sockets_;  // IPv4, IPv6
};

}  // namespace artillery::discovery::dht
