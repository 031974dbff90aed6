#include "worlds/discovery/discovery_network.hpp"

#include <algorithm>

#include "sim/deadline_check.hpp"

namespace artillery::sim {
namespace {

constexpr unsigned prefix_length = 16;
/// Added to the number of the link in datagrams over IPv6.
constexpr std::uint8_t over_v6 = 0x80;

/// The number of an interface is not 0, which would mean the only socket.
constexpr std::uint64_t interface_of(discovery_network::link on) noexcept {
  return on >= discovery_network::first_remote ? discovery::remote_link : on + std::uint64_t{1};
}

/// Returns the link-local address of the host with this IPv4 address.
endpoint v6_of(const endpoint& v4) noexcept {
  const auto& raw = v4.address();
  return endpoint::v6({0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, raw[2], raw[3]}, v4.port(), raw[1] + 1U);
}

}  // namespace

endpoint discovery_network::address(host which, link on) noexcept {
  return endpoint::v4(10, on, static_cast<std::uint8_t>(which / 250), static_cast<std::uint8_t>(which % 250 + 1),
                      discovery::config::default_port);
}

endpoint discovery_network::address_v6(host which, link on) noexcept {
  return v6_of(address(which, on));
}

endpoint discovery_network::global_address(host which) noexcept {
  return endpoint::v6({0xfd, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, static_cast<std::uint8_t>(which + 1)}, 0);
}

endpoint discovery_network::broadcast(link on) noexcept {
  return endpoint::v4(10, on, 255, 255, discovery::config::default_port);
}

discovery_network::link discovery_network::link_of(const endpoint& address) noexcept {
  return address.is_v6() ? static_cast<link>(address.scope() - 1) : address.address()[1];
}

bool discovery_network::is_everyone(const endpoint& to) noexcept {
  return to.is_multicast() || to == broadcast(link_of(to)) || link_of(to) >= first_remote;
}

/// The core of discovery on one host.
class discovery_network::node final : public program {
public:
  node(host self, discovery_network& network, discovery::core_config config, std::uint64_t seed,
       discovery_observer& observer)
      : self_{self}, network_{network}, core_{std::move(config), detail::random{seed}}, observer_{observer} {}

  void start(time_point now, network_effects& out) override {
    sink effects{*this, now, out};
    core_.answer_at(discovery::config::default_port);
    std::vector<discovery::interface> usable;
    const stack has = network_.stacks_[self_];
    for (const discovery_network::link on : network_.links_of(self_)) {
      const std::uint64_t index = interface_of(on);
      const endpoint own = address(self_, on).with_port(0);
      if (on >= first_remote) {
        const auto& ends = network_.on(on);
        usable.push_back({index, own, address(ends.front() == self_ ? ends.back() : ends.front(), on), 32});
        continue;
      }
      if (has.v4) usable.push_back({index, own, broadcast(on).with_port(0), prefix_length});
      if (has.v6) usable.push_back({index, v6_of(own), discovery::group_on(on + 1U), 64});
    }
    core_.interfaces_changed(std::move(usable), now, effects);
  }

  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override {
    if (message.size() == 0) return;
    const auto tail = static_cast<std::uint8_t>(message.view().back());
    const bool is_v6 = (tail & over_v6) != 0;
    const auto on = static_cast<discovery_network::link>(tail & ~over_v6);
    const stack has = network_.stacks_[self_];
    if (is_v6 ? !has.v6 : !has.v4) return;
    const auto& own = network_.links_of(self_);
    if (std::find(own.begin(), own.end(), on) == own.end()) return;  // the byte was damaged
    const auto& place = from.peer.address();
    const endpoint sender = endpoint::v4(10, on, place[2], place[3], from.peer.port());
    const connection source = connection::datagram(is_v6 ? v6_of(sender) : sender, interface_of(on));
    const bytes_view datagram = datagram_of(message);
    observer_.hearing(self_, source.peer, datagram, now);
    sink effects{*this, now, out};
    core_.receive(source, datagram, now, effects);
    observer_.heard(self_, now);
  }

  void expire(time_point now, network_effects& out) override {
    sink effects{*this, now, out};
    core_.expire(now, effects);
    check_deadline_moved(core_, now);
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const override { return core_.next_deadline(); }

  void call(const discovery_node::input& what, time_point now, network_effects& out) {
    sink effects{*this, now, out};
    what(core_, now, effects);
  }
  [[nodiscard]] const discovery::core& core() const noexcept { return core_; }

private:
  /// Sends a broadcast to each host of the link, including the sender, as Linux does.
  class sink final : public discovery::core_effects {
  public:
    sink(node& owner, time_point now, network_effects& out) : owner_{owner}, now_{now}, out_{out} {}

    void send(const connection& to, bytes_view header, std::span<const bytes>) override {
      owner_.observer_.sending(owner_.self_, to.peer, header, now_);
      const discovery_network::link on = link_of(to.peer);
      std::vector<std::byte> message{header.begin(), header.end()};
      message.push_back(static_cast<std::byte>(to.peer.is_v6() ? on | over_v6 : on));
      const auto& hosts = owner_.network_.on(on);
      if (to.peer.is_multicast() || to.peer == broadcast(on)) {
        for (const host each : hosts) out_.send(connection::datagram(address(each, 0)), message);
        return;
      }
      const auto& place = to.peer.address();
      const std::size_t last = to.peer.is_v6() ? 14 : 2;
      const endpoint at = endpoint::v4(10, 0, place[last], place[last + 1], to.peer.port());
      const bool is_there =
          std::any_of(hosts.begin(), hosts.end(), [&](const host each) { return address(each, 0) == at; });
      if (is_there) out_.send(connection::datagram(at), message);
    }
    void open(std::uint64_t, const endpoint&) override {}
    void close(std::uint64_t) override {}
    void persist(operation, std::span<const bytes>) override {}
    void deliver(discovery::core_event event) override { owner_.observer_.happened(owner_.self_, event, now_); }

  private:
    node& owner_;
    time_point now_;
    network_effects& out_;
  };

  host self_;
  discovery_network& network_;
  discovery::core core_;
  discovery_observer& observer_;
};

std::unique_ptr<program> discovery_network::make_node(host which, discovery::core_config config,
                                                      discovery_observer& observer) {
  const std::string name = "node " + std::to_string(which) + " of " + std::to_string(config.epoch_us);
  return std::make_unique<node>(which, *this, std::move(config), world_.seed_for(name), observer);
}

void discovery_network::plan(const std::vector<std::vector<link>>& hosts) {
  for (host each = 0; each < hosts.size(); ++each) {
    for (const link on : hosts[each]) {
      if (on_.size() <= on) on_.resize(on + std::size_t{1});
      on_[on].push_back(links_of_.size() + each);
    }
  }
}

host discovery_network::add(std::vector<link> links, discovery::core_config config, discovery_observer& observer,
                            stack has) {
  const host added = links_of_.size();
  const auto is_planned = [&](const link on) {
    return on < on_.size() && std::find(on_[on].begin(), on_[on].end(), added) != on_[on].end();
  };
  if (!std::all_of(links.begin(), links.end(), is_planned)) plan({links});
  links_of_.push_back(std::move(links));
  stacks_.push_back(has);
  return world_.add(address(added, 0), make_node(added, std::move(config), observer));
}

void discovery_network::restart(host which, discovery::core_config config, discovery_observer& observer) {
  world_.restart(which, make_node(which, std::move(config), observer));
}

void discovery_network::call(host which, discovery_node::input what) {
  world_.call(which, [what = std::move(what)](program& on, time_point now, network_effects& out) {
    static_cast<node&>(on).call(what, now, out);
  });
}

const discovery::core* discovery_network::core(host which) {
  const program* on = world_.running(which);
  return on == nullptr ? nullptr : &static_cast<const node*>(on)->core();
}

}  // namespace artillery::sim
