#include <csignal>
#include <cstdlib>
#include <sstream>
#include <stdexcept>

#include "servers.hpp"

namespace peers::storage {
namespace {

/// Looks for Valkey on the path, then where `./dev bench` installs it, and then for Debian's Redis.
std::string find_redis() {
  std::vector<std::string> paths;
  const char* const search_path = std::getenv("PATH");
  std::istringstream folders{search_path == nullptr ? "" : search_path};
  for (std::string each; std::getline(folders, each, ':');) paths.push_back(each + "/valkey-server");
  paths.emplace_back(PEERS_DIRECTORY "/valkey/bin/valkey-server");
  paths.emplace_back(PEERS_DIRECTORY "/storage-peers/usr/bin/redis-server");
  return first_program_of(paths);
}

results::row name_and_version(const place& at, const std::string& program) {
  demo::child asked{{program, "--version"}, at.directory + "/redis.log"};
  (void)asked.wait();
  std::istringstream words{asked.take_line().value_or("")};  // such as "Valkey server v=9.1.0 sha=…"
  std::string name;
  std::string version;
  words >> name >> version >> version;
  if (!version.starts_with("v=")) throw std::runtime_error{program + " --version names no version"};
  return {.system = name, .version = version.substr(2)};
}

}  // namespace

redis_servers::redis_servers(const place& at, std::size_t count, durability mode)
    : at_{at}, ports_{unused_ports(count)} {
  const std::string program = find_redis();
  const bool is_durable = mode == durability::fsync;
  row_ = name_and_version(at, program);
  row_.guarantees = guarantees_text(count, count, mode, count == 1);
  for (const std::uint16_t port : ports_) {
    commands_.push_back({program, "--port", std::to_string(port), "--bind", loopback, "--dir", at.new_directory(),
                         "--appendonly", is_durable ? "yes" : "no", "--appendfsync", "always", "--save", "",
                         "--repl-diskless-sync-delay", "0", "--loglevel", "warning"});
    if (port != ports_.front())
      commands_.back().insert(commands_.back().end(), {"--replicaof", loopback, std::to_string(ports_.front())});
  }
  start();
  fill(at, under({}).clients, 1);  // its WAIT returns when the replicas are connected
}

void redis_servers::start() {
  running_.clear();
  for (std::size_t i = 0; i < ports_.size(); ++i) {
    demo::child& started = running_.emplace_back(commands_[i], at_.directory + "/redis.log");
    at_.wait_until(row_.system + " to start", [&] {
      if (!started.running()) throw std::runtime_error{commands_[i].front() + " exited at its start"};
      return ask_redis(ports_[i], {"PING"}) == "PONG";
    });
  }
}

contender redis_servers::under(const workload& work) const {
  return {row_, redis_clients({ports_.front()}, work, ports_.size() - 1), pids_of(running_)};
}

contender redis_servers::without_wait(const workload& work) const {
  contender made{row_, redis_clients({ports_.front()}, work), pids_of(running_)};
  made.row.guarantees = guarantees_text(1, ports_.size(), durability::memory, false);
  return made;
}

void redis_servers::wait_until_at_rest() const {
  at_.wait_until("the end of a log rewrite", [this] {
    at_.pause(std::chrono::milliseconds{150});  // a server checks every 100 ms whether a rewrite is due
    return ask_redis(ports_.front(), {"INFO", "persistence"}).find("aof_rewrite_in_progress:0") != std::string::npos;
  });
}

artillery::duration redis_servers::restart() {
  for (demo::child& each : running_) {
    each.signal(SIGKILL);
    (void)each.wait();
  }
  const artillery::time_point began = artillery::clock::now();
  start();
  return artillery::clock::now() - began;
}

}  // namespace peers::storage
