#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string_view>

#include "artillery/clock.hpp"
#include "control/client.hpp"

namespace tool {

/// Sends a query to all members, or to those that `question` selects (docs/reference/control-protocol.md). Passes each
/// answer to `take`, then the `query_end`. Do not use the connection afterwards.
void inquire(control::client& client, nlohmann::json question, std::string_view payload, artillery::duration timeout,
             const std::function<void(const nlohmann::json&)>& take);

}  // namespace tool
