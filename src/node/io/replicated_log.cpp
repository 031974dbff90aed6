// Puts a replicated log on a node. Only a program that does so links the code of the log.
#include <string>
#include <utility>

#include "artillery/node.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "node/io/node_driver.hpp"
#include "replication/interface/io/embedding.hpp"
#include "replication/interface/io/log_figures.hpp"

namespace artillery {
namespace {

replication::log_host host_of_node(const detail::node_modules& modules) {
  std::string problem = "a replicated_log needs a node with a replica: set `node_config::expect` to at least 1";
  if (!modules.role_warning.empty()) problem = "a replicated_log needs a node with a replica: " + modules.role_warning;
  if (!modules.problem.empty()) problem = "the node's configuration is invalid: " + modules.problem;
  if (modules.chains == nullptr)
    return {modules.executor, modules.config.log, modules.replica.get(), modules.calls, std::move(problem)};
  return {modules.executor, modules.config.log, nullptr, nullptr,
          "a replicated_log needs one chain with its own voters: leave `node_config::chains` unset"};
}

detail::node_observers::log_source source_of(const std::weak_ptr<replication::log_driver>& log) {
  const auto status = [log] {
    const auto alive = log.lock();
    return alive ? std::optional{replication::status_of_log(*alive)} : std::nullopt;
  };
  const auto visit_metrics = [log](const metric_sink& visit) {
    if (const auto alive = log.lock()) replication::visit_log_metrics(*alive, visit);
  };
  return {status, visit_metrics};
}

}  // namespace

replication::replicated_log::replicated_log(node& at, state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_node(at.impl_->modules()), &machine, config)} {
  at.impl_->observers().set_replicated_log(source_of(driver_));
}

replication::replicated_log::replicated_log(node& at, log_config config)
    : driver_{make_log_driver(host_of_node(at.impl_->modules()), nullptr, config)} {
  at.impl_->observers().set_replicated_log(source_of(driver_));
}

}  // namespace artillery
