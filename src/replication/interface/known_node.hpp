#pragma once

#include <optional>
#include <string>

#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"

namespace artillery::replication {

/// Another node, as membership knows it. The skip of an entry needs these beside the view.
struct known_node {
  node_id id;
  std::string name{};            ///< for messages
  std::optional<endpoint> at{};  ///< of its replica; nothing if it is absent, or hosts none
  bool must_answer = false;      ///< otherwise it counts only while the view lists it, or if it reports
};

}  // namespace artillery::replication
