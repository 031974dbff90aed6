#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/endpoint.hpp"

namespace artillery::net {

/// Options for opening a datagram socket. The default is a plain socket on a free port.
struct datagram_options {
  endpoint bind = endpoint::v4(0, 0, 0, 0, 0);  ///< port 0: any free port
  /// Lets several sockets bind this port, also those of other users (SO_REUSEADDR). Each of them receives every
  /// broadcast and multicast. A unicast reaches only one of them.
  bool share_port = false;
  bool broadcast = false;  ///< allow sending to broadcast addresses
  /// Takes only IPv6 if it is bound to the IPv6 wildcard address, which otherwise takes both families.
  bool v6_only = false;
  /// Report the arrival interface and the destination address of each datagram (IP_PKTINFO). A socket that is bound to
  /// a wildcard address needs it to answer from the address that was asked.
  bool arrival = false;
  /// Index of the interface for outgoing multicast; 0: the system chooses.
  std::uint32_t multicast_interface = 0;
  /// Index of the interface for everything else that is sent over IPv4; 0: the routes choose. With two interfaces in
  /// one network, the routes always choose the same one, even if its cable is unplugged.
  std::uint32_t unicast_interface = 0;
  std::uint8_t multicast_hops = 1;
  bool multicast_loop = true;  ///< other sockets on this machine receive what this one sends
  /// Bytes that may wait while the kernel's send buffer is full. Datagrams beyond that are dropped and counted.
  std::size_t queue_bytes_max = std::size_t{1} << 20U;
  /// Requested size of the kernel's buffers in bytes; 0: the system's default. The system may grant less. While the
  /// process is busy, the receive buffer holds what arrives; beyond that, datagrams are lost.
  std::size_t receive_buffer = std::size_t{2} << 20U;
  std::size_t send_buffer = 0;
};

}  // namespace artillery::net
