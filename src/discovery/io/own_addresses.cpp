#include <algorithm>

#include "artillery/discovery/provider.hpp"
#include "net/host/interfaces.hpp"

namespace artillery::discovery {
namespace {

/// Returns the addresses by which other machines can reach this one, best first: IPv4 before IPv6, and the one that is
/// used for traffic to the rest of the network before the others. The other addresses of bridges come last, since hosts
/// with containers often have the same ones. Port 0.
std::vector<endpoint> own_addresses(bool with_v6) {
  std::vector<endpoint> all;
  std::vector<endpoint> of_bridges;
  std::vector<endpoint> loopback;
  std::error_code ignored;
  const std::vector<net::network_interface> interfaces = net::list_interfaces(ignored);
  for (const bool v6 : {false, true}) {
    if (v6 && !with_v6) continue;
    const endpoint best = net::outgoing_address(v6);  // may be an address of any interface, also of loopback
    if (!best.is_any()) all.push_back(best);
    for (const net::network_interface& i : interfaces) {
      if (!i.up || !i.running) continue;
      for (const net::interface_address& a : i.addresses) {
        if (a.address.is_v6() != v6 || a.address.scope() != 0 || a.address == best) continue;
        (i.loopback ? loopback : i.bridge ? of_bridges : all).push_back(a.address);
      }
    }
  }
  all.insert(all.end(), of_bridges.begin(), of_bridges.end());
  return all.empty() ? loopback : all;
}

}  // namespace

service with_own_addresses(service what) {
  std::vector<endpoint> real;
  const auto add = [&real](const endpoint& e) {
    if (std::find(real.begin(), real.end(), e) == real.end()) real.push_back(e);
  };
  for (const endpoint& e : what.endpoints) {
    if (!e.is_any()) {
      add(e);
      continue;
    }
    // On a host with only IPv6, 0.0.0.0 yields loopback. Then `::` with the same port decides.
    const bool is_covered = !e.is_v6() && std::ranges::count(what.endpoints, endpoint::v6({}, e.port())) != 0;
    for (const endpoint& own : own_addresses(e.is_v6()))
      if (!is_covered || !own.is_loopback()) add(own.with_port(e.port()));
  }
  if (real.size() > service::endpoints_max) real.resize(service::endpoints_max);
  what.endpoints = std::move(real);
  return what;
}

}  // namespace artillery::discovery
