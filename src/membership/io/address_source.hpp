#pragma once

#include <string>
#include <utility>
#include <vector>

#include "artillery/endpoint.hpp"
#include "net/driver.hpp"

namespace artillery::membership {

/// Finds the addresses that this node may advertise, from its configuration and its machine, and logs problems with
/// them. The core chooses among them. Runs on the driver's strand.
class address_source {
public:
  /// `network` has the log and the bound socket. The others are `config::advertise` and `advertise_interface`.
  address_source(const net::driver_base& network, const endpoint& advertise, std::string interface)
      : network_{network}, advertise_{advertise}, interface_{std::move(interface)} {}

  /// Logs and returns the first address. Call this once the socket is bound.
  [[nodiscard]] endpoint start();
  void configure(const endpoint& advertise) { advertise_ = advertise; }
  [[nodiscard]] bool is_configured() const { return !advertise_.is_any(); }
  /// Returns the configured address, or the preferred one of this machine.
  [[nodiscard]] endpoint first_address() const;
  /// Returns the addresses to choose from, the preferred one first. Logs if other machines reach none of them.
  [[nodiscard]] std::vector<endpoint> candidates();
  /// Returns the address that datagrams leave from: the configured one while this machine has it, so that members see
  /// only that one.
  [[nodiscard]] endpoint sender_address() const;
  /// Logs and returns true if the machine has lost or regained the bound address, for example by DHCP. The node's
  /// sockets do not move.
  [[nodiscard]] bool check_bound_address();
  /// Logs a change of the advertised address, and each problem with it once. Returns the present problem, if any.
  /// `outside` is `core::seen_outside`.
  [[nodiscard]] std::string report(const endpoint& at, const endpoint& outside);

private:
  [[nodiscard]] std::vector<endpoint> own_addresses() const;

  const net::driver_base& network_;
  endpoint advertise_;
  std::string interface_;
  bool has_bound_address_ = false;  // this machine has the address to which the node is bound
  std::string lost_address_;        // message that it has lost that address; empty: it has not
  bool is_offline_ = false;         // this machine has no address for other machines
  endpoint published_;              // as last logged
  endpoint seen_outside_;           // likewise, without the port: see `core::seen_outside`
};

}  // namespace artillery::membership
