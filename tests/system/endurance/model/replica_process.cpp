#include "replica_process.hpp"

#include <asio/executor_work_guard.hpp>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "artillery/node.hpp"

namespace endurance::model {

using namespace std::chrono_literals;
using namespace artillery;
using namespace artillery::replication;

namespace {

std::string report_line(const node_status& status) {
  const std::vector<member>& chain = status.replica.view.replicas;
  std::size_t place = 0;
  for (std::size_t i = 0; i < chain.size(); ++i) {
    if (chain[i].id == status.replica.self) place = i + 1;
  }
  std::ostringstream line;
  line << to_string(status.membership) << ' ' << to_string(status.replication) << ' ' << status.replica.epoch << ' '
       << chain.size() << ' ' << place << ' ' << status.replica.watches;
  return line.str();
}

std::vector<std::string> replica_words(const std::string& directory, std::size_t expect,
                                       const std::vector<std::string>& seeds) {
  std::vector<std::string> words{"/proc/self/exe", "replica", directory, std::to_string(expect)};
  words.insert(words.end(), seeds.begin(), seeds.end());
  return words;
}

}  // namespace

command_map commands() {
  const auto move = [](command_context& objects, const bytes& argument) {
    const std::vector<entry> first = objects.scan(key_range::prefix("k/"), 1);
    objects.put("moved", argument);
    if (first.empty()) return bytes{};
    objects.erase(first.front().key);
    return first.front().value.value_or(bytes{});
  };
  return {{"move", move}};
}

int run_replica(const std::vector<std::string>& words) {
  node_config config;
  config.cluster = cluster_name;
  config.directory = words.at(0);
  config.store_objects = false;
  config.expect = std::stoul(words.at(1));
  config.discover = false;
  config.timings = timing_preset::local;
  config.commands = commands();
  for (std::size_t i = 2; i < words.size(); ++i) config.seeds.push_back(parse_endpoint(words[i]).value());
  asio::io_context io{1};
  node own{io.get_executor(), config};
  own.async_run([](std::error_code error) { throw std::system_error{error, "the node ended"}; });
  for (std::string reported;;) {
    io.run_for(20ms);
    const node_status status = own.status();
    const std::string line = report_line(status);
    if (!status.running || status.replication.is_none() || line == reported) continue;
    reported = line;
    std::puts(line.c_str());
    std::fflush(stdout);
  }
}

replica_process::replica_process(const std::string& directory, std::size_t expect,
                                 const std::vector<std::string>& seeds)
    : log_{directory + ".log"}, process_{replica_words(directory, expect, seeds), log_} {}

const replica_report& replica_process::report() {
  while (const auto line = process_.take_line()) {
    std::istringstream{*line} >> report_.membership >> report_.replication >> report_.epoch >> report_.replicas >>
        report_.place >> report_.watches;
  }
  if (!process_.running()) throw std::runtime_error{"a replica has ended by itself: see " + log_};
  return report_;
}

double replica_process::peak_mebibytes() const {
  std::ifstream status{"/proc/" + std::to_string(process_.pid()) + "/status"};
  for (std::string word; status >> word;) {
    if (double kibibytes = 0; word == "VmHWM:" && status >> kibibytes) return kibibytes / 1024;
  }
  throw std::runtime_error{"cannot read the memory use of a replica"};
}

client_config client_of(const std::vector<std::string>& replicas) {
  client_config config;
  config.cluster = cluster_name;
  for (const std::string& each : replicas) config.replicas.push_back(parse_endpoint(each).value());
  return config;
}

void run_until(asio::io_context& io, const std::string& what, const std::function<bool()>& is_reached) {
  const auto keeps_running = asio::make_work_guard(io);
  io.restart();
  for (const time_point deadline = clock::now() + 1min; !is_reached(); io.run_for(5ms)) {
    if (clock::now() > deadline) throw std::runtime_error{"waited in vain for " + what};
  }
}

void require_success(std::error_code error, const char* what) {
  if (error) throw std::system_error{error, what};
}

}  // namespace endurance::model
