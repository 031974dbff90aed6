#include "node/io/part_configs.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <utility>

#include "artillery/node.hpp"
#include "base/entropy.hpp"
#include "node/io/node_directory.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

node_config completed(node_config given, const node_id& kept) {
  if (given.id.is_none()) given.id = kept.is_none() ? draw_node_id() : kept;
  if (given.name.empty()) given.name = to_short_string(given.id);
  if (given.log) {
    // Each part logs on its own strand.
    given.log = [turn = std::make_shared<std::mutex>(), sink = std::move(given.log)](
                    log_level level, std::string_view component, std::string_view message) {
      const std::lock_guard lock{*turn};
      sink(level, component, message);
    };
  }
  return given;
}

std::uint64_t time_of_day() {
  using std::chrono::microseconds;
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::duration_cast<microseconds>(since_epoch).count());
}

std::uint64_t draw_incarnation() {
  return replication::incarnation_at(time_of_day(), entropy());
}

replication::quorum_config quorum_config_of(const node_config& node, std::string directory) {
  replication::quorum_config config;
  config.cluster = node.cluster;
  config.chain = own_chain_of(node);
  config.node = node.id;
  config.directory = std::move(directory);
  config.bind = node.bind.with_port(node.replication_port);
  config.voters_move = true;
  config.log = node.log;
  config.keys = node.keys;
  return config;
}

std::string objects_path_of(const node_config& node) {
  const bool has_any = !node.directory.empty() && node.store_objects && node.expect != 0;
  if (has_any && node.chains.has_root) return node.directory + "/root";
  return has_any ? node.directory + "/chain" : std::string{};
}

replication::replica_options replica_options_of(const node_config& node) {
  replication::replica_options options;
  options.listen = node.bind.with_port(node.replication_port);
  options.awaits_address = true;  // membership finds it
  options.events_max = node.events_max;
  options.log = node.log;
  options.keys = node.keys;
  options.directory = objects_path_of(node);
  return options;
}

}  // namespace artillery::detail
