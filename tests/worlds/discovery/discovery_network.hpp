#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "discovery/core.hpp"
#include "worlds/discovery/discovery_node.hpp"

namespace artillery::sim {

/// Several links, and hosts that are connected to one or more of them. Hosts on different links reach each other only
/// through relays.
///
/// Link `k` is the network 10.k.0.0/16, and has IPv6, too. The world knows each host by its address in 10.0.0.0/16. So
/// each simulated datagram ends with a byte that names the link on which it was sent, and the address family.
class discovery_network {
public:
  using link = std::uint8_t;
  using stack = discovery_link::stack;
  /// Links from this number on are configured ones (`config::remote_links`) between two hosts.
  static constexpr link first_remote = 64;

  explicit discovery_network(world& where) : world_{where} {}

  /// Names the links of the hosts that are added next. Call it if there are configured links: each end of them needs
  /// the address of the other one.
  void plan(const std::vector<std::vector<link>>& hosts);
  /// Adds a host on these links, and starts it.
  host add(std::vector<link> links, discovery::core_config config, discovery_observer& observer, stack has = {});
  /// Starts a host that is down.
  void restart(host which, discovery::core_config config, discovery_observer& observer);
  /// Calls the core of a host like its user.
  void call(host which, discovery_node::input what);
  /// Returns null while the host is down.
  [[nodiscard]] const discovery::core* core(host which);

  [[nodiscard]] std::size_t hosts() const noexcept { return links_of_.size(); }
  [[nodiscard]] const std::vector<link>& links_of(host which) const { return links_of_.at(which); }
  /// Returns the hosts on a link.
  [[nodiscard]] const std::vector<host>& on(link which) const { return on_.at(which); }

  [[nodiscard]] static endpoint address(host which, link on) noexcept;
  [[nodiscard]] static endpoint broadcast(link on) noexcept;
  [[nodiscard]] static endpoint address_v6(host which, link on) noexcept;
  /// Returns an IPv6 address of a host that is valid on all links; port 0.
  [[nodiscard]] static endpoint global_address(host which) noexcept;
  [[nodiscard]] static link link_of(const endpoint& address) noexcept;
  /// Returns true for addresses that reach everyone on a link.
  [[nodiscard]] static bool is_everyone(const endpoint& to) noexcept;
  /// Returns the datagram without the byte that names its link.
  [[nodiscard]] static bytes_view datagram_of(bytes_view message) noexcept {
    return message.first(message.empty() ? 0 : message.size() - 1);
  }

private:
  class node;

  [[nodiscard]] std::unique_ptr<program> make_node(host which, discovery::core_config config,
                                                   discovery_observer& observer);

  world& world_;
  std::vector<std::vector<link>> links_of_;  // by host
  std::vector<stack> stacks_;                // by host
  std::vector<std::vector<host>> on_;        // by link
};

}  // namespace artillery::sim
