#include "agent/data_layout.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "agent/engine.hpp"
#include "artillery/chains.hpp"
#include "artillery/node/directory.hpp"
#include "exit_code.hpp"

namespace tool::agent {

namespace {

/// No event reports the end of a lock.
void pause_before_retry() {
  asio::io_context waiting{1};
  asio::steady_timer{waiting, std::chrono::milliseconds{100}}.wait();
}

bool path_exists(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

/// Returns the folder of an engine that belongs to a log of this agent. Empty if there is none.
std::string engine_in_directory(const agent_options& options) {
  if (!options.has_table()) {
    std::error_code ignored;
    const bool is_linked =
        std::filesystem::equivalent(options.directory + "/alone", options.directory + "/chain", ignored);
    const bool awaits_upgrade = !is_linked && path_exists(options.directory + "/alone/") &&
                                (options.expect == 1 || !path_exists(options.directory + "/chain"));
    const std::string path = options.directory + (awaits_upgrade ? "/engine-alone" : "/engine");
    return path_exists(path) ? path : std::string{};
  }
  for (std::size_t chain = 0; chain < options.chains; ++chain) {
    std::string path = options.directory + "/chains/" + std::to_string(chain) + "/engine";
    if (path_exists(path)) return path;
  }
  return {};
}

void require_matching_directory(const agent_options& options) {
  if (options.directory.empty() || options.expect == 0) return;
  if (!options.has_table() && path_exists(options.directory + "/chains/layout")) {
    throw wrong_option{{"--dir", "--engine"},
                       "--dir: " + options.directory +
                           " belongs to a sharded cluster; nothing was changed. Start the agent with the --shards and "
                           "--authority that it had: the file chains/layout there shows them"};
  }
  if (options.engine == engine_kind::rocksdb || options.in_memory) return;
  // A short log can be read without its engine. But the engine would then no longer match it.
  if (const std::string engine = engine_in_directory(options); !engine.empty()) {
    throw wrong_option{{"--dir", "--engine"},
                       "--dir: " + engine +
                           " holds data in RocksDB; nothing was changed. Start the agent with --engine rocksdb. To "
                           "keep the data in memory, replace this agent by one with an empty directory"};
  }
}

}  // namespace

std::string option_without_directory(const agent_options& options) {
  if (options.expect == 0 || !options.directory.empty()) return {};
  if (options.has_table()) return options.chains > 1 ? "--shards" : "--authority";
  return options.engine == engine_kind::rocksdb ? "--engine" : "";
}

std::size_t engines_of(const agent_options& options) noexcept {
  if (options.engine != engine_kind::rocksdb) return 0;
  return std::clamp<std::size_t>(options.chains, 1, artillery::chains::replicas_per_node_max);
}

artillery::chain_layout layout_of(const agent_options& options, std::size_t engine_files) {
  if (const std::string option = option_without_directory(options); !option.empty())
    throw wrong_option{{option}, option + ": an agent that holds replicas needs a directory: add --dir"};
  if (options.engine == engine_kind::rocksdb) require_engine();
  require_matching_directory(options);
  if (!options.has_table()) return {};
  artillery::chains::config chains{
      .count = options.chains, .copies = options.copies, .table = open_authority(options.authority)};
  chains.replace_after = options.replace_after.value_or(chains.replace_after);
  if (options.engine == engine_kind::rocksdb) {
    chains.open_store = [memory = plan_memory(options), engines = engines_of(options), engine_files](
                            const std::string& path) { return open_engine(path, memory, engines, engine_files); };
  }
  return artillery::chains::layout(std::move(chains));
}

void upgrade_directory(const agent_options& options, const artillery::node_config& config) {
  const artillery::time_point until = artillery::clock::now() + options.start_timeout;
  std::string explanation;
  while (const std::error_code error = artillery::upgrade_directory(config, explanation)) {
    if (error != artillery::errc::directory_in_use || artillery::clock::now() >= until)
      throw failure{exit_code::failed, explanation};
    pause_before_retry();
  }
  require_matching_directory(options);
}

std::shared_ptr<artillery::replication::store> open_only_store(const agent_options& options, std::size_t engine_files) {
  if (options.engine != engine_kind::rocksdb || options.has_table() || options.expect == 0) return nullptr;
  const std::string path = options.directory + "/engine";
  // The node would create its directory later. If that fails here, the engine reports the cause.
  if (std::error_code ignored; std::filesystem::create_directories(options.directory, ignored))
    ::chmod(options.directory.c_str(), S_IRWXU);
  const artillery::time_point until = artillery::clock::now() + options.start_timeout;
  for (;;) {
    try {
      return open_engine(path, plan_memory(options), 1, engine_files);
    } catch (const std::system_error& refused) {
      const bool is_in_use = refused.code() == artillery::errc::directory_in_use;
      if (!is_in_use || artillery::clock::now() >= until) {
        throw failure{exit_code::failed, "cannot open the engine in " + path + ": " + refused.what() +
                                             (is_in_use ? ". End that process, or choose another --dir" : "")};
      }
    }
    pause_before_retry();
  }
}

}  // namespace tool::agent
