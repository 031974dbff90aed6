#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/life_cycle/peer_report.hpp"
#include "node/node_step.hpp"

// How a node answers surveys. docs/internals/register-and-log-formats.md has the formats.
namespace artillery::detail {

/// Payloads of the questions. Releases up to 0.4 need all of them for a whole report.
namespace survey_question {

// on `node_config::ping_topic`
inline constexpr std::string_view report = "size";
inline constexpr std::string_view epoch = "epoch";
inline constexpr std::string_view machine = "machine";
// on `node_config::copy_topic`
inline constexpr std::string_view absence = "epoch";     ///< its answer lacks the epoch of the newest record
inline constexpr std::string_view position = "version";  ///< only nodes with a copy answer it

}  // namespace survey_question

[[nodiscard]] peer_report own_report(const node_step& step);
/// Returns the answer on `node_config::ping_topic`. No value if the payload is no question of a survey.
[[nodiscard]] std::optional<bytes> answer_survey(std::string_view payload, const node_step& step);
/// Returns the answer on `node_config::copy_topic`, which programs and older releases ask. No value for silence.
[[nodiscard]] std::optional<std::string> answer_on_copy(std::string_view payload,
                                                        const replication::replica_status& here);

}  // namespace artillery::detail
