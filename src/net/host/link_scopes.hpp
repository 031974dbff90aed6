#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"

namespace artillery::net {

/// Finds the interface through which this machine reaches a link-local IPv6 address. The system needs it for each such
/// address. Members of a cluster pass addresses on without it, since each machine numbers its interfaces differently.
///
/// An address that is not known yet is tried on each interface in turn.
class link_scopes {
public:
  /// Returns true if the system cannot send to this address as it is.
  [[nodiscard]] static bool is_missing(const endpoint& at) noexcept {
    return at.is_v6() && at.scope() == 0 && at.is_link_local();
  }

  /// Notes the interface of an address from which this node received something, or that the user gave with its
  /// interface. Returns the address without it.
  endpoint note(const endpoint& at);
  /// Returns the address with its interface, if it needs one.
  [[nodiscard]] endpoint complete(const endpoint& at, time_point now);

private:
  using address = std::array<std::uint8_t, 16>;

  [[nodiscard]] std::optional<std::uint32_t> find(const address& at) const;
  void read_system(time_point now);

  std::map<address, std::uint32_t> noted_;
  std::map<address, std::uint32_t> neighbours_;  ///< those of the system, and this machine itself
  std::vector<std::uint32_t> interfaces_;        ///< those that have link-local addresses
  std::size_t attempts_ = 0;
  std::optional<time_point> read_at_;
};

}  // namespace artillery::net
