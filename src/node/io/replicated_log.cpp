// Puts a replicated log on a node. Only a program that does so links the code of the log.
#include <string>
#include <utility>

#include "artillery/node.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "node/io/node_driver.hpp"
#include "replication/interface/io/embedding.hpp"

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

}  // namespace

replication::replicated_log::replicated_log(node& at, state_machine& machine, log_config config)
    : driver_{make_log_driver(host_of_node(at.impl_->modules()), &machine, config)} {}

replication::replicated_log::replicated_log(node& at, log_config config)
    : driver_{make_log_driver(host_of_node(at.impl_->modules()), nullptr, config)} {}

}  // namespace artillery
