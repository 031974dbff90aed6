#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <system_error>

#include "admin/served_node.hpp"

// Parts of the replies to requests about objects.
namespace artillery::admin {

/// A version as text, or null for that of an absent object.
[[nodiscard]] nlohmann::json version_json(const artillery::replication::version& version);

/// The reply to a read or write that failed. `problem` is the library's explanation. If no chain is in force, the reply
/// says why.
[[nodiscard]] nlohmann::json object_refusal(const served_node& node, std::error_code error,
                                            const std::string& problem = {});

/// Encodes one message of a reply that has several. Adds `size`, and the value as the body. A large value has `large`
/// in place of the body.
[[nodiscard]] std::string encode_part(nlohmann::json head, const std::optional<artillery::bytes>& value);

}  // namespace artillery::admin
