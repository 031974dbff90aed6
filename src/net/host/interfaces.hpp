#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/endpoint.hpp"
#include "net/strand.hpp"

// The network interfaces of this machine, and their changes. Implemented in linux_interfaces.cpp,
// linux_interface_watch.cpp and linux_neighbours.cpp; another system needs its own.

namespace artillery::net {

struct interface_address {
  endpoint address;  ///< port 0; link-local IPv6 addresses carry their scope
  std::uint8_t prefix_length = 0;
  std::optional<endpoint> broadcast;  ///< only for IPv4, if the network has a broadcast address; port 0
  /// False while the system checks whether another host has this IPv6 address, and if one has it. No socket can be
  /// bound to the address then.
  bool usable = true;

  friend bool operator==(const interface_address&, const interface_address&) = default;
};

struct network_interface {
  std::uint32_t index = 0;
  std::string name;
  bool up = false;       ///< enabled by the administrator
  bool running = false;  ///< enabled and connected (has a carrier)
  bool loopback = false;
  bool multicast = false;
  bool point_to_point = false;
  bool bridge = false;       ///< connects ports of this machine, usually those of containers
  bool bridge_port = false;  ///< belongs to a bridge: what arrives here is received at the bridge
  std::vector<interface_address> addresses;

  friend bool operator==(const network_interface&, const network_interface&) = default;
};

/// Returns the broadcast address of the IPv4 network that has `address` (port 0). Returns nothing for networks with a
/// prefix longer than 30 bits, since they have no broadcast address, and for the prefix length 0, which is not known.
[[nodiscard]] std::optional<endpoint> broadcast_of(const endpoint& address, unsigned prefix_length) noexcept;

/// Returns all interfaces by ascending index. The addresses of each are in the system's order, which begins with the
/// first one that was configured. Temporary, deprecated and link-local addresses follow after the others, in this
/// order.
[[nodiscard]] std::vector<network_interface> list_interfaces(std::error_code& error);

/// Returns the address from which this machine's routes send to `destination` (port 0). Returns the wildcard address if
/// there is no route. Sends nothing.
[[nodiscard]] endpoint source_address(const endpoint& destination);

/// Returns the address that this machine's routes select for traffic to the rest of the network (port 0). Returns the
/// wildcard address if there is no route. Sends nothing.
[[nodiscard]] endpoint outgoing_address(bool v6);

/// Returns the index of the interface that has this address; 0 if there is none, or if the address is the wildcard. A
/// link-local address may lack its scope.
[[nodiscard]] std::uint32_t interface_of(const endpoint& address);

/// Returns the link-local IPv6 addresses of other machines that answered this one lately, each with its interface as
/// scope and port 0. Returns nothing if the system does not say it. Sends nothing.
[[nodiscard]] std::vector<endpoint> list_neighbours();

/// Calls back when an interface, an address or a route appears, changes or disappears. Call `list_interfaces` to learn
/// the new state. Changes at about the same time cause only one or two calls. The callback runs on the given strand,
/// and never after `close()`.
class interface_watch {
public:
  virtual ~interface_watch() = default;
  /// Ends the watch and destroys the callback. Further calls do nothing.
  virtual void close() noexcept = 0;

  /// Starts watching. Returns null and sets `error` if the system refuses. The watch ends with `close()`, or when the
  /// last reference to it is released.
  [[nodiscard]] static std::shared_ptr<interface_watch> start(const strand& executor, std::function<void()> changed,
                                                              std::error_code& error);

protected:
  interface_watch() = default;
  interface_watch(const interface_watch&) = delete;
  interface_watch& operator=(const interface_watch&) = delete;
};

}  // namespace artillery::net
