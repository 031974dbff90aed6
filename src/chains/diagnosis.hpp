#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

// The state of the chains, for operators.

namespace artillery::chains {

/// Every node with many chains answers a query on this topic with `encode_report`.
inline constexpr std::string_view survey_topic = "artillery.chains";

struct replica_report {
  std::size_t chain = 0;
  std::uint64_t epoch = 0;  ///< in which it is a replica; 0: none
  chains::usage usage{};
  bool has_failed = false;
  bool is_reading = false;  ///< its folder, so that its data is not known yet
  /// Newest record of its copy; none without a whole copy. No value in an answer of 0.3.
  std::optional<replication::version> last{};
};
using node_report = std::vector<replica_report>;
using survey_answers = std::map<node_id, node_report>;

[[nodiscard]] node_report report_of(const facts& here);
[[nodiscard]] bytes encode_report(const node_report& report);
[[nodiscard]] std::optional<node_report> decode_report(bytes_view in);

/// Returns the lowest `chain_status::copies` of `status_of` without a survey.
[[nodiscard]] std::size_t fewest_copies(const settings& own, const table_rows& table, const host_list& hosts) noexcept;
/// `answers` is null without a survey.
[[nodiscard]] status status_of(const settings& own, const table_rows& table, const host_list& hosts,
                               const survey_answers* answers, time_point now);
/// Returns the warnings about this node's replicas.
[[nodiscard]] std::vector<std::string> problems_of_replicas(const facts& here, const host_list& hosts);
/// Returns why no node should be stopped now; empty if any one can.
[[nodiscard]] std::string why_not_to_stop(const status& known, std::size_t replicas_min);
/// Names the chains that serve with fewer than `replicas_min` replicas; empty if there are none.
[[nodiscard]] std::string explain_refused_writes(const status& known, std::size_t replicas_min);

}  // namespace artillery::chains
