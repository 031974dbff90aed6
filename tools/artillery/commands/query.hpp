#pragma once

#include <optional>
#include <string>
#include <vector>

#include "command_line/options.hpp"

namespace tool {

/// A query to all members, or to those with the given names and tags.
struct query_options {
  common_options common;
  std::string topic;
  std::optional<std::string> payload;
  std::vector<std::string> members;  ///< names, ids or starts of ids; empty: all
  tag_filter tags;
};

}  // namespace tool
