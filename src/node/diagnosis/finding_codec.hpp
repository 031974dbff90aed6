#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/health.hpp"

// The findings of a node in a survey. docs/internals/register-and-log-formats.md describes the format.

namespace artillery::detail {

/// Payload of the question. Its topic is `node_config::ping_topic`, so older releases send an empty answer at once.
inline constexpr std::string_view findings_question = "findings";
inline constexpr std::size_t sent_findings_max = 64;
inline constexpr std::size_t sent_text_size_max = 2048;

/// Encodes the most severe findings that other nodes may not know. It leaves out what `self` has only concluded from
/// membership: one node with a wrong list must not make all others unready.
[[nodiscard]] bytes encode_findings(std::vector<finding> all, const node_id& self, std::uint64_t table = 0);
/// Returns the findings as remote ones. No value if the answer is empty or malformed. Leaves out the outages of
/// chains if the sender uses another table of views.
[[nodiscard]] std::optional<std::vector<finding>> decode_findings(bytes_view answer, const node_id& from,
                                                                  std::uint64_t table = 0);

}  // namespace artillery::detail
