#include "discovery/mdns/io/mdns_sockets.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "discovery/io/interface_choice.hpp"
#include "net/host/port_holders.hpp"
#include "net/shortage.hpp"

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;

/// Changes of interfaces come in bursts. One look covers those within this time.
constexpr duration changes_apart = milliseconds{200};
/// Time until the next look while something could not be opened, or if the system does not report changes.
constexpr duration reopen_pause = milliseconds{3000};
constexpr duration look_pause = std::chrono::minutes{1};
/// Sending may fail for some seconds after an interface has come up, until its IPv6 address is checked. Only longer
/// failures are logged.
constexpr duration failure_min = std::chrono::seconds{5};
constexpr std::size_t addresses_max = 8;
constexpr std::size_t mdns_queue_max = std::size_t{64} << 10U;
constexpr std::size_t receive_buffer = std::size_t{512} << 10U;
constexpr std::uint8_t hop_limit = 255;

endpoint mdns_group_on(std::uint32_t interface, bool v6) noexcept {
  if (!v6) return endpoint::v4(224, 0, 0, 251, mdns_links::port);
  return endpoint::v6({0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xfb}, mdns_links::port, interface);
}

}  // namespace

mdns_sockets::mdns_sockets(const net::strand& executor, std::vector<std::string> interfaces, received on_receive,
                           changed on_change, logged log)
    : executor_{executor},
      interfaces_{std::move(interfaces)},
      on_receive_{std::move(on_receive)},
      on_change_{std::move(on_change)},
      log_{std::move(log)},
      timer_{executor} {}

void mdns_sockets::start() {
  std::error_code error;
  watch_ = net::interface_watch::start(
      executor_,
      [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->look_after(changes_apart);
      },
      error);
  if (error) log_(log_level::warning, "cannot watch the network interfaces, so they are polled: " + error.message());
  look();
}

void mdns_sockets::close() noexcept {
  closed_ = true;
  timer_.cancel();
  if (watch_ != nullptr) watch_->close();
  for (auto& [which, socket] : sockets_) socket->close();
  sockets_.clear();
}

void mdns_sockets::send(const connection& to, bytes_view message) {
  const key which{to.number, to.peer.is_v6()};
  const auto at = sockets_.find(which);
  if (at == sockets_.end()) return;
  const auto before = at->second->counters().dropped_error;
  at->second->send(to, message, {});
  if (at->second->counters().dropped_error == before) return static_cast<void>(failing_.erase(which));
  const time_point now = clock::now();
  failure& lasting = failing_.try_emplace(which, failure{now}).first->second;
  if (lasting.is_logged || now - lasting.since < failure_min) return;
  lasting.is_logged = true;
  std::string reasons;
  for (const auto& [number, count] : at->second->counters().send_errors)
    reasons += ' ' + std::system_category().message(number) + '.';
  log_(log_level::warning, "cannot send to " + to_string(to.peer) + " by interface " + std::to_string(to.number) + ':' +
                               reasons + " It is tried again with each message.");
}

void mdns_sockets::look_after(duration pause) {
  if (closed_) return;
  timer_.expires_after(std::chrono::ceil<std::chrono::microseconds>(pause));
  timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    if (const auto self = weak.lock(); self && !error) self->look();
  });
}

void mdns_sockets::look() {
  if (closed_) return;
  std::vector<mdns_link> usable = usable_links();
  look_after(refused_.empty() && watch_ != nullptr ? look_pause : reopen_pause);
  report_isolation(usable.empty() && refused_.empty());  // a refusal has its own message
  if (usable == usable_) return;
  usable_ = usable;
  on_change_(std::move(usable));
}

bool mdns_sockets::is_suitable(const net::network_interface& one) const {
  if (!one.up || !one.running || one.addresses.empty()) return false;
  if (!interfaces_.empty()) return !one.bridge_port || std::ranges::count(interfaces_, one.name) != 0;
  // Each container of a host has a port of a bridge; the bridge reaches them all.
  return one.loopback || (one.multicast && !one.point_to_point && !one.bridge_port);
}

std::vector<mdns_link> mdns_sockets::usable_links() {
  std::error_code error;
  const std::vector<net::network_interface> all = selected_interfaces(net::list_interfaces(error), interfaces_);
  if (error) {
    refused({}, "the list of interfaces", error);
    return usable_;  // most likely file descriptors are short, which says nothing about the interfaces
  }
  refused_.erase(key{});
  std::vector<mdns_link> usable;
  std::set<key> kept;
  for (const net::network_interface& one : all) {
    if (!is_suitable(one)) continue;
    mdns_link link{one.index, {}, one.loopback, false, false};
    std::array<std::size_t, 2> count{};
    for (const net::interface_address& a : one.addresses)
      if (count[a.address.is_v6() ? 1 : 0]++ < addresses_max) link.addresses.push_back({a.address, a.prefix_length});
    link.sends_v4 = count[0] != 0 && open(one, false);
    if (count[0] != 0) kept.insert({one.index, false});
    // Loopback usually has no route for IPv6 multicast, and IPv4 reaches the same processes.
    if (count[1] != 0 && !(one.loopback && count[0] != 0)) {
      kept.insert({one.index, true});
      link.sends_v6 = open(one, true);
    }
    if (link.sends_v4 || link.sends_v6) usable.push_back(std::move(link));
  }
  for (auto at = sockets_.begin(); at != sockets_.end();) {
    const bool stays = kept.contains(at->first);
    if (!stays) at->second->close();
    at = stays ? std::next(at) : sockets_.erase(at);
  }
  std::erase_if(refused_, [&](const auto& one) { return !kept.contains(one.first); });
  return usable;
}

bool mdns_sockets::open(const net::network_interface& on, bool v6) {
  const key which{on.index, v6};
  if (sockets_.contains(which)) return true;
  const endpoint group = mdns_group_on(on.index, v6);
  net::datagram_options options;
  options.bind = group;
  options.share_port = true;
  options.multicast_interface = on.index;
  options.multicast_hops = hop_limit;
  options.queue_bytes_max = mdns_queue_max;
  options.receive_buffer = receive_buffer;
  std::error_code error;
  auto socket = net::datagram_socket::open(executor_, options, error);
  if (!error) error = socket->join(group.with_port(0), on.index);
  if (error) {
    if (socket != nullptr) socket->close();
    refused(which, on.name, error);
    return false;
  }
  if (refused_.erase(which) != 0 && refused_.empty()) log_(log_level::info, "port 5353 can be used now");
  socket->receive([weak = weak_from_this(), index = on.index](const bytes& message, const auto& details) {
    if (const auto self = weak.lock()) self->on_receive_(connection::datagram(details.from, index), message);
  });
  sockets_[which] = std::move(socket);
  return true;
}

/// Logs once that there is no interface to use, and that there is one again.
void mdns_sockets::report_isolation(bool is_isolated) {
  if (std::exchange(is_isolated_, is_isolated) == is_isolated) return;
  if (!is_isolated) return log_(log_level::warning, "a network interface can be used now");
  std::string wanted;
  for (const std::string& name : interfaces_) wanted += (wanted.empty() ? "" : ", ") + name;
  log_(log_level::warning, (wanted.empty() ? "no network interface is up and supports multicast"
                                           : "none of the chosen network interfaces is up: " + wanted) +
                               ". Waiting for one");
}

/// Logs an error once, until everything succeeds: all interfaces usually have the same problem.
void mdns_sockets::refused(const key& which, const std::string& name, std::error_code error) {
  const bool is_logged =
      std::any_of(refused_.begin(), refused_.end(), [&](const auto& one) { return one.second == error; });
  refused_[which] = error;
  if (is_logged) return;
  std::string message = "cannot use port 5353 on " + name + ": " + net::explained(error) + '.';
  if (which == key{}) message = "cannot read " + name + ": " + net::explained(error) + '.';
  if (error == std::errc::address_in_use) {
    const std::string holders = net::port_holders(net::port_kind::udp, mdns_links::port);
    message += " A program uses the port without sharing it. End that program, or let it share the port.";
    if (!holders.empty()) message += " Programs at the port: " + holders + '.';
  }
  log_(log_level::warning, message + " It is tried again until it succeeds.");
}

}  // namespace artillery::discovery
