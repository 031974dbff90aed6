#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "guarded_nodes.hpp"
#include "sim/protocols/membership_host.hpp"

namespace guarded {

/// A simulated member whose datagrams are encrypted.
class sealed_member final : public sim::program {
public:
  sealed_member(std::unique_ptr<sim::membership_host> inner, std::unique_ptr<net::datagram_guard> guard,
                std::size_t& largest)
      : inner_{std::move(inner)}, guard_{std::move(guard)}, largest_{largest} {}

  [[nodiscard]] const membership::core& core() const noexcept { return inner_->core(); }

  void run(const sim::membership_host::call& what, time_point now, network_effects& out) {
    sink through{*this, now, out};
    inner_->run(what, now, through);
  }
  void start(time_point now, network_effects& out) override {
    sink through{*this, now, out};
    inner_->start(now, through);
  }
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override {
    sink through{*this, now, out};
    if (from.is_stream) return inner_->receive(from, message, now, through);
    guard_->receive(from, message, time_at(now), through);
    for (const bytes& one : std::exchange(through.opened, {})) inner_->receive(from, one, now, through);
  }
  void link(const connection& which, link_state state, time_point now, network_effects& out) override {
    sink through{*this, now, out};
    inner_->link(which, state, now, through);
  }
  void expire(time_point now, network_effects& out) override {
    sink through{*this, now, out};
    if (is_due(guard_->next_deadline(), now)) guard_->expire(time_at(now), through);
    if (is_due(inner_->next_deadline(), now)) inner_->expire(now, through);
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const override {
    const auto of_guard = guard_->next_deadline();
    const auto of_core = inner_->next_deadline();
    return of_guard && of_core ? std::min(of_guard, of_core) : of_guard ? of_guard : of_core;
  }

private:
  /// Passes datagrams of the core to the guard, and those of the guard to the network.
  class sink final : public network_effects, public net::datagram_guard::effects {
  public:
    sink(sealed_member& owner, time_point now, network_effects& out) : owner_{owner}, now_{now}, out_{out} {}

    void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
      if (to.is_stream) return out_.send(to, header, body);
      owner_.guard_->send(to, header, body, time_at(now_), *this);
    }
    void open(std::uint64_t number, const endpoint& to) override { out_.open(number, to); }
    void close(std::uint64_t number) override { out_.close(number); }
    void persist(operation op, std::span<const bytes> slices) override { out_.persist(op, slices); }

    void send(const connection& to, bytes_view datagram) override {
      owner_.largest_ = std::max(owner_.largest_, datagram.size());
      out_.send(to, datagram, {});
    }
    void deliver(const connection& /*from*/, const bytes& message) override { opened.push_back(message); }
    void refuse(const connection& /*from*/, datagram_refusal /*why*/) override {}

    std::vector<bytes> opened;

  private:
    sealed_member& owner_;
    time_point now_;
    network_effects& out_;
  };

  [[nodiscard]] static net::guard_time time_at(time_point now) { return {now, now.time_since_epoch() + 400'000h}; }
  [[nodiscard]] static bool is_due(const std::optional<time_point>& when, time_point now) {
    return when && *when <= now;
  }

  std::unique_ptr<sim::membership_host> inner_;
  std::unique_ptr<net::datagram_guard> guard_;
  std::size_t& largest_;
};

}  // namespace guarded
