#include "chain_servers.hpp"

#include <algorithm>

#include "artillery/endpoint.hpp"
#include "exit_code.hpp"
#include "output/event_text.hpp"

namespace peers::replication {

using tool::output::field_text;

chain_servers::chain_servers(const storage::place& at, const std::string& name, std::size_t count)
    : remarks_{at.directory + '/' + name + ".log"}, agents_{ARTILLERY_COMMAND, at.directory, at.interrupt} {
  // With the preset for loopback, agents that lack processor time would soon count as failed.
  for (std::size_t i = 0; i < count; ++i) {
    agents_.start(name + '-' + std::to_string(i), {"--cluster", name, "--expect", std::to_string(count), "--preset",
                                                   "lan", "--in-memory", "--redis", "127.0.0.1:0"});
  }
  const auto& all = agents_.all();
  agents_.wait_until(
      [&] {
        return std::all_of(all.begin(), all.end(),
                           [](const auto& each) { return each->find("chain_formed") != nullptr; });
      },
      storage::start_limit, "a chain of all agents");
  const auto status = agents_.connect(*all.front()).request({{"op", "status"}}, storage::start_limit).head;
  for (const auto& replica : status.at("chain").at("replicas")) {
    for (const auto& each : all) {
      const auto& ready = each->find("ready")->event;
      if (field_text(ready, "id") == field_text(replica, "id"))
        ports_.push_back(artillery::parse_endpoint(field_text(ready, "redis"))->port());
    }
  }
  if (ports_.size() != count) throw tool::failure{tool::exit_code::failed, "the chain lacks some of its agents"};
}

std::vector<pid_t> chain_servers::processes() const {
  std::vector<pid_t> found;
  for (const auto& each : agents_.all()) found.push_back(each->process->pid());
  return found;
}

double chain_servers::operations_per_second(const std::vector<std::string>& options) const {
  std::vector<std::string> words{ARTILLERY_COMMAND, "bench", "--socket", agents_.all().front()->socket,
                                 "--duration",      "1s",    "-o",       "jsonl"};
  words.insert(words.end(), options.begin(), options.end());
  demo::child load{words, remarks_};
  if (load.wait() != 0) throw tool::failure{tool::exit_code::failed, "`artillery bench` failed\n" + agents_.remarks()};
  const auto parts = nlohmann::json::parse(load.take_line().value_or("")).at("parts");
  if (parts.size() != 1) throw tool::failure{tool::exit_code::failed, "the chain changed\n" + agents_.remarks()};
  return parts.front().at("operations").back().at("per_second");
}

}  // namespace peers::replication
