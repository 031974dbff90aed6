#include "worlds/discovery/discovery_node.hpp"

#include "sim/deadline_check.hpp"

namespace artillery::sim {
namespace {

/// Turns broadcasts into unicasts, and reports everything to the observer.
class fan_out final : public discovery::core_effects {
public:
  fan_out(host self, const discovery_link& link, discovery_observer& observer, time_point now, network_effects& out)
      : self_{self}, link_{link}, observer_{observer}, now_{now}, out_{out} {}

  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    observer_.sending(self_, to.peer, header, now_);
    const std::uint64_t number = to.peer.is_v6() ? discovery_link::number_of_v6 : 0;
    const auto send_to = [&](const endpoint& host) { out_.send(connection::datagram(host, number), header, body); };
    if (!link_.is_everyone(to.peer)) return send_to(discovery_link::to_v4(to.peer));
    for (const endpoint& host : link_.hosts) send_to(host);
  }
  void open(std::uint64_t, const endpoint&) override {}
  void close(std::uint64_t) override {}
  void persist(operation, std::span<const bytes>) override {}
  void deliver(discovery::core_event event) override { observer_.happened(self_, event, now_); }

private:
  host self_;
  const discovery_link& link_;
  discovery_observer& observer_;
  time_point now_;
  network_effects& out_;
};

}  // namespace

void discovery_node::start(time_point now, network_effects& out) {
  fan_out effects{self_, *link_, *observer_, now, out};
  core_.answer_at(own_.port());
  const discovery_link::stack stack = link_->stack_of(self_);
  const endpoint own = own_.with_port(0);
  std::vector<discovery::interface> usable;
  if (stack.v4) usable.push_back({0, own, link_->broadcast.with_port(0), link_->prefix_length});
  if (stack.v6) usable.push_back({0, discovery_link::to_v6(own), link_->group.with_port(0), 64});
  core_.interfaces_changed(std::move(usable), now, effects);
}

void discovery_node::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  const bool is_v6 = from.number == discovery_link::number_of_v6;
  const discovery_link::stack stack = link_->stack_of(self_);
  if (is_v6 ? !stack.v6 : !stack.v4) return;
  const endpoint peer = is_v6 ? discovery_link::to_v6(from.peer) : from.peer;
  fan_out effects{self_, *link_, *observer_, now, out};
  observer_->hearing(self_, peer, message, now);
  core_.receive(connection::datagram(peer), message, now, effects);
  observer_->heard(self_, now);
}

void discovery_node::expire(time_point now, network_effects& out) {
  fan_out effects{self_, *link_, *observer_, now, out};
  core_.expire(now, effects);
  check_deadline_moved(core_, now);
}

void discovery_node::call(const input& what, time_point now, network_effects& out) {
  fan_out effects{self_, *link_, *observer_, now, out};
  what(core_, now, effects);
}

}  // namespace artillery::sim
