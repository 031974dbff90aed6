#include <algorithm>
#include <chrono>
#include <csignal>

#include "artillery/endpoint.hpp"
#include "artillery_clients.hpp"
#include "data_directory.hpp"
#include "exit_code.hpp"
#include "load.hpp"
#include "output/event_text.hpp"
#include "servers.hpp"

namespace peers::storage {

using namespace std::chrono_literals;
using demo::agent;
using tool::output::field_text;

artillery_servers::artillery_servers(const place& at, const program& build, std::size_t count, const payload& what)
    : interrupt_{at.interrupt},
      cluster_{"storage-" + build.name},
      directory_{at.below(build.name).directory},
      what_{what},
      agents_{build.path, directory_, at.interrupt} {
  const artillery::time_point now = artillery::clock::now();
  const auto address_of = [first = unused_ports(count)](std::size_t i) {
    return "127.0.0.1:" + std::to_string(first + i);
  };
  for (std::size_t i = 0; i < count; ++i) {
    agents_.start("agent" + std::to_string(i), {"--cluster", cluster_, "--no-discovery", "--bind", address_of(i),
                                                "--seed", address_of(0), "--expect", std::to_string(count)});
  }
  wait_for_chain(now);
}

/// The chain must wait for its disks.
void artillery_servers::wait_for_chain(artillery::time_point since) {
  const auto& all = agents_.all();
  agents_.wait_until(
      [&] {
        return std::all_of(all.begin(), all.end(),
                           [&](const auto& each) { return each->find("chain_formed", {}, since) != nullptr; });
      },
      start_limit, "a chain of all agents");
}

writer_maker artillery_servers::clients() const {
  std::vector<artillery::endpoint> chain;
  for (const auto& each : agents_.all()) {
    const auto at = artillery::parse_endpoint(field_text(each->find("ready")->event, "replication"));
    if (at) chain.push_back(*at);
  }
  const auto status = agents_.connect(*agents_.all().front()).request({{"op", "status"}}, start_limit).head;
  if (const std::string kept = field_text(status.at("chain"), "storage"); kept != "disk")
    throw tool::failure{tool::exit_code::failed, "the chain does not wait for its disks, but has the mode " + kept};
  return artillery_writers(cluster_, chain, what_);
}

std::vector<pid_t> artillery_servers::processes() const {
  std::vector<pid_t> found;
  for (const auto& each : agents_.all()) found.push_back(each->process->pid());
  return found;
}

std::vector<std::string> artillery_servers::directories() const {
  std::vector<std::string> found;
  for (const auto& each : agents_.all()) found.push_back(directory_ + '/' + each->name);
  return found;
}

bool artillery_servers::is_copying() const {
  return std::ranges::any_of(directories(), is_being_copied);
}

void artillery_servers::wait_until_at_rest() const {
  for (const auto deadline = artillery::clock::now() + start_limit; is_copying(); pause(interrupt_, 10ms)) {
    if (artillery::clock::now() > deadline) throw tool::failure{tool::exit_code::failed, "a copy does not end"};
  }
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
  wait_for_chain(began);
  return artillery::clock::now() - began;
}

}  // namespace peers::storage
