// How a cluster's driver uses its machine: the machine's addresses, and the group that reaches many members at once.
#include <algorithm>
#include <array>
#include <utility>

#include "membership/io/cluster_state.hpp"

namespace artillery::membership {
namespace {

/// Number of the datagram socket that receives from the group; 0 is the node's own.
constexpr std::uint64_t group_port = 1;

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
  const std::string later = ": other machines reach this node when there is one";
  if (!interface.empty() && std::none_of(all.begin(), all.end(), is_it)) {
    std::string names;
    for (const net::network_interface& one : all) names += (names.empty() ? "" : ", ") + one.name;
    return "there is no network interface " + interface + " (there are " + names + ")" + later;
  }
  const std::string where = interface.empty() ? "this machine" : "the interface " + interface;
  const bool has_v6 = !with_v6 && !machine_addresses(true, interface).front().is_loopback();
  if (has_v6) return where + " has only IPv6 addresses, and this node uses only IPv4: set `bind` to [::] to use both";
  return where + " has no address for other machines: they reach this node when there is one";
}

/// Explains why other members may not reach this node, which they see at the address `seen` of a router.
std::string explain_translation(const endpoint& seen, const endpoint& published, std::uint16_t port) {
  std::string text = "other members see this node at " + to_string(seen) +
                     ", which is not an address of this machine: a router translates addresses (NAT). ";
  text += seen == published ? "The node now advertises that address, but members may reach it there only by UDP, and "
                              "only while it sends to them. "
                            : "Members may not reach it at " + to_string(published) + ". ";
  return text + "Forward port " + std::to_string(port) +
         " (UDP and TCP) from the router to this machine, and set `advertise` to the router's address and port";
}

/// Explains why other members may not reach this node at the configured address.
std::string explain_wrong_address(const endpoint& seen, const endpoint& published) {
  return "other members suspect this node. They see it at " + to_string(seen) + ", but it advertises " +
         to_string(published) + ", as configured. Correct `advertise`, or forward the port there to this machine";
}

std::string explain_shared_address(const conflict& found) {
  const auto name = [](const member& one) { return one.name + " (" + to_short_string(one.id) + ")"; };
  const endpoint& at = found.second.at;
  const std::string cause = found.first.at == at ? "the members " + name(found.first) + " and " + name(found.second) +
                                                       " both advertise " + to_string(at)
                                                 : "the member " + name(found.second) + " advertises " + to_string(at) +
                                                       ", which is also an address of " + name(found.first);
  return cause + ", so others reach only one of them there. Set `advertise` of each to an address of its own";
}

}  // namespace

// ---- the group ----

void cluster::state::open_group() {
  if (options.group.none()) return;
  add_group(options.group);
  group_ = std::make_shared<group_receiver>(
      *this, options.group, options.bind,
      [this](const endpoint& from, const bytes& message) { receive_datagram(group_port, note_scope(from), message); });
  group_->start();
}

// ---- the published address ----

/// The addresses that this node may publish, the preferred one first.
std::vector<endpoint> cluster::state::own_addresses() const {
  const endpoint bound = datagrams_bound();
  const std::uint16_t port = advertise_.is_none() ? bound.port() : advertise_.port();
  if (!bound.is_any()) return {bound.without_scope().with_port(port)};
  std::vector<endpoint> all = machine_addresses(bound.is_v6(), options.advertise_interface);
  for (endpoint& at : all) at = at.with_port(port);
  return all;
}

/// The configured address, or the preferred one of this machine.
endpoint cluster::state::first_address() const {
  if (advertise_.is_any()) return own_addresses().front();
  return advertise_.is_none() ? advertise_.with_port(datagrams_bound().port()) : advertise_;
}

/// Lets datagrams leave from the configured address while this machine has it, so that members see only that one.
void cluster::state::choose_source() {
  const bool is_here = datagrams_bound().is_any() && net::interface_of(advertise_) != 0;
  call([&](core_type& c, time_point, effects<event>&) { c.send_from(is_here ? advertise_ : endpoint{}); });
}

/// Lets the core choose the address, unless one is configured.
void cluster::state::choose_address() {
  if (!running()) return;
  watch_addresses();
  choose_source();
  look_for_bound_address();
  if (!advertise_.is_any()) return;
  std::vector<endpoint> own = own_addresses();
  const bool is_offline = datagrams_bound().is_any() && own.front().is_loopback();
  if (std::exchange(is_offline_, is_offline) != is_offline) {
    log(log_level::warning, is_offline ? explain_no_address(datagrams_bound().is_v6(), options.advertise_interface)
                                       : "this node now has an address for other machines: " + to_string(own.front()));
  }
  call([&](core_type& c, time_point now, effects<event>& out) {
    static_cast<void>(c.choose_address(std::move(own), now, out));
  });
}

/// Reports that the machine has lost the address to which this node is bound, for example because DHCP has given it
/// another one. The node's sockets do not move.
void cluster::state::look_for_bound_address() {
  const endpoint bound = datagrams_bound();
  if (bound.is_any()) return;
  const bool is_there = net::interface_of(bound) != 0;
  const bool was_there = std::exchange(has_bound_address_, is_there);
  if (was_there == is_there) return;
  if (is_there && lost_address_.empty()) return;  // at the start
  lost_address_ = is_there ? std::string{}
                           : "this node listens at " + to_string(bound) +
                                 ", but this machine no longer has that address, so other members do not reach the "
                                 "node. Give the machine that address again, or start the node again with another "
                                 "one. A node that is bound to 0.0.0.0 follows such changes";
  if (is_there) log(log_level::warning, "this machine has the address of this node again");
  if (!is_there) log(log_level::warning, lost_address_);
  report_address();
}

/// Watches the machine's addresses.
void cluster::state::watch_addresses() {
  if (addresses_ != nullptr || datagrams_bound().is_loopback()) return;
  std::error_code error;
  addresses_ = net::interface_watch::start(
      driver::executor(),
      [weak = weak_from_this()] {
        if (const auto self = weak.lock()) static_cast<state&>(*self).choose_address();
      },
      error);
  if (error) log(log_level::warning, "cannot detect changes of this machine's addresses: " + error.message());
}

void cluster::state::set_advertise(const endpoint& at) {
  advertise_ = note_scope(at);
  if (!running()) return;
  if (at == endpoint{}) return choose_address();
  choose_source();
  call([&](core_type& c, time_point now, effects<event>& out) {
    static_cast<void>(c.move_to(first_address(), now, out));
  });
}

/// Logs a change of the published address, and each problem with it once.
void cluster::state::report_address() {
  if (!running()) return;
  for (const conflict& found : mutable_core().take_shared_addresses()) {
    log(log_level::warning, explain_shared_address(found));
  }
  const endpoint at = core().self().at;
  if (std::exchange(published_, at) != at) log(log_level::info, "now advertised as " + to_string(at));
  const endpoint& outside = core().seen_outside();
  std::string remark = lost_address_;
  if (remark.empty() && !outside.is_none())
    remark = advertise_.is_any() ? explain_translation(outside, at, datagrams_bound().port())
                                 : explain_wrong_address(outside, at);
  seen.remark_on_address(remark);
  if (!remark.empty() && lost_address_.empty() &&
      std::exchange(seen_outside_, outside.with_port(0)) != outside.with_port(0)) {
    log(log_level::warning, remark);
  }
}

}  // namespace artillery::membership
