#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "node/life_cycle/peer_report.hpp"

// The adapter between the released formats of data chains and the `peer_report`, which the copy policy takes.

namespace artillery::chains {

/// Every node with many chains answers a query on this topic with `encode_report`.
inline constexpr std::string_view survey_topic = "artillery.chains";

[[nodiscard]] node_report report_of(const facts& here);
[[nodiscard]] bytes encode_report(const node_report& report);
[[nodiscard]] std::optional<node_report> decode_report(bytes_view in);
/// Ignores malformed answers.
[[nodiscard]] survey_answers decode_answers(const std::vector<membership::answer>& answers);

/// Returns an empty report if the node has no replica of the chain, or has not answered.
[[nodiscard]] replica_report report_from(const node_id& node, std::size_t chain, const survey_answers& answers);
/// Returns the reports of the nodes that have a replica of this chain.
[[nodiscard]] detail::peer_reports surveyed_reports(std::size_t chain, const survey_answers& answers);
/// Returns what the tags and the table show of `self` and of the present nodes. It lacks the positions of their copies.
[[nodiscard]] detail::peer_reports published_reports(std::size_t chain, const replication::view& view,
                                                     const table_rows& table, const host_list& hosts,
                                                     const node_id& self);

}  // namespace artillery::chains
