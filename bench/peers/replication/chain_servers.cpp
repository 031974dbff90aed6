#include "chain_servers.hpp"

#include <algorithm>
#include <chrono>

#include "artillery/endpoint.hpp"
#include "exit_code.hpp"
#include "output/event_text.hpp"

namespace peers::replication {

using tool::output::field_text;

chain_servers::chain_servers(const storage::place& at, const storage::program& build, std::size_t count,
                             const std::vector<std::string>& options)
    : agents_{build.path, at.below(build.name).directory, at.interrupt}, cluster_{build.name} {
  const auto address_of = [first = storage::unused_ports(count)](std::size_t i) {
    return "127.0.0.1:" + std::to_string(first + i);
  };
  for (std::size_t i = 0; i < count; ++i) {
    // With the preset for loopback, agents that lack processor time would soon count as failed.
    std::vector<std::string> words{"--cluster", cluster_,      "--expect", std::to_string(count), "--preset",
                                   "lan",       "--in-memory", "--redis",  "127.0.0.1:0",         "--no-discovery",
                                   "--bind",    address_of(i), "--seed",   address_of(0)};
    words.insert(words.end(), options.begin(), options.end());
    all_.processes.push_back(agents_.start("agent" + std::to_string(i), words).process->pid());
  }
  const auto& all = agents_.all();
  agents_.wait_until(
      [&] {
        return std::all_of(all.begin(), all.end(),
                           [](const auto& each) { return each->find("chain_formed") != nullptr; });
      },
      storage::start_limit, "a chain of all agents");
  socket_ = all.front()->socket;
  const auto status = agents_.connect(*all.front()).request({{"op", "status"}}, storage::start_limit).head;
  for (const auto& replica : status.at("chain").at("replicas")) {
    for (const auto& each : all) {
      const auto& ready = each->find("ready")->event;
      if (field_text(ready, "id") != field_text(replica, "id")) continue;
      all_.ports.push_back(artillery::parse_endpoint(field_text(ready, "redis"))->port());
      replicas_.push_back(*artillery::parse_endpoint(field_text(ready, "replication")));
    }
  }
  if (all_.ports.size() != count) throw tool::failure{tool::exit_code::failed, "the chain lacks some of its agents"};
}

void chain_servers::limit(unsigned percent) {
  // An agent that has used its share stops until the period ends. With a long period, a short run would have few
  // periods, and messages between the agents would wait long.
  constexpr std::chrono::milliseconds period{20};
  for (const pid_t each : all_.processes)
    quotas_.emplace_back("artillery-" + std::to_string(each), percent, 0, "", period).add(each);
}

}  // namespace peers::replication
