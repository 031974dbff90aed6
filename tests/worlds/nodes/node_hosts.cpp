#include "worlds/nodes/node_hosts.hpp"

#include <algorithm>
#include <array>
#include <variant>

#include "base/assert.hpp"

namespace artillery::sim {

namespace {

/// Opens streams at other addresses than those that a module names, as the real driver does.
class detoured_effects final : public network_effects {
public:
  detoured_effects(const node_hosts::routes& ways, network_effects& out) noexcept : ways_{ways}, out_{out} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    connection next = to;
    if (!to.is_stream) next.peer = on_own_machine(to.peer);
    out_.send(next, header, body);
  }
  void open(std::uint64_t number, const endpoint& to) override {
    if (ways_.around == nullptr) return out_.open(number, on_own_machine(to));
    const auto found = std::ranges::find(*ways_.around, to, &node_hosts::detours::value_type::first);
    out_.open(number, on_own_machine(found == ways_.around->end() ? to : found->second));
  }
  void close(std::uint64_t number) override { out_.close(number); }
  void persist(operation op, std::span<const bytes> slices) override { out_.persist(op, slices); }

private:
  /// A real node reaches its own ports by loopback, whatever its address is.
  [[nodiscard]] endpoint on_own_machine(const endpoint& to) const {
    if (ways_.last_move == nullptr) return to;
    const auto& [former, present] = *ways_.last_move;
    return !former.is_none() && to.with_port(former.port()) == former ? present.with_port(to.port()) : to;
  }

  const node_hosts::routes& ways_;
  network_effects& out_;
};

/// Runs a module that its node owns, too. Without a module, it does nothing.
class module_host final : public program {
public:
  module_host(std::shared_ptr<program> module, node_hosts::routes ways) noexcept
      : module_{std::move(module)}, ways_{std::move(ways)} {}

  void run(const node_hosts::input& what, time_point now, network_effects& out) const {
    detoured_effects effects{ways_, out};
    if (module_ != nullptr) what(now, effects);
  }
  void start(time_point now, network_effects& out) override {
    run([&](time_point, network_effects& to) { module_->start(now, to); }, now, out);
  }
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override {
    detoured_effects effects{ways_, out};
    module_->receive(from, message, now, effects);
  }
  void link(const connection& which, link_state state, time_point now, network_effects& out) override {
    detoured_effects effects{ways_, out};
    module_->link(which, state, now, effects);
  }
  void transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) override {
    detoured_effects effects{ways_, out};
    module_->transfer(which, what, now, effects);
  }
  void expire(time_point now, network_effects& out) override {
    detoured_effects effects{ways_, out};
    module_->expire(now, effects);
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const override {
    return module_ == nullptr ? std::nullopt : module_->next_deadline();
  }

private:
  std::shared_ptr<program> module_;
  node_hosts::routes ways_;
};

}  // namespace

std::string name_of_node_host(host which, std::size_t machines, std::size_t chains) {
  constexpr std::array modules{"membership", "replica", "voter", "client"};
  if (which < machines) return "n" + std::to_string(which) + ".discovery";
  const std::size_t port = which - machines;
  if (const std::size_t usual = machines * modules.size() * machine::addresses; port >= usual && chains != 0) {
    const std::size_t pair = (port - usual) / 2;
    return "n" + std::to_string(pair / (chains * machine::addresses)) + (port % 2 == 0 ? ".replica" : ".client") +
           std::to_string(pair % chains);
  }
  return "n" + std::to_string(port / (modules.size() * machine::addresses)) + "." + modules.at(port % modules.size());
}

node_hosts::node_hosts(world& where, const std::vector<machine>& machines)
    : world_{where}, link_{where}, on_found_(machines.size()), moves_(machines.size()) {
  discovery::core_config unused;
  unused.node = {1, 1};
  for (std::size_t i = 0; i < machines.size(); ++i) hosts_of_.push_back({link_.add({0}, unused, *this)});
  using port = machine::port;
  for (const machine& each : machines) {
    for (std::uint8_t network = 0; network < machine::addresses; ++network) {
      for (const port which : {port::membership, port::replica, port::voter, port::client}) {
        const endpoint at = each.at(which, network);
        host_at_[at] = world_.add(at, std::make_unique<module_host>(nullptr, routes{}));
        hosts_of_[each.index].push_back(host_at_[at]);
      }
    }
    end(each.index, false);
  }
  for (const machine& each : machines) add_chain_hosts(each);
}

void node_hosts::add_chain_hosts(const machine& of) {
  for (std::uint8_t network = 0; network < machine::addresses; ++network) {
    for (std::size_t chain = 0; chain < of.config.chains.count; ++chain) {
      for (const machine::port which : {machine::port::chains, machine::port::chain_clients}) {
        const endpoint at = of.of_chain(which, chain, network);
        host_at_[at] = world_.add(at, std::make_unique<module_host>(nullptr, routes{}));
        hosts_of_[of.index].push_back(host_at_[at]);
      }
    }
  }
  end(of.index, false);
}

void node_hosts::run(const endpoint& at, std::shared_ptr<program> module, std::shared_ptr<const detours> ways) {
  stop(at);
  const host where = host_at_.at(at);
  const auto owner =
      std::ranges::find_if(hosts_of_, [where](const auto& each) { return std::ranges::count(each, where) != 0; });
  const routes all{std::move(ways), &moves_[static_cast<std::size_t>(owner - hosts_of_.begin())]};
  world_.restart(where, std::make_unique<module_host>(std::move(module), all));
}

void node_hosts::call(const endpoint& at, const input& what) {
  world_.call(host_at_.at(at), [&what](program& running, time_point now, network_effects& out) {
    static_cast<module_host&>(running).run(what, now, out);
  });
}

void node_hosts::stop(const endpoint& at) {
  if (world_.is_up(host_at_.at(at))) world_.crash(host_at_.at(at));
}

void node_hosts::run_discovery(std::size_t machine, const discovery::core_config& config, const discovery::service& own,
                               found_handler on_found) {
  on_found_[machine] = std::move(on_found);
  link_.restart(machine, config, *this);
  link_.call(machine, [&own](discovery::core& core, time_point now, discovery::core_effects& out) {
    ARTILLERY_INVARIANT(!core.announce(own, now, out));
    ARTILLERY_INVARIANT(!core.browse(own.type, now, out));
  });
}

void node_hosts::happened(host at, const discovery::core_event& what, time_point /*now*/) {
  const auto* event = std::get_if<discovery::event>(&what);
  if (event == nullptr) return;
  if (const auto* found = std::get_if<discovery::found>(event)) on_found_[at](found->what);
  if (const auto* updated = std::get_if<discovery::updated>(event)) on_found_[at](updated->what);
}

void node_hosts::end(std::size_t machine, bool loses_power) {
  for (const host each : hosts_of_[machine]) {
    if (world_.is_up(each)) loses_power ? world_.power_off(each) : world_.crash(each);
  }
}

void node_hosts::set_paused(std::size_t machine, bool is_paused) {
  for (const host each : hosts_of_[machine]) is_paused ? world_.pause(each) : world_.resume(each);
}

void node_hosts::draw_clocks(std::vector<machine>& machines) {
  detail::random random{world_.seed_for("slew")};
  if (!random.chance(1, 3)) return;
  for (machine& each : machines) {
    each.clock.ppm = draw_slew(random);
    follow_clock(each);
  }
}

void node_hosts::follow_clock(const machine& of) {
  ARTILLERY_INVARIANT(world_.local_time(of.index) == of.clock.local(world_.now()));
  const std::int32_t ppm = of.clock.ppm_at(world_.now());
  world_.note("clock gains " + std::to_string(ppm) + " ppm", of.index);
  for (const host each : hosts_of_[of.index]) world_.set_clock_drift(each, ppm);
  world_.schedule(world_.now() + slewed_clock::phase, [this, &of] { follow_clock(of); });
}

void node_hosts::set_chain_faults(std::size_t one, std::size_t other, const link_faults& faults) {
  const auto chain_hosts = [this](std::size_t index) {
    std::vector<host> found;
    for (const auto& [at, each] : host_at_) {
      const bool is_of_chains = at.port() >= static_cast<std::uint16_t>(machine::port::chains);
      if (is_of_chains && std::ranges::count(hosts_of_[index], each) != 0) found.push_back(each);
    }
    return found;
  };
  const std::vector<host> others = chain_hosts(other);
  for (const host here : chain_hosts(one)) {
    for (const host there : others) {
      world_.set_faults(here, there, faults);
      world_.set_faults(there, here, faults);
    }
  }
}

void node_hosts::set_loss(std::size_t index, std::uint32_t loss, bool only_inbound) {
  const auto is_here = [&](host one) { return std::ranges::count(hosts_of_[index], one) != 0; };
  for (const auto& [at, here] : host_at_) {
    const auto port = static_cast<machine::port>(at.port());
    link_faults faults{.loss = loss};
    if (port != machine::port::membership && port != machine::port::voter)
      faults.delay_mean += std::chrono::milliseconds{3 * loss};
    for (const auto& each : host_at_) {
      if (!is_here(here) || is_here(each.second)) continue;
      world_.set_faults(here, each.second, only_inbound ? link_faults{} : faults);
      world_.set_faults(each.second, here, faults);
    }
  }
}

void node_hosts::stall(std::size_t from, std::size_t to, duration length) {
  const auto streaming = [this](std::size_t index) {
    std::vector<host> found;
    for (const auto& [at, each] : host_at_) {
      const auto port = static_cast<machine::port>(at.port());
      const bool has_datagrams = port == machine::port::membership || port == machine::port::voter;
      if (!has_datagrams && std::ranges::count(hosts_of_[index], each) != 0) found.push_back(each);
    }
    return found;
  };
  const auto for_each_link = [senders = streaming(from), receivers = streaming(to), this](auto change) {
    for (const host here : senders) {
      for (const host there : receivers) (world_.*change)(here, there);
    }
  };
  for_each_link(&world::hold);
  world_.schedule(world_.now() + length, [for_each_link] { for_each_link(&world::release); });
}

void node_hosts::cut(std::size_t from, std::size_t to) {
  for (const host here : hosts_of_[from]) {
    for (const host there : hosts_of_[to]) world_.cut(here, there);
  }
}

void node_hosts::uncut(std::size_t from, std::size_t to) {
  for (const host here : hosts_of_[from]) {
    for (const host there : hosts_of_[to]) world_.uncut(here, there);
  }
}

void node_hosts::set_faults(std::size_t from, std::size_t to, const link_faults& faults) {
  for (const host here : hosts_of_[from]) {
    for (const host there : hosts_of_[to]) world_.set_faults(here, there, faults);
  }
}

void node_hosts::change_address(machine& of) {
  constexpr duration tcp_gives_up_after = std::chrono::minutes{15};  // the default of Linux
  const endpoint former = of.at(machine::port::membership);
  of.address = static_cast<std::uint8_t>((of.address + 1) % machine::addresses);
  moves_[of.index] = {former, of.at(machine::port::membership)};
  for (auto& [at, each] : host_at_) {
    if (at.with_port(former.port()) != former) continue;
    host& unused = host_at_.at(of.at(machine::port::membership).with_port(at.port()));
    world_.swap_addresses(each, unused, tcp_gives_up_after);
    std::swap(each, unused);
    // No machine answers at the former address.
    world_.restart(each, std::make_unique<module_host>(nullptr, routes{}));
    world_.power_off(each);
  }
}

void node_hosts::stop_clock(machine& of, duration length) {
  ARTILLERY_INVARIANT(of.clock.ppm == 0);
  of.clock.lost += length;
  for (const host each : hosts_of_[of.index]) world_.stop_clock(each, length);
}

void node_hosts::partition(const std::vector<std::size_t>& one_side) {
  std::vector<host> hosts;
  for (const std::size_t each : one_side) hosts.insert(hosts.end(), hosts_of_[each].begin(), hosts_of_[each].end());
  world_.partition(hosts);
}

}  // namespace artillery::sim
