#include "node/diagnosis/replica_metrics.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace artillery::detail {

namespace {

/// Returns the name, or else the id. Prometheus rejects all metrics if a label occurs twice or is not UTF-8.
std::string replica_label(const replica_figures& of, const std::vector<replica_figures>& all) {
  const bool is_plain = std::ranges::all_of(of.name, [](char each) { return each >= ' ' && each <= '~'; });
  const bool is_unique = std::ranges::count(all, of.name, &replica_figures::name) == 1;
  return is_plain && is_unique && !of.name.empty() ? of.name : artillery::to_string(of.id);
}

}  // namespace

void visit_replica_figures(const std::vector<replica_figures>& all, const metric_sink& visit) {
  const auto micros = [](duration value) { return static_cast<std::uint64_t>(value / std::chrono::microseconds{1}); };
  for (const replica_figures& each : all) {
    const std::string label = replica_label(each, all);
    const auto add = [&](std::string_view name, std::uint64_t value, std::string_view help) {
      visit({name, metric_kind::gauge, value, help, "replica", label});
    };
    add("replica.slow", each.is_slow() ? 1 : 0, "1 if this replica or its disk is slow, else 0");
    add("replica.delay_micros", micros(each.delay), "Microseconds by which it answers later than the fastest replica");
    if (!each.has_answered) continue;
    add("replica.sync_micros", micros(each.disk.sync_time), "Microseconds that a sync of its disk takes");
    add("replica.lag_records", each.lag, "Records of the chain that it has not stored yet");
    add("replica.disk_bytes", each.disk.log_bytes, "Bytes of its log on disk");
  }
}

}  // namespace artillery::detail
