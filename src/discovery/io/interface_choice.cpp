#include "discovery/io/interface_choice.hpp"

#include <algorithm>

#include "discovery/interface_address.hpp"

namespace artillery::discovery {

std::vector<net::network_interface> selected_interfaces(std::vector<net::network_interface> all,
                                                        const std::vector<std::string>& wanted) {
  if (wanted.empty()) return all;
  std::vector<std::string> names = wanted;
  for (const std::string& text : wanted) {
    const auto address = parse_interface_address(text);
    if (!address) continue;
    const auto is_it = [&](const net::interface_address& own) {
      return own.address == *address || own.address.without_scope() == *address;
    };
    for (const net::network_interface& one : all) {
      if (std::none_of(one.addresses.begin(), one.addresses.end(), is_it)) continue;
      // Others reach an address on a loopback or dummy interface through any other interface.
      const bool is_routed = one.loopback ? !address->is_loopback() : !one.multicast && !one.point_to_point;
      if (is_routed) return all;
      names.push_back(one.name);
    }
  }
  std::erase_if(all, [&](const net::network_interface& one) { return std::ranges::count(names, one.name) == 0; });
  return all;
}

}  // namespace artillery::discovery
