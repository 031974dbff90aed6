#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/types.hpp"
#include "command_line/options.hpp"

namespace tool {

/// put, cas and del.
struct write_options {
  enum class kind : std::uint8_t { put, cas, del };

  common_options common;
  kind what = kind::put;
  std::string key;
  std::optional<std::string> value;
  std::string file;
  artillery::replication::version expected;    ///< for cas; none: the object must be absent
  std::optional<artillery::duration> expires;  ///< for put
  bool head_acknowledges = false;              ///< for put
};

/// del with a prefix or a range.
struct erase_range_options {
  common_options common;
  artillery::replication::key_range range;
};

}  // namespace tool
