#pragma once

#include <string_view>
#include <vector>

#include "node/node_step.hpp"

// Only the tail can admit a node, and only a replica can remove one. Other nodes send it a request. There is no reply:
// the sender watches the view, and repeats its request.

namespace artillery::detail {

inline constexpr std::string_view tail_request_topic = "artillery.change";

/// `what` adds, removes or readmits a node. An admission applies only to the newest view that this node knows.
void request_change(replication::view_change what, node_step& step);
/// Has one of these nodes admitted beyond the chain's size, unless the chain admits nodes by itself, or one of them has
/// joined already. Only nodes that have answered are admitted. `next_at` paces the requests.
void admit_successor(std::vector<node_id> successors, const survey_result& peers, time_point& next_at, node_step& step);
/// Serves any member that names the current epoch. The sender checks whether its certificate allows the request.
void serve_tail_request(const membership::message& request, node_step& step);

}  // namespace artillery::detail
