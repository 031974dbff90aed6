#include "discovery/io/links.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <utility>

#include "discovery/io/interface_choice.hpp"
#include "net/shortage.hpp"

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;

/// Minimum time between two reads of the interface list. Changes come in bursts (link, address, route), so one read
/// covers several.
constexpr duration looks_apart_min = milliseconds{300};
/// Time until the next read while there is no interface, or while a socket cannot be opened.
constexpr duration retry_pause = milliseconds{2000};
/// Time between reads if the system does not report changes.
constexpr duration poll_pause = milliseconds{5000};

/// Number of networks that a beacon uses. A machine may have one for each of hundreds of containers.
constexpr std::size_t networks_max = 64;

/// Send queue of each sending socket in bytes. It is short: if it is full, the link is stuck, and its frames are soon
/// outdated.
constexpr std::size_t send_queue_max = std::size_t{64} << 10U;
/// Receive buffer of each sending socket in bytes. Only notices arrive there, from nodes that have other keys.
constexpr std::size_t notices_buffer = std::size_t{128} << 10U;

/// Returns the network of one address, or nothing if no address reaches all hosts there.
std::optional<interface> network_of(const net::network_interface& of, const net::interface_address& at) {
  if (at.broadcast) {
    if (of.loopback != at.address.is_loopback()) return std::nullopt;
    return interface{of.index, at.address, *at.broadcast, at.prefix_length};
  }
  // Loopback needs no multicast: every process of this machine receives the broadcasts there. Each container of a host
  // has a port of a bridge; the bridge reaches them all.
  if (!at.usable || !of.multicast || of.loopback || of.bridge_port) return std::nullopt;
  const bool is_link_local = at.address.scope() != 0;
  if (is_link_local) return interface{of.index, at.address, group_on(of.index), at.prefix_length};
  const bool is_alone = at.prefix_length == 32;  // all other hosts are in other networks
  if (at.address.is_v6() || is_alone) return std::nullopt;
  return interface{of.index, at.address, group_v4, at.prefix_length};
}

bool is_group(const interface& link) noexcept {
  return link.broadcast.is_multicast();
}

bool contains(const std::vector<interface>& all, const interface& one) noexcept {
  return std::find(all.begin(), all.end(), one) != all.end();
}

}  // namespace

/// Sends on one interface. It has a socket for each network and chooses the one that the receiver is in.
class links::way_out final : public net::datagram_port {
public:
  struct way {
    interface by;
    std::shared_ptr<net::datagram_socket> socket;
    bool is_failing = false;

    [[nodiscard]] bool reaches(const endpoint& to) const noexcept {
      return by.broadcast.with_port(0) == to.with_port(0) || same_network(by.address, to, by.prefix_length);
    }
  };

  explicit way_out(net::driver_base& driver) : driver_{driver} {}

  [[nodiscard]] const way* find(const interface& by) const noexcept {
    const auto at = std::find_if(ways_.begin(), ways_.end(), [&](const way& w) { return w.by == by; });
    return at == ways_.end() ? nullptr : &*at;
  }
  [[nodiscard]] bool empty() const noexcept { return ways_.empty(); }
  void add(way fresh) { ways_.push_back(std::move(fresh)); }
  /// Closes the sockets whose interface is not in `usable`. Returns the number of send errors counted on them.
  std::uint64_t keep_only(const std::vector<interface>& usable) {
    std::uint64_t errors = 0;
    std::erase_if(ways_, [&](const way& w) {
      if (contains(usable, w.by)) return false;
      errors += w.socket->counters().dropped_error;
      w.socket->close();
      return true;
    });
    return errors;
  }
  [[nodiscard]] std::uint64_t errors() const noexcept {
    std::uint64_t sum = 0;
    for (const way& w : ways_) sum += w.socket->counters().dropped_error;
    return sum;
  }

  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    auto at = std::find_if(ways_.begin(), ways_.end(), [&](const way& w) { return w.reaches(to.peer); });
    if (at == ways_.end())
      at = std::find_if(ways_.begin(), ways_.end(),
                        [&](const way& w) { return w.by.address.is_v6() == to.peer.is_v6(); });
    if (at == ways_.end()) return;
    const auto errors_before = at->socket->counters().dropped_error;
    driver_.send_to_group(*at->socket, to.peer, header, body);
    const bool failed = at->socket->counters().dropped_error != errors_before;
    // Log only the first failure until sending works again, so that a link that is down does not fill the log.
    if (failed && !at->is_failing)
      driver_.log(log_level::warning,
                  "sending from " + to_string(at->by.address) + " to " + to_string(to.peer) + " failed");
    at->is_failing = failed;
  }
  void close() noexcept override {
    for (way& w : ways_) w.socket->close();
  }

private:
  net::driver_base& driver_;
  std::vector<way> ways_;
};

links::links(net::driver_base& driver, const config& options, received on_receive, changed on_change)
    : driver_{driver},
      port_{options.port},
      wanted_{options.interfaces},
      remote_links_{options.remote_links},
      on_receive_{std::move(on_receive)},
      on_change_{std::move(on_change)},
      timer_{driver.executor()},
      alive_{std::make_shared<links*>(this)} {}

std::error_code links::open() {
  std::error_code error;
  net::datagram_options shared;
  shared.bind = endpoint::v4(0, 0, 0, 0, port_);
  shared.share_port = true;
  shared.arrival = true;
  shared_ = net::datagram_socket::open(driver_.executor(), shared, error);
  if (error) {
    driver_.log(log_level::error, "cannot open the shared port " + std::to_string(port_) + ": " + error.message());
    return error;
  }
  // Answers over both families arrive at one port, which the questions name. A kernel may lack IPv6.
  net::datagram_options own;
  own.arrival = true;
  own.bind = endpoint::v6({}, 0);
  private_ = net::datagram_socket::open(driver_.executor(), own, error);
  if (error) {
    own.bind = endpoint::v4(0, 0, 0, 0, 0);
    private_ = net::datagram_socket::open(driver_.executor(), own, error);
  }
  if (error) return error;
  listen(*shared_);
  listen(*private_);

  std::error_code no_watch;
  watch_ = net::interface_watch::start(
      driver_.executor(),
      [weak = std::weak_ptr{alive_}] {
        if (const auto self = weak.lock()) (*self)->look_soon();
      },
      no_watch);
  if (no_watch)
    driver_.log(log_level::warning,
                "cannot watch the network interfaces, so they are polled for changes: " + no_watch.message());
  return {};
}

void links::listen(net::datagram_socket& socket) {
  driver_.receive_from(socket, [this](const bytes& message, const net::received_datagram& details) {
    on_receive_(link_of(usable_, details.interface, details.from), details.from, message);
  });
}

/// Returns the socket that receives what others send to the link.
net::datagram_socket* links::receiver_of(const interface& link) const noexcept {
  return (link.address.is_v6() ? shared_v6_ : shared_).get();
}

/// Opens the socket that receives IPv6 multicasts, unless it is open.
std::error_code links::receive_v6() {
  if (shared_v6_ != nullptr) return {};
  std::error_code error;
  net::datagram_options shared;
  shared.bind = endpoint::v6({}, port_);
  shared.v6_only = true;
  shared.share_port = true;
  shared.arrival = true;
  shared_v6_ = net::datagram_socket::open(driver_.executor(), shared, error);
  if (!error) listen(*shared_v6_);
  return error;
}

void links::close() noexcept {
  if (closed_) return;
  closed_ = true;
  alive_.reset();
  timer_.cancel();
  if (watch_ != nullptr) watch_->close();
  if (shared_ != nullptr) shared_->close();
  if (shared_v6_ != nullptr) shared_v6_->close();
  if (private_ != nullptr) private_->close();
  for (auto& [index, way] : ways_) way->close();
}

std::uint16_t links::answer_port() const {
  return private_->bound().port();
}

std::uint64_t links::send_errors() const noexcept {
  std::uint64_t sum = errors_of_closed_;
  for (const auto& [index, way] : ways_) sum += way->errors();
  return sum;
}

std::uint64_t links::truncated() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& socket : {shared_, shared_v6_, private_}) sum += socket ? socket->counters().truncated : 0;
  return sum;
}

// --- changes of interfaces ---

void links::look_soon() {
  const time_point now = clock::now();
  const time_point next = looked_ ? *looked_ + looks_apart_min : now;
  if (next <= now) return look();
  look_after(next - now);
}

void links::look_after(duration pause) {
  // Replaces a pending read, which would come later.
  timer_.expires_after(std::chrono::ceil<std::chrono::microseconds>(pause));
  timer_.async_wait([weak = std::weak_ptr{alive_}](std::error_code error) {
    if (error) return;
    if (const auto self = weak.lock()) (*self)->look();
  });
}

void links::look() {
  if (closed_) return;
  looked_ = clock::now();
  retry_ = false;
  std::vector<interface> usable = usable_interfaces();
  open_ways(usable);
  if (usable.empty() || retry_)
    look_after(retry_pause);
  else if (watch_ == nullptr)
    look_after(poll_pause);
  if (usable == usable_ && looked_before_) return;
  looked_before_ = true;
  usable_ = usable;
  on_change_(std::move(usable));
}

std::vector<interface> links::usable_interfaces() {
  std::error_code error;
  std::vector<interface> usable;
  for (const net::network_interface& i : selected_interfaces(net::list_interfaces(error), wanted_)) {
    if (!i.up || !i.running) continue;
    for (const net::interface_address& a : i.addresses) {
      const auto network = network_of(i, a);
      const auto is_same = [&](const interface& other) {
        return other.index == network->index && other.broadcast == network->broadcast;
      };
      // One address is enough for each network.
      if (network && std::none_of(usable.begin(), usable.end(), is_same)) usable.push_back(*network);
    }
  }
  if (usable.size() > networks_max) {
    if (!std::exchange(has_too_many_, true))
      driver_.log(log_level::warning, "this host is in " + std::to_string(usable.size()) +
                                          " networks. Discovery uses " + std::to_string(networks_max) +
                                          " of them, first those with the default route: choose others with "
                                          "`interfaces`.");
    // Those of containers must not take the place of the one that leads to other machines.
    const std::uint32_t first = net::interface_of(net::outgoing_address(false));
    const std::uint32_t second = net::interface_of(net::outgoing_address(true));
    std::size_t room = networks_max;
    const auto is_needed = [&](const interface& i) {
      return i.index == first || i.index == second || i.address.is_loopback();
    };
    for (const interface& i : usable) room -= is_needed(i) && room > 0 ? 1U : 0U;
    std::erase_if(usable, [&](const interface& i) {
      if (is_needed(i)) return false;
      if (room == 0) return true;
      --room;
      return false;
    });
    usable.resize(std::min(usable.size(), networks_max));
  }
  add_remote_links(usable);
  if (error && !is_list_refused_)
    driver_.log(log_level::warning, "cannot read the network interfaces: " + net::explained(error) +
                                        ". It is tried again until it succeeds.");
  is_list_refused_ = static_cast<bool>(error);
  if (!error) return usable;
  // Most likely file descriptors are short, which says nothing about the interfaces.
  retry_ = true;
  return usable_;
}

void links::add_remote_links(std::vector<interface>& usable) {
  for (const endpoint& far : remote_links_) {
    const endpoint own = net::source_address(far.with_port(port_));
    if (own.is_any()) {
      if (routeless_.insert(far).second)
        driver_.log(log_level::warning, "there is no route to " + to_string(far) +
                                            ", which remote_links names. It is used when there is a route.");
      continue;
    }
    routeless_.erase(far);
    // All machines may have the same list, which then has their own addresses.
    if (own == far.with_port(0)) continue;
    usable.push_back({remote_link, own, far, far.is_v6() ? 128U : 32U});
  }
}

/// Closes what belongs to networks that are not usable any more.
void links::close_ways(const std::vector<interface>& usable) {
  for (const interface& before : usable_)
    if (is_group(before) && !contains(usable, before))
      static_cast<void>(receiver_of(before)->leave(before.broadcast, static_cast<std::uint32_t>(before.index)));
  for (auto at = ways_.begin(); at != ways_.end();) {
    errors_of_closed_ += at->second->keep_only(usable);
    if (!at->second->empty()) {
      ++at;
      continue;
    }
    driver_.remove_datagram_port(at->first);
    at = ways_.erase(at);
  }
  std::erase_if(open_refused_, [&](const endpoint& address) {
    return std::none_of(usable.begin(), usable.end(), [&](const interface& i) { return i.address == address; });
  });
}

std::error_code links::open_way(const interface& by, way_out& on) {
  net::datagram_options options;
  options.bind = by.address;
  options.broadcast = true;
  options.queue_bytes_max = send_queue_max;
  options.receive_buffer = notices_buffer;
  const auto index = static_cast<std::uint32_t>(by.index);
  if (is_group(by)) options.multicast_interface = index;
  if (!by.is_remote() && !by.address.is_loopback()) options.unicast_interface = index;
  std::error_code error;
  auto socket = net::datagram_socket::open(driver_.executor(), options, error);
  if (!error && by.address.is_v6()) error = receive_v6();
  if (!error && is_group(by)) error = receiver_of(by)->join(by.broadcast, options.multicast_interface);
  if (!error) {
    driver_.receive_from(*socket, [](const bytes&, const net::received_datagram&) {});  // logs the notices
    on.add({by, std::move(socket)});
  } else if (socket != nullptr) {
    socket->close();
  }
  return error;
}

void links::open_ways(std::vector<interface>& usable) {
  close_ways(usable);
  std::erase_if(usable, [this](const interface& i) {
    auto& way = ways_[i.index];
    if (way == nullptr) {
      way = std::make_shared<way_out>(driver_);
      driver_.add_datagram_port(i.index, way);
    }
    if (way->find(i) != nullptr) return false;
    const std::error_code error = open_way(i, *way);
    if (!error) {
      open_refused_.erase(i.address);
      return false;
    }
    // The address may have disappeared since the list was read, or it may not be ready yet.
    retry_ = true;
    ++errors_of_closed_;
    if (open_refused_.insert(i.address).second)
      driver_.log(log_level::warning, "cannot use " + to_string(i.address) + ": " + net::explained(error) +
                                          ". It is tried again until it succeeds.");
    return true;
  });
}

}  // namespace artillery::discovery
