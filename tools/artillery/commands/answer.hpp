#pragma once

#include <optional>
#include <string>

#include "command_line/options.hpp"

namespace tool {

/// Answers all queries of a topic with the same payload.
struct answer_options {
  common_options common;
  std::string topic;
  std::optional<std::string> payload;
  stream_options stream;
};

}  // namespace tool
