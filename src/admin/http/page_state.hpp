#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>

#include "admin/http/node_facts.hpp"
#include "admin/reports/report.hpp"
#include "admin/served_node.hpp"

namespace artillery::admin::http {

/// Keeps the last events for the page. Thread-safe.
class recent_events {
public:
  /// Events of applications have a limit of their own, so that they cannot push out those of the cluster.
  static constexpr std::size_t of_cluster_max = 40;
  static constexpr std::size_t of_users_max = 10;
  static constexpr std::size_t payload_size_max = 120;

  /// Without `shows_contents`, topics and payloads are left out.
  explicit recent_events(bool shows_contents) noexcept : shows_contents_{shows_contents} {}

  void add(const report& happened);
  /// Returns the events in no particular order. Each has a `serial`, which increases.
  [[nodiscard]] nlohmann::json all() const;

private:
  const bool shows_contents_;
  mutable std::mutex mutex_;
  std::deque<nlohmann::json> of_cluster_;
  std::deque<nlohmann::json> of_users_;
  std::uint64_t serial_ = 0;
};

/// Returns what the page shows, except for the events. Without `shows_contents`, tags and the keys and values of shared
/// state are left out. The sizes of many chains come from `surveyed`, which may be older than `facts`, or empty.
[[nodiscard]] nlohmann::json page_state(const served_node& node, const node_facts& facts,
                                        const artillery::chains::status& surveyed, bool shows_contents);

}  // namespace artillery::admin::http
