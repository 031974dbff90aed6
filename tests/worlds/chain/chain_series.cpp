#include "worlds/chain/chain_series.hpp"

#include <limits>
#include <string_view>

namespace artillery::sim {
namespace {

std::map<std::string_view, replication::version> versions_by_value(const journal& log) {
  std::map<std::string_view, replication::version> all;
  for (const applied_effect& each : log) {
    if (!each.erased) all.emplace(each.value, each.version);
  }
  return all;
}

}  // namespace

std::size_t chain_series::puts_from(std::size_t operation) const {
  const auto found = puts_.find(operation);
  return found == puts_.end() ? 0 : found->second;
}

std::optional<std::string> chain_series::check_order(const history& operations, const journal& log) const {
  constexpr std::uint64_t not_in_log = std::numeric_limits<std::uint64_t>::max();
  const auto versions = versions_by_value(log);
  for (const auto& [first, puts] : puts_) {
    std::uint64_t before = 0;
    for (std::size_t i = first; i < first + puts; ++i) {
      const auto found = versions.find(operations[i].value);
      const std::uint64_t seq = found == versions.end() ? not_in_log : found->second.seq;
      if (seq < before)
        return "a put of a series is in the log at " + std::to_string(seq) + ", but not after the one before it";
      before = seq;
    }
  }
  return std::nullopt;
}

history chain_series::with_versions(history operations, const journal& log) const {
  const auto versions = versions_by_value(log);
  for (const auto& [first, puts] : puts_) {
    for (std::size_t i = first; i < first + puts; ++i) {
      history_operation& put = operations[i];
      const auto found = versions.find(put.value);
      if (put.applied && put.version.is_none() && found != versions.end()) put.version = found->second;
    }
  }
  return operations;
}

}  // namespace artillery::sim
