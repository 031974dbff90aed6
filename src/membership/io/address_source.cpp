#include "membership/io/address_source.hpp"

#include <algorithm>
#include <array>

#include "net/host/interfaces.hpp"

namespace artillery::membership {
namespace {

/// How likely other machines reach this one at an address: a lower rank is better.
std::size_t rank_of(const net::network_interface& on, const endpoint& at, const endpoint& routed) {
  if (at == routed) return 0;
  if (at.is_link_local()) return 3;
  return on.running ? 1 : 2;
}

/// The addresses of this machine for other machines, the preferred one first: the source address of its outgoing
/// packets. IPv4 addresses come before equally good IPv6 addresses, which are included only `with_v6`. Link-local IPv6
/// addresses are included only if there are no others, since they are valid on one link. `interface` is the only one to
/// use; empty: all. If there is no address, the loopback address.
std::vector<endpoint> machine_addresses(bool with_v6, const std::string& interface) {
  std::array<std::vector<endpoint>, 4> by_rank;
  std::vector<endpoint> of_link;
  std::error_code ignored;
  const std::vector<net::network_interface> interfaces = net::list_interfaces(ignored);
  for (const bool v6 : {false, true}) {
    if (v6 && !with_v6) continue;
    const endpoint routed = net::outgoing_address(v6);
    for (const net::network_interface& one : interfaces) {
      if (!one.up || one.loopback || (!interface.empty() && one.name != interface)) continue;
      for (const net::interface_address& candidate : one.addresses) {
        const endpoint at = candidate.address.without_scope();
        if (at.is_v6() != v6 || at.is_loopback()) continue;
        (v6 && at.is_link_local() ? of_link : by_rank.at(rank_of(one, at, routed))).push_back(at);
      }
    }
  }
  std::vector<endpoint> all;
  for (const std::vector<endpoint>& same : by_rank) all.insert(all.end(), same.begin(), same.end());
  if (all.empty()) all = std::move(of_link);
  if (all.empty()) all.push_back(endpoint::v4(127, 0, 0, 1, 0));
  return all;
}

/// Explains why this node has no address for other machines. `interface` is the only one to use; empty: all.
std::string explain_no_address(bool with_v6, const std::string& interface) {
  std::error_code ignored;
  const std::vector<net::network_interface> all = net::list_interfaces(ignored);
  const auto is_it = [&](const net::network_interface& one) { return one.name == interface; };
  const std::string later = ": other hosts reach this node when there is one";
  if (!interface.empty() && std::none_of(all.begin(), all.end(), is_it)) {
    std::string names;
    for (const net::network_interface& one : all) names += (names.empty() ? "" : ", ") + one.name;
    return "there is no network interface " + interface + " (there are " + names + ")" + later;
  }
  const std::string where = interface.empty() ? "this host" : "the interface " + interface;
  const bool has_v6 = !with_v6 && !machine_addresses(true, interface).front().is_loopback();
  if (has_v6) return where + " has only IPv6 addresses, and this node uses only IPv4: set `bind` to [::] to use both";
  return where + " has no address for other hosts: they reach this node when there is one";
}

/// Explains why other members may not reach this node, which they see at the address `seen` of a router.
std::string explain_translation(const endpoint& seen, const endpoint& published, std::uint16_t port) {
  std::string text = "other members see this node at " + to_string(seen) +
                     ", which is not an address of this host: a router translates addresses (NAT). ";
  text += seen == published ? "The node now advertises that address, but members may reach it there only by UDP, and "
                              "only while it sends to them. "
                            : "Members may not reach it at " + to_string(published) + ". ";
  return text + "Forward port " + std::to_string(port) +
         " (UDP and TCP) from the router to this host, and set `advertise` to the router's address and port";
}

/// Explains why other members may not reach this node at the configured address.
std::string explain_wrong_address(const endpoint& seen, const endpoint& published) {
  return "other members suspect this node. They see it at " + to_string(seen) + ", but it advertises " +
         to_string(published) + ", as configured. Correct `advertise`, or forward the port there to this host";
}

}  // namespace

/// The addresses that this node may publish, the preferred one first.
std::vector<endpoint> address_source::own_addresses() const {
  const endpoint bound = network_.datagrams_bound();
  const std::uint16_t port = advertise_.is_none() ? bound.port() : advertise_.port();
  if (!bound.is_any()) return {bound.without_scope().with_port(port)};
  std::vector<endpoint> all = machine_addresses(bound.is_v6(), interface_);
  for (endpoint& at : all) at = at.with_port(port);
  return all;
}

endpoint address_source::first_address() const {
  if (advertise_.is_any()) return own_addresses().front();
  return advertise_.is_none() ? advertise_.with_port(network_.datagrams_bound().port()) : advertise_;
}

endpoint address_source::start() {
  published_ = first_address();
  network_.log(log_level::info,
               "listening at " + to_string(network_.datagrams_bound()) + ", advertised as " + to_string(published_));
  return published_;
}

endpoint address_source::sender_address() const {
  return network_.datagrams_bound().is_any() && net::interface_of(advertise_) != 0 ? advertise_ : endpoint{};
}

std::vector<endpoint> address_source::candidates() {
  std::vector<endpoint> own = own_addresses();
  const bool is_offline = network_.datagrams_bound().is_any() && own.front().is_loopback();
  if (std::exchange(is_offline_, is_offline) != is_offline) {
    network_.log(log_level::warning, is_offline
                                         ? explain_no_address(network_.datagrams_bound().is_v6(), interface_)
                                         : "this node now has an address for other hosts: " + to_string(own.front()));
  }
  return own;
}

bool address_source::check_bound_address() {
  const endpoint bound = network_.datagrams_bound();
  if (bound.is_any()) return false;
  const bool is_there = net::interface_of(bound) != 0;
  const bool was_there = std::exchange(has_bound_address_, is_there);
  if (was_there == is_there) return false;
  if (is_there && lost_address_.empty()) return false;  // at the start
  lost_address_ = is_there ? std::string{}
                           : "this node listens at " + to_string(bound) +
                                 ", but this host no longer has that address, so other members do not reach the "
                                 "node. Give the host that address again, or start the node again with another "
                                 "one. A node that is bound to 0.0.0.0 follows such changes";
  if (is_there) network_.log(log_level::warning, "this host has the address of this node again");
  if (!is_there) network_.log(log_level::warning, lost_address_);
  return true;
}

std::string address_source::report(const endpoint& at, const endpoint& outside) {
  if (std::exchange(published_, at) != at) network_.log(log_level::info, "now advertised as " + to_string(at));
  std::string remark = lost_address_;
  if (remark.empty() && !outside.is_none())
    remark = advertise_.is_any() ? explain_translation(outside, at, network_.datagrams_bound().port())
                                 : explain_wrong_address(outside, at);
  if (!remark.empty() && lost_address_.empty() &&
      std::exchange(seen_outside_, outside.with_port(0)) != outside.with_port(0)) {
    network_.log(log_level::warning, remark);
  }
  return remark;
}

}  // namespace artillery::membership
