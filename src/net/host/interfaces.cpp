#include "net/host/interfaces.hpp"

#include <algorithm>

#include "artillery/interfaces.hpp"

namespace artillery {

std::optional<std::vector<endpoint>> interface_addresses(std::string_view name) {
  std::error_code ignored;
  const std::vector<net::network_interface> all = net::list_interfaces(ignored);
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == name; });
  if (found == all.end()) return std::nullopt;
  std::vector<endpoint> addresses;
  for (const bool is_v6 : {false, true}) {
    for (const net::interface_address& one : found->addresses) {
      if (one.address.scope() == 0 && one.address.is_v6() == is_v6) addresses.push_back(one.address);
    }
  }
  return addresses;
}

}  // namespace artillery

namespace artillery::net {

std::optional<endpoint> broadcast_of(const endpoint& address, unsigned prefix_length) noexcept {
  constexpr unsigned prefix_length_max = 30;
  if (address.is_v6() || prefix_length == 0 || prefix_length > prefix_length_max) return std::nullopt;
  auto bytes = address.address();
  for (unsigned i = 0; i < 4; ++i) {
    const unsigned bits = std::min(prefix_length > 8 * i ? prefix_length - 8 * i : 0U, 8U);
    bytes[i] = static_cast<std::uint8_t>(bytes[i] | (0xffU >> bits));
  }
  return endpoint::v4(bytes[0], bytes[1], bytes[2], bytes[3], 0);
}

std::uint32_t interface_of(const endpoint& address) {
  const endpoint wanted = address.with_port(0);
  if (wanted.is_any()) return 0;
  std::error_code ignored;
  for (const network_interface& one : list_interfaces(ignored)) {
    const bool has = std::any_of(one.addresses.begin(), one.addresses.end(), [&](const interface_address& a) {
      return a.address == wanted || a.address.without_scope() == wanted;
    });
    if (has) return one.index;
  }
  return 0;
}

}  // namespace artillery::net
