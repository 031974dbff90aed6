#pragma once

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "agent/events/agent_log.hpp"
#include "agent/own_tags.hpp"
#include "agent/script_runner.hpp"
#include "artillery/node.hpp"
#include "config/agent_options.hpp"

namespace tool::agent {

/// Reads the configuration file again, and applies what can change while the agent runs. Not thread-safe.
class reloader {
public:
  /// The references must outlive this object. `keys` is null if there are none.
  reloader(const agent_options& started, std::shared_ptr<artillery::cluster_keys> keys, artillery::node& node,
           agent_log& log, script_runner& scripts, own_tags& tags);

  /// Returns the reply to a `reload` request, and logs it. After an error nothing has changed. Call it only when the
  /// node has started.
  [[nodiscard]] nlohmann::json reload();

private:
  [[nodiscard]] nlohmann::json apply(const agent_options& fresh);
  [[nodiscard]] bool can_apply(const std::string& name, const agent_options& fresh) const;

  const agent_options& started_;
  const std::shared_ptr<artillery::cluster_keys> keys_;
  artillery::node& node_;
  agent_log& log_;
  script_runner& scripts_;
  own_tags& tags_;
  std::map<std::string, std::vector<std::string>> values_;  ///< in force
};

}  // namespace tool::agent
