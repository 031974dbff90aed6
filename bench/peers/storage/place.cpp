#include "place.hpp"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <utility>

#include "child.hpp"
#include "exit_code.hpp"

namespace peers::storage {
namespace {

constexpr const char* unpacked_programs = PEERS_DIRECTORY "/storage-peers/usr/bin";

std::string first_program_of(const std::vector<std::string>& paths) {
  for (const std::string& each : paths) {
    if (::access(each.c_str(), X_OK) == 0) return each;
  }
  throw tool::failure{tool::exit_code::failed, "there is no " + paths.back() + "; './dev bench' with --peers gets it"};
}

}  // namespace

place place::below(const std::string& name) const {
  place made = *this;
  std::size_t number = 0;
  made.directory = directory + '/' + name;
  while (!std::filesystem::create_directory(made.directory))
    made.directory = directory + '/' + name + std::to_string(++number);
  return made;
}

std::string built_command() {
  return ARTILLERY_COMMAND;
}

std::vector<program> builds_of(const std::string& ours, const std::string& other) {
  std::vector<program> all{{"ours", std::filesystem::absolute(ours)}};
  if (!other.empty()) all.push_back({"other", std::filesystem::absolute(other)});
  return all;
}

program find_redis(const std::string& remarks_file) {
  std::vector<std::string> paths;
  const char* const search_path = std::getenv("PATH");
  std::istringstream folders{search_path == nullptr ? "" : search_path};
  for (std::string each; std::getline(folders, each, ':');) paths.push_back(each + "/valkey-server");
  paths.emplace_back(PEERS_DIRECTORY "/valkey/bin/valkey-server");
  paths.push_back(std::string{unpacked_programs} + "/redis-server");
  const std::string path = first_program_of(paths);

  demo::child asked{{path, "--version"}, remarks_file};
  (void)asked.wait();
  std::istringstream words{asked.take_line().value_or("")};  // such as "Valkey server v=9.1.0 sha=…"
  std::string name;
  std::string version;
  words >> name >> version >> version;
  if (!version.starts_with("v=")) throw tool::failure{tool::exit_code::failed, path + " --version names no version"};
  return {name + ' ' + version.substr(2), path};
}

std::string find_etcd() {
  return first_program_of({std::string{unpacked_programs} + "/etcd"});
}

std::uint16_t unused_ports(std::size_t count) {
  static std::size_t next = 10'000;  // above etcd's ports, and below those that the kernel chooses
  return static_cast<std::uint16_t>(std::exchange(next, next + count));
}

}  // namespace peers::storage
