#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "worlds/discovery/discovery_network.hpp"
#include "worlds/nodes/machine.hpp"

namespace artillery::sim {

/// Returns the machine and the module of a host, such as "n2.voter".
[[nodiscard]] std::string name_of_node_host(host which, std::size_t machines, std::size_t chains = 0);

/// The hosts of the simulated machines. Each port of a machine is a host of its own, and runs one module of its node.
class node_hosts final : private discovery_observer {
public:
  using detours = std::vector<std::pair<endpoint, endpoint>>;
  /// The last change of a running machine's address: the former one, and the present one.
  using address_change = std::pair<endpoint, endpoint>;
  /// Where a module's traffic goes instead of the address that it names. Both may be null.
  struct routes {
    std::shared_ptr<const detours> around;
    const address_change* last_move = nullptr;
  };
  using input = std::function<void(time_point, network_effects&)>;
  using found_handler = std::function<void(const discovery::service&)>;

  node_hosts(world& where, const std::vector<machine>& machines);

  /// Starts a module, in place of the one that runs there. It opens its streams by `ways`, which may be null.
  void run(const endpoint& at, std::shared_ptr<program> module, std::shared_ptr<const detours> ways);
  /// Calls `what` as an input of the module at this address, if one runs there.
  void call(const endpoint& at, const input& what);
  void stop(const endpoint& at);
  /// Announces a service of this machine, and reports those of the others.
  void run_discovery(std::size_t machine, const discovery::core_config& config, const discovery::service& own,
                     found_handler on_found);

  /// Calls the discovery of a machine like its user.
  void call_discovery(std::size_t machine, discovery_node::input what) { link_.call(machine, std::move(what)); }

  /// Ends all modules of a machine. If it loses power, its peers are not notified.
  void end(std::size_t machine, bool loses_power);
  /// Stops or continues all modules of a machine, like SIGSTOP and SIGCONT.
  void set_paused(std::size_t machine, bool is_paused);
  /// Blocks all traffic of one port, as a firewall does, until the world heals.
  void block(const endpoint& at) { world_.isolate(host_at_.at(at)); }
  /// Cuts these machines off from the others, until the world is healed.
  void partition(const std::vector<std::size_t>& one_side);
  /// Blocks one direction between two machines, until the world is healed.
  void cut(std::size_t from, std::size_t to);
  void uncut(std::size_t from, std::size_t to);
  /// Sets the faults of all traffic from one machine to another.
  void set_faults(std::size_t from, std::size_t to, const link_faults& faults);
  /// Gives a machine its other address, while its modules run. They are not notified.
  void change_address(machine& of);
  void stop_clock(machine& of, duration length);
  /// Sets the faults between the data chains and their clients at two machines, in both directions.
  void set_chain_faults(std::size_t one, std::size_t other, const link_faults& faults);
  /// Lets a machine lose this many of a thousand packets. Its streams are delayed instead.
  void set_loss(std::size_t index, std::uint32_t loss, bool only_inbound);
  /// Stalls the streams from one machine to another, as a retransmission does.
  void stall(std::size_t from, std::size_t to, duration length);
  /// In a third of the runs, lets time services slew the clocks of the machines. Call it before any time has passed.
  void draw_clocks(std::vector<machine>& machines);

private:
  void follow_clock(const machine& of);
  void add_chain_hosts(const machine& of);
  void happened(host at, const discovery::core_event& what, time_point now) override;
  void sending(host /*at*/, const endpoint& /*to*/, bytes_view /*datagram*/, time_point /*now*/) override {}
  void hearing(host /*at*/, const endpoint& /*from*/, bytes_view /*datagram*/, time_point /*now*/) override {}
  void heard(host /*at*/, time_point /*now*/) override {}

  world& world_;
  discovery_network link_;  ///< its hosts have the numbers of their machines
  std::vector<found_handler> on_found_;
  std::vector<address_change> moves_;
  std::map<endpoint, host> host_at_;
  std::vector<std::vector<host>> hosts_of_;
};

}  // namespace artillery::sim
