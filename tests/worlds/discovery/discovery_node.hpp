#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "artillery/sim.hpp"
#include "discovery/core.hpp"

namespace artillery::sim {

/// One link of a world: all hosts on it, and the addresses that reach them all.
///
/// The world knows each host by its IPv4 address. A datagram over IPv6 is sent there with another number, and the
/// receiver restores the IPv6 address of the sender.
struct discovery_link {
  /// The address families that a host has.
  struct stack {
    bool v4 = true;
    bool v6 = false;
  };
  static constexpr std::uint64_t number_of_v6 = 6;

  endpoint broadcast = endpoint::v4(10, 255, 255, 255, discovery::config::default_port);
  endpoint group = discovery::group_on(0).with_port(discovery::config::default_port);
  unsigned prefix_length = 8;
  std::vector<endpoint> hosts;
  std::vector<stack> stacks;  ///< of these hosts; all others have only IPv4

  [[nodiscard]] stack stack_of(host which) const noexcept { return which < stacks.size() ? stacks[which] : stack{}; }
  [[nodiscard]] bool is_everyone(const endpoint& to) const noexcept { return to == broadcast || to == group; }
  [[nodiscard]] static endpoint to_v6(const endpoint& v4) noexcept {
    const auto& raw = v4.address();
    return endpoint::v6({0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, raw[0], raw[1], raw[2], raw[3]}, v4.port());
  }
  [[nodiscard]] static endpoint to_v4(const endpoint& v6) noexcept {
    const auto& raw = v6.address();
    return v6.is_v6() ? endpoint::v4(raw[12], raw[13], raw[14], raw[15], v6.port()) : v6;
  }

  /// Returns the address of the host that is added as `number`th.
  [[nodiscard]] static endpoint place(std::size_t number) noexcept {
    return endpoint::v4(10, 0, static_cast<std::uint8_t>(number / 250), static_cast<std::uint8_t>(number % 250 + 1),
                        discovery::config::default_port);
  }
};

/// Observes a node.
class discovery_observer {
public:
  virtual void happened(host at, const discovery::core_event& what, time_point now) = 0;
  /// Called before a datagram is sent. `to` may be an address that reaches everyone.
  virtual void sending(host at, const endpoint& to, bytes_view datagram, time_point now) = 0;
  /// Called before and after the node handles a datagram.
  virtual void hearing(host at, const endpoint& from, bytes_view datagram, time_point now) = 0;
  virtual void heard(host at, time_point now) = 0;

protected:
  discovery_observer() = default;
  ~discovery_observer() = default;
  discovery_observer(const discovery_observer&) = default;
  discovery_observer& operator=(const discovery_observer&) = default;
};

/// The core of discovery as a program of the simulator. The world supports unicast only. So a broadcast is sent to each
/// host of the link, including the sender, since Linux delivers a host's own broadcasts to it.
class discovery_node final : public program {
public:
  using input = std::function<void(discovery::core&, time_point, discovery::core_effects&)>;

  discovery_node(host self, const endpoint& own, discovery::core_config config, std::uint64_t seed,
                 const discovery_link& link, discovery_observer& observer)
      : self_{self}, own_{own}, core_{std::move(config), detail::random{seed}}, link_{&link}, observer_{&observer} {}

  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override { return core_.next_deadline(); }

  /// Runs a call of the node's user.
  void call(const input& what, time_point now, network_effects& out);
  [[nodiscard]] const discovery::core& core() const noexcept { return core_; }

private:
  host self_;
  endpoint own_;
  discovery::core core_;
  const discovery_link* link_;
  discovery_observer* observer_;
};

}  // namespace artillery::sim
