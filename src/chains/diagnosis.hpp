#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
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
  bool is_disk_blocked = false;
};
using node_report = std::vector<replica_report>;
using survey_answers = std::map<node_id, node_report>;

[[nodiscard]] node_report report_of(const facts& here);
[[nodiscard]] bytes encode_report(const node_report& report);
[[nodiscard]] std::optional<node_report> decode_report(bytes_view in);

/// Returns the lowest `chain_status::copies` of `status_of` without a survey.
[[nodiscard]] std::size_t fewest_copies(const settings& own, const table_rows& table, const host_list& hosts) noexcept;
/// Returns the state of the chains, with the findings about their copies and placement. `answers` is null without a
/// survey; then the chains in `dead` count as not serving. The remark and the warnings are not rendered yet.
[[nodiscard]] status status_of(const settings& own, const table_rows& table, const host_list& hosts,
                               const survey_answers* answers, time_point now, const std::set<std::size_t>& dead = {});
/// Returns the finding about a table that has refused a write with this error.
[[nodiscard]] finding refused_write_finding(const node_id& self, const std::string& error);

}  // namespace artillery::chains
