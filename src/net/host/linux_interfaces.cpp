#include <ifaddrs.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

#include "net/host/interfaces.hpp"
#include "net/host/socket_address.hpp"

namespace artillery::net {
namespace {

std::uint8_t prefix_of(const sockaddr* netmask) noexcept {
  const auto mask = from_socket_address(netmask);
  if (!mask) return 0;
  int bits = 0;
  for (auto byte : mask->address()) bits += std::popcount(byte);
  return static_cast<std::uint8_t>(bits);
}

network_interface& entry_for(std::vector<network_interface>& found, const ifaddrs& item) {
  // An IPv4 address may have a label, such as `eth0:web`. getifaddrs returns it instead of the interface's name, which
  // never has a colon.
  const std::string_view label{item.ifa_name};
  const std::string_view name = label.substr(0, label.find(':'));
  const auto same_name = [&](const network_interface& one) { return one.name == name; };
  if (auto at = std::find_if(found.begin(), found.end(), same_name); at != found.end()) return *at;
  auto& fresh = found.emplace_back();
  fresh.name = name;
  fresh.index = ::if_nametoindex(fresh.name.c_str());
  fresh.up = (item.ifa_flags & IFF_UP) != 0;
  fresh.running = (item.ifa_flags & IFF_RUNNING) != 0;
  fresh.loopback = (item.ifa_flags & IFF_LOOPBACK) != 0;
  fresh.multicast = (item.ifa_flags & IFF_MULTICAST) != 0;
  fresh.point_to_point = (item.ifa_flags & IFF_POINTOPOINT) != 0;
  fresh.bridge = ::access(("/sys/class/net/" + fresh.name + "/bridge").c_str(), F_OK) == 0;
  fresh.bridge_port = ::access(("/sys/class/net/" + fresh.name + "/brport").c_str(), F_OK) == 0;
  return fresh;
}

/// How suitable an address is for connections that last: a lower value is better.
enum class lasting : std::uint8_t { yes, temporary, outdated, link_local };
constexpr std::size_t lasting_kinds = 4;

struct rated_address {
  std::array<std::uint8_t, 16> address{};
  std::uint32_t interface = 0;
  lasting rate = lasting::yes;
  bool usable = true;
};

/// Reads how long the IPv6 addresses last. Returns nothing if the system does not say it.
std::vector<rated_address> rate_v6() {
  constexpr unsigned unusable = IFA_F_TENTATIVE | IFA_F_DADFAILED;
  std::vector<rated_address> all;
  std::ifstream list{"/proc/thread-self/net/if_inet6"};
  for (std::string line; std::getline(list, line);) {
    std::istringstream fields{line};
    std::string digits;
    unsigned index = 0;
    unsigned prefix = 0;
    unsigned scope = 0;
    unsigned flags = 0;
    rated_address one;
    if (!(fields >> digits >> std::hex >> index >> prefix >> scope >> flags) || digits.size() != 32) continue;
    for (std::size_t i = 0; i < one.address.size(); ++i)
      std::from_chars(&digits[2 * i], &digits[2 * i] + 2, one.address[i], 16);
    one.interface = index;
    if ((flags & IFA_F_TEMPORARY) != 0) one.rate = lasting::temporary;
    if ((flags & (IFA_F_DEPRECATED | unusable)) != 0) one.rate = lasting::outdated;
    one.usable = (flags & unusable) == 0;
    all.push_back(one);
  }
  return all;
}

const rated_address* find_v6(const endpoint& at, const std::vector<rated_address>& v6) {
  if (!at.is_v6()) return nullptr;
  // Several interfaces may have the same link-local address.
  const auto found = std::find_if(v6.begin(), v6.end(), [&](const rated_address& one) {
    return one.address == at.address() && (at.scope() == 0 || at.scope() == one.interface);
  });
  return found != v6.end() ? &*found : nullptr;
}

lasting rate(const endpoint& at, const rated_address* found) {
  const auto& raw = at.address();
  if (at.is_v6() ? at.scope() != 0 : raw[0] == 169 && raw[1] == 254) return lasting::link_local;
  return found != nullptr ? found->rate : lasting::yes;
}

}  // namespace

std::vector<network_interface> list_interfaces(std::error_code& error) {
  error = {};
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) {
    error = {errno, std::system_category()};
    return {};
  }
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner{first, &::freeifaddrs};
  std::vector<network_interface> found;
  for (const auto* item = first; item != nullptr; item = item->ifa_next) {
    auto& entry = entry_for(found, *item);
    const auto address = from_socket_address(item->ifa_addr);
    if (!address) continue;  // a link-layer entry
    interface_address one;
    one.address = address->with_port(0);
    one.prefix_length = prefix_of(item->ifa_netmask);
    // The loopback interface does not report that it can broadcast, but it can: its broadcast address reaches every
    // local process. If nobody configured a broadcast address, getifaddrs returns the interface's own address instead,
    // or the address of its peer. The kernel then accepts the last address of that network.
    if ((item->ifa_flags & (IFF_BROADCAST | IFF_LOOPBACK)) != 0)
      one.broadcast = broadcast_of(from_socket_address(item->ifa_broadaddr).value_or(*address), one.prefix_length);
    entry.addresses.push_back(one);
  }
  // An interface may have vanished between the two calls; it then has no index.
  std::erase_if(found, [](const network_interface& one) { return one.index == 0; });
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.index < b.index; });
  const std::vector<rated_address> v6 = rate_v6();
  for (auto& one : found) {
    // Addresses that last equally long keep the system's order. A host may have thousands.
    std::array<std::vector<interface_address>, lasting_kinds> by_rate;
    for (interface_address& each : one.addresses) {
      const rated_address* const rated = find_v6(each.address, v6);
      each.usable = rated == nullptr || rated->usable;
      by_rate[static_cast<std::size_t>(rate(each.address, rated))].push_back(each);
    }
    one.addresses.clear();
    for (const auto& group : by_rate) one.addresses.insert(one.addresses.end(), group.begin(), group.end());
  }
  return found;
}

endpoint source_address(const endpoint& destination) {
  const endpoint none = destination.is_v6() ? endpoint::v6({}, 0) : endpoint::v4(0, 0, 0, 0, 0);
  // Connecting a datagram socket only looks up the route and sends nothing (udp(7)).
  const int socket = ::socket(destination.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return none;
  const socket_address to = to_socket_address(destination);
  sockaddr_storage own{};
  socklen_t size = sizeof own;
  const bool found =
      ::connect(socket, to.get(), to.size) == 0 && ::getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size) == 0;
  ::close(socket);
  return found ? from_socket_address(reinterpret_cast<const sockaddr*>(&own)).value_or(none).with_port(0) : none;
}

endpoint outgoing_address(bool v6) {
  // These addresses are reserved for documentation.
  const endpoint at = source_address(v6 ? *parse_endpoint("[2001:db8::1]:9") : endpoint::v4(192, 0, 2, 1, 9));
  if (at.is_loopback() || at.scope() != 0) return v6 ? endpoint::v6({}, 0) : endpoint::v4(0, 0, 0, 0, 0);
  return at;
}

}  // namespace artillery::net
