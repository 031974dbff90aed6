#pragma once

#include <string>
#include <string_view>

#include "node/leave/leave_evidence.hpp"

// What a leaving node tells its operator.
namespace artillery::detail {

inline constexpr std::string_view restart_needs_disk_advice =
    "this node keeps its data only in memory, so it cannot return with it. Leave without `restart`";

/// Says for whom the node waits. The verdict must be worth waiting.
[[nodiscard]] std::string explain_wait(const leave_findings& found, const node_step& step);
[[nodiscard]] std::string how_to_end_wait(const node_settings& settings);
/// Says why the call fails. `remark`: what the node has waited for.
[[nodiscard]] std::string explain_stay(const std::string& remark);
/// Says what the node's own chain lacks without it; empty if it lacks nothing. `was_dropped`: during this leave.
[[nodiscard]] std::string describe_lack(const release_verdict& verdict, bool was_dropped, const node_step& step);
/// Logs that the node takes data or a log with it that no other one has.
void warn_of_last_copy(const release_verdict& verdict, node_step& step);

}  // namespace artillery::detail
