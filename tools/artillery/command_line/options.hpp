#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "output/format.hpp"

namespace tool {

/// The agent that a command uses, and its output format.
struct common_options {
  std::string cluster;
  std::string name;
  std::string socket;  ///< empty: derived from cluster and name
  output_format format = output_format::table;
  artillery::duration timeout = std::chrono::seconds{10};

  [[nodiscard]] std::string socket_path() const;
};

/// When a command that prints events ends.
struct stream_options {
  std::optional<std::uint64_t> count;
  std::optional<artillery::duration> timeout;
};

/// Tags that a member must have: keys, and values; without a value, any value matches.
using tag_filter = std::vector<std::pair<std::string, std::optional<std::string>>>;

}  // namespace tool
