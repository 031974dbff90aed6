#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace tool::output {

/// Describes an event, given as the JSON of the agent (docs/reference/control-protocol.md), on one line without a
/// newline.
[[nodiscard]] std::string event_text(const nlohmann::json& event);

/// The member `name` as text: strings unchanged, bytes decoded, other values as JSON. Empty if absent or null.
[[nodiscard]] std::string field_text(const nlohmann::json& object, const char* name);

}  // namespace tool::output
