#include <algorithm>
#include <csignal>
#include <stdexcept>

#include "data_directory.hpp"
#include "output/event_text.hpp"
#include "servers.hpp"

namespace peers::storage {
namespace {

using tool::output::field_text;

constexpr const char* cluster_name = "bench";

artillery::endpoint address_in(const nlohmann::json& ready, const char* field) {
  const auto address = artillery::parse_endpoint(field_text(ready, field));
  if (!address) throw std::runtime_error{std::string{"an agent reported no address for "} + field};
  return *address;
}

}  // namespace

artillery_servers::artillery_servers(const place& at, const build& program, std::size_t count, durability mode,
                                     const std::vector<std::string>& options)
    : at_{at},
      mode_{mode},
      row_{.system = program.is_baseline ? "other build" : "artillery",
           .is_floor = program.is_baseline,
           .guarantees = guarantees_text(count, count, mode, true)},
      directory_{at.new_directory()},
      agents_{program.path, directory_, at.interrupt} {
  const auto address_of = [ports = unused_ports(count)](std::size_t i) {
    return "127.0.0.1:" + std::to_string(ports[i]);
  };
  for (std::size_t i = 0; i < count; ++i) {
    std::vector<std::string> words = options;
    words.insert(words.end(), {"--cluster", cluster_name, "--no-discovery", "--bind", address_of(i), "--seed",
                               address_of(0), "--expect", std::to_string(count)});
    // With the preset for loopback, agents that lack CPU time would soon count as failed.
    words.insert(words.end(), {"--preset", "lan"});
    if (mode == durability::memory) words.insert(words.end(), {"--in-memory", "--redis", "127.0.0.1:0"});
    directories_.push_back(directory_ + '/' + agents_.start("agent" + std::to_string(i), words).name);
  }
  wait_for_chain();
  read_addresses();
}

void artillery_servers::wait_for_chain() {
  const auto has_chain = [](const auto& agent) { return agent->find("chain_formed") != nullptr; };
  agents_.wait_until([&] { return std::ranges::all_of(agents_.all(), has_chain); }, wait_limit,
                     "a chain of all agents");
}

void artillery_servers::read_addresses() {
  const auto status = agents_.connect(*agents_.all().front()).request({{"op", "status"}}, wait_limit).head.at("chain");
  if (mode_ == durability::fsync && field_text(status, "storage") != "disk")
    throw std::runtime_error{"the chain is not durable: its storage mode is " + field_text(status, "storage")};
  processes_.clear();
  chain_.clear();
  redis_ports_.clear();
  for (const auto& replica : status.at("replicas")) {
    for (const auto& agent : agents_.all()) {
      const auto& ready = agent->find("ready")->event;
      if (field_text(ready, "id") != field_text(replica, "id")) continue;
      processes_.push_back(agent->process->pid());
      chain_.push_back(address_in(ready, "replication"));
      if (mode_ == durability::memory) redis_ports_.push_back(address_in(ready, "redis").port());
    }
  }
  if (chain_.size() != agents_.all().size()) throw std::runtime_error{"the chain lacks some of its agents"};
}

contender artillery_servers::under(const workload& work, client_use use) const {
  contender made{row_, artillery_clients(cluster_name, chain_, work, use), processes_};
  if (use == client_use::shared) {
    made.row.system += ", shared client";
    made.row.note = "All callers share one client, which batches their requests.";
  }
  return made;
}

/// An agent replies to a write when all replicas have it, so its clients need no `WAIT`.
contender artillery_servers::at_redis_port(const workload& work, const port_list& ports) const {
  contender made{row_, redis_clients(ports.empty() ? port_list{redis_ports_.front()} : ports, work), processes_};
  made.row.system += ", Redis port";
  return made;
}

bool artillery_servers::is_checkpointing() const {
  return std::ranges::any_of(directories_, is_being_copied);
}

void artillery_servers::wait_until_at_rest() const {
  at_.wait_until("the end of a checkpoint", [this] { return !is_checkpointing(); });
}

artillery::duration artillery_servers::restart() {
  for (const auto& each : agents_.all()) {
    each->expected_to_end = true;
    each->process->signal(SIGKILL);
    (void)each->process->wait();
    each->events.clear();
  }
  const artillery::time_point began = artillery::clock::now();
  for (const auto& each : agents_.all()) agents_.restart(*each);
  wait_for_chain();
  const artillery::duration taken = artillery::clock::now() - began;
  read_addresses();
  return taken;
}

}  // namespace peers::storage
