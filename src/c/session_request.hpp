#pragma once

#include <cstdint>
#include <optional>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"

namespace artillery::c_api {

/// The arguments of `artillery_session_open`, `artillery_lock` or `artillery_try_lock`.
struct session_request {
  enum class kind : std::uint8_t { session, lock, try_lock };

  kind what = kind::session;
  bytes key{};
  bytes value{};
  duration time_to_live{};
  duration grace{};
  std::optional<duration> timeout{};  ///< not set: no limit
  bool ends_with_node = false;
};

}  // namespace artillery::c_api
