// Puts a replicated log on a node. Only a program that does so links the code of the log.
#include <string>
#include <utility>

#include "artillery/node.hpp"
#include "artillery/node/backup.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "node/io/node_driver.hpp"
#include "node/known_nodes.hpp"
#include "replication/interface/io/embedding.hpp"
#include "replication/interface/io/log_figures.hpp"

namespace artillery {
namespace {

std::string objection_to_log(const detail::node_modules& modules) {
  const node_config& config = modules.config;
  if (!modules.problem.empty()) return "the node's configuration is invalid: " + modules.problem;
  if (modules.chains != nullptr)
    return "a replicated_log needs one chain with its own voters: leave `node_config::chains` unset";
  if (modules.replica != nullptr) return {};
  if (!config.needs_chain) return "a replicated_log needs a chain: leave `node_config::needs_chain` true";
  // The replicas check this, too.
  const std::string of_role = replication::embedding::objection_to_voting(config.keys.get(), config.cluster);
  if (of_role.empty()) return {};
  return "a replicated_log copies the whole state, so it needs the role `replica`, also with `expect` 0: " + of_role;
}

replication::log_host host_of_node(detail::node_impl& node) {
  const detail::node_modules& modules = node.modules();
  const node_config& config = modules.config;
  replication::log_host host{.executor = modules.executor, .log = config.log, .problem = objection_to_log(modules)};
  if (!host.problem.empty()) return host;
  host.snapshot_directory = config.snapshot_directory;
  host.node_directory = config.directory;
  host.members = [weak = node.weak_from_this()] {
    const auto alive = weak.lock();
    if (alive == nullptr || !alive->modules().cluster) return std::vector<replication::known_node>{};
    const membership::cluster& cluster = *alive->modules().cluster;
    return detail::known_nodes_of(cluster.members(), cluster.self().id);
  };
  host.own = modules.replica.get();
  host.calls = modules.calls;
  host.port = modules.log_port;
  host.strand = modules.calls->executor().for_sharing();
  if (!config.directory.empty() && config.store_objects) host.directory = config.directory + "/chain";
  return host;
}

detail::node_observers::log_source source_of(const std::weak_ptr<replication::log_driver>& log) {
  const auto status = [log] {
    const auto alive = log.lock();
    return alive ? std::optional{replication::status_of_log(*alive)} : std::nullopt;
  };
  const auto visit_metrics = [log](const metric_sink& visit) {
    if (const auto alive = log.lock()) replication::visit_log_metrics(*alive, visit);
  };
  const auto read = [log](std::uint64_t index, replication::entry_handler done) {
    const auto alive = log.lock();
    alive ? replication::read_log_entry(*alive, index, std::move(done)) : done(errc::not_running, {});
  };
  const auto skip = [log](std::uint64_t index, duration timeout, replication::skip_handler done) {
    const auto alive = log.lock();
    alive ? replication::skip_log_entry(*alive, index, timeout, std::move(done)) : done(errc::not_running, {});
  };
  return {status, visit_metrics, read, skip};
}

}  // namespace

replication::replicated_log::replicated_log(node& at, state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_node(*at.impl_), &machine, config)} {
  at.impl_->observers().set_replicated_log(source_of(driver_));
}

replication::replicated_log::replicated_log(node& at, disk_state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_node(*at.impl_), machine, config)} {
  at.impl_->observers().set_replicated_log(source_of(driver_));
}

replication::replicated_log::replicated_log(node& at, log_config config)
    : driver_{make_log_driver(host_of_node(*at.impl_), nullptr, config)} {
  at.impl_->observers().set_replicated_log(source_of(driver_));
}

// This overload is here since the others must not link the log.
directory_backup back_up_directory(const std::string& directory, const std::string& path,
                                   replication::disk_state_machine& machine,
                                   const replication::backup_progress& on_progress, const engine_opener& open_engine) {
  return back_up_directory(directory, path, *replication::as_state_machine(machine), on_progress, open_engine);
}

}  // namespace artillery
