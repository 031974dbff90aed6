#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "artillery.h"
#include "artillery/membership/member_map.hpp"
#include "artillery/membership/owners.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/queries.hpp"
#include "c/session_request.hpp"

// These functions copy the arguments of a call. They throw `refusal` if an argument is invalid.

namespace artillery::c_api {

class session_table;

/// Returns the options in this release's layout. Returns nothing if they do not say how to deliver a result.
[[nodiscard]] std::optional<artillery_options> options_from(const artillery_options* given) noexcept;

[[nodiscard]] bytes bytes_from(artillery_bytes given, const char* what, std::size_t size_max);
[[nodiscard]] bytes key_from(artillery_bytes given);
[[nodiscard]] std::string topic_from(artillery_bytes given);
[[nodiscard]] bytes payload_from(artillery_bytes given);
[[nodiscard]] node_id member_from(const char* given);
[[nodiscard]] replication::key_range range_from(const artillery_range* given);
[[nodiscard]] replication::transaction transaction_from(const artillery_step* steps, std::size_t count,
                                                        std::size_t value_size_max, const session_table& sessions);

[[nodiscard]] artillery_session session_from(artillery_session given);
/// Sets all but the value.
[[nodiscard]] session_request request_from(session_request::kind what, artillery_bytes key,
                                           const artillery_options& options);
/// Returns whether the options have a condition, a lifetime or a session, which only `artillery_put` takes together.
[[nodiscard]] bool has_terms_of_put(const artillery_options& options);

[[nodiscard]] std::string map_key_from(artillery_bytes given);
[[nodiscard]] std::string map_prefix_from(artillery_bytes given);
[[nodiscard]] std::vector<membership::map_change> map_changes_from(const artillery_step* steps, std::size_t count);
/// Returns the time to live of a write to a map, if it has one.
[[nodiscard]] std::optional<duration> map_ttl_from(const artillery_options& options);
[[nodiscard]] membership::tag_map tags_from(const artillery_tag* tags, std::size_t count,
                                            std::size_t size_max = membership::tags_size_max);
[[nodiscard]] membership::owner_options owner_options_from(const artillery_owner_options* given);

[[nodiscard]] duration timeout_from(const artillery_options& options, duration usual = call_options::default_timeout);
[[nodiscard]] replication::consistency level_from(const artillery_options& options);
[[nodiscard]] replication::condition condition_from(const artillery_options& options);
[[nodiscard]] replication::lifetime lifetime_from(std::int64_t time);  ///< in milliseconds
[[nodiscard]] replication::lifetime lifetime_from(const artillery_options& options, const bytes& key,
                                                  const session_table& sessions);
[[nodiscard]] replication::scan_options page_from(const artillery_options& options);

}  // namespace artillery::c_api
