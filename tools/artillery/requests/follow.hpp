#pragma once

#include <functional>
#include <nlohmann/json.hpp>

#include "command_line/options.hpp"
#include "control/client.hpp"
#include "exit_code.hpp"

namespace tool {

/// Opens a connection that receives events from now on. `wanted` has the members of a `watch` request.
[[nodiscard]] control::client subscribe(const common_options& common, nlohmann::json wanted);

/// Passes each event to `take`, which returns whether it counts. Ends after `stream.count` events or `stream.timeout`,
/// or when the reader of standard output has ended.
exit_code follow(control::client& events, const stream_options& stream,
                 const std::function<bool(const nlohmann::json&)>& take);
/// Likewise, for events with a body.
exit_code follow_messages(control::client& events, const stream_options& stream,
                          const std::function<bool(const control::message&)>& take);

}  // namespace tool
