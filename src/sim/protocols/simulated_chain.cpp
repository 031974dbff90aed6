#include <algorithm>
#include <limits>
#include <stdexcept>
#include <string>
#include <utility>

#include "artillery/sim/chain.hpp"
#include "artillery/sim/trial.hpp"
#include "sim/protocols/chain_replica.hpp"
#include "sim/protocols/plain_authority.hpp"

namespace artillery::sim {
namespace {

constexpr duration replica_sync_takes_max = std::chrono::milliseconds{2};

replication::replica_config config_of_replica(const chain_options& options, std::size_t index,
                                              std::uint64_t incarnation) {
  replication::replica_config config = options.replica;
  config.self = {{1, index + 1}, incarnation};
  config.replicas_wanted = options.replicas;
  return config;
}

replication::view first_view_of(const chain_options& options) {
  const auto refuse = [](const std::string& what) { throw std::logic_error{"invalid chain_options: " + what}; };
  if (options.replicas == 0 || options.replicas > replication::view_replicas_max) refuse("replicas must be 1 to 32");
  const std::size_t port = options.first_at.port();
  if (port == 0 || port + options.replicas - 1 > std::numeric_limits<std::uint16_t>::max())
    refuse("the ports from first_at on must be 1 to 65535");
  replication::view first;
  first.chain = options.replica.chain;
  first.epoch = 1;
  first.leases = replication::lease_mode::timed;
  first.lease = options.lease;
  for (std::size_t i = 0; i < options.replicas; ++i) {
    first.readers.push_back(config_of_replica(options, i, 1).self);
    first.replicas.push_back({first.readers.back(), options.first_at.with_port(static_cast<std::uint16_t>(port + i))});
  }
  if (replication::core::check(config_of_replica(options, 0, 1))) refuse("a value of replica is out of range");
  if (options.lease <= duration{0} || replication::check_view(first)) refuse("lease is out of range");
  return first;
}

}  // namespace

struct simulated_chain::inside {
  /// What outlasts the processes on one host.
  struct machine {
    std::shared_ptr<replica_disk> disk;
    std::uint64_t incarnation = 0;  // the highest that was used
    std::uint64_t process = 0;
  };

  inside(world& given_world, const chain_options& given)
      : in{given_world},
        options{given},
        first{first_view_of(given)},
        seeds{in.seed_for("chain at " + to_string(given.first_at))},
        authority{in, first, {}, seeds.next(), [this](const auto& who, const auto& what) { answer(who, what); }},
        machines(given.replicas) {}

  [[nodiscard]] std::size_t index_of(host which) const {
    const auto found = std::find(hosts.begin(), hosts.end(), which);
    if (found == hosts.end()) throw std::logic_error{"host " + std::to_string(which) + " is no replica of this chain"};
    return static_cast<std::size_t>(found - hosts.begin());
  }
  [[nodiscard]] replica_program* program_at(std::size_t index) const {
    return static_cast<replica_program*>(in.running(hosts[index]));
  }

  std::unique_ptr<replica_program> make_replica(std::size_t index) {
    machine& own = machines[index];
    if (own.disk != nullptr) own.disk->crash();
    const bool resumes = own.disk != nullptr && own.disk->was_used();
    const std::uint64_t incarnation = resumes ? own.disk->incarnation() : ++own.incarnation;
    if (!resumes && options.is_durable)
      own.disk = std::make_shared<replica_disk>(incarnation, seeds.next(), replica_sync_takes_max);
    const auto ask = [this, index, process = own.process = ++processes](const replication::authority_question& what) {
      authority.ask({.at = index, .process = process, .who = program_at(index)->core().self()}, what);
    };
    const auto note_incarnation = [&own](std::uint64_t drawn) {
      own.incarnation = std::max(own.incarnation, drawn);
      return drawn;
    };
    replica_callers callers;
    callers.seat = authority_seat{first.replicas[index].at, ask, note_incarnation};
    callers.disk = own.disk;
    return std::make_unique<replica_program>(config_of_replica(options, index, incarnation), first, seeds.next(),
                                             replica_driving{}, std::move(callers));
  }

  void answer(const simulated_authority::asker& who, const replication::authority_answer& what) {
    if (machines[who.at].process != who.process) return;
    in.call(hosts[who.at], [what](program& replica, time_point now, network_effects& out) {
      static_cast<replica_program&>(replica).answered(what, now, out);
    });
  }

  world& in;
  chain_options options;
  replication::view first;
  detail::random seeds;
  plain_authority authority;
  std::vector<machine> machines;
  std::vector<host> hosts;
  std::uint64_t processes = 0;
};

simulated_chain::simulated_chain(world& in, const chain_options& options)
    : inside_{std::make_unique<inside>(in, options)} {
  for (host each = 0; each < in.hosts(); ++each) {
    for (const replication::member& replica : inside_->first.replicas) {
      if (replica.at == in.at(each))
        throw std::logic_error{"invalid chain_options: " + to_string(replica.at) + " is in use: change first_at"};
    }
  }
  for (std::size_t i = 0; i < options.replicas; ++i) {
    inside_->hosts.push_back(in.hosts());
    in.add(inside_->first.replicas[i].at, inside_->make_replica(i));
  }
}

simulated_chain::simulated_chain(trial& in, const chain_options& options) : simulated_chain{in.world(), options} {
  for (const host each : hosts()) in.allow_crashes(each, [this, each] { restart(each); });
}

simulated_chain::~simulated_chain() = default;

const std::vector<host>& simulated_chain::hosts() const noexcept {
  return inside_->hosts;
}

void simulated_chain::restart(host which) {
  const std::size_t index = inside_->index_of(which);
  if (inside_->program_at(index) != nullptr) throw std::logic_error{"the replica is up: crash it before the restart"};
  inside_->in.restart(which, inside_->make_replica(index));
}

const replication::view& simulated_chain::view() const noexcept {
  return inside_->authority.newest();
}

std::optional<replication::replica_status> simulated_chain::status(host which) const {
  const replica_program* const replica = inside_->program_at(inside_->index_of(which));
  return replica == nullptr ? std::nullopt : std::optional{replica->core().status()};
}

replication::client_config simulated_chain::client_config() const {
  replication::client_config config;
  config.cluster = inside_->options.replica.cluster;
  config.chain = inside_->options.replica.chain;
  config.value_size_max = inside_->options.replica.value_size_max;
  for (const replication::member& each : inside_->first.replicas) config.replicas.push_back(each.at);
  return config;
}

}  // namespace artillery::sim
