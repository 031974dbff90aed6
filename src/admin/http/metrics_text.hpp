#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "admin/http/node_facts.hpp"
#include "admin/served_node.hpp"

namespace artillery::admin::http {

/// What the server reports about itself.
struct server_figures {
  std::chrono::system_clock::time_point started = std::chrono::system_clock::now();
  std::uint64_t requests = 0;
  std::uint64_t evictions = 0;
};

/// Returns the metrics of the node, the agent and the process in the text format of Prometheus.
[[nodiscard]] std::string metrics_text(const served_node& node, const node_facts& facts, const server_figures& figures);

}  // namespace artillery::admin::http
