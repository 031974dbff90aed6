#pragma once

#include <cstddef>
#include <string>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"

// The findings about nodes that are absent, leave, or are too few, and the advice on which of them to drain.

namespace artillery::chains {

/// Names the first few chains for which `holds` is true. Empty if there is none.
template <class Predicate>
std::string name_chains(const status& known, Predicate holds) {
  constexpr std::size_t named_max = 8;
  std::string names;
  std::size_t count = 0;
  for (std::size_t i = 0; i < known.chains.size(); ++i) {
    if (holds(known.chains[i]) && ++count <= named_max) names += (count == 1 ? "" : ", ") + std::to_string(i);
  }
  if (count > named_max) names += " and " + std::to_string(count - named_max) + " more";
  return count == 0 ? names : (count == 1 ? "shard " : "shards ") + names;
}

/// Follows the advice to start more nodes. Empty unless a drain would give some chain another replica.
[[nodiscard]] std::string advise_drain(const status& known);
/// Returns the remedy for the chains that no replica serves. `answers` is null without a survey.
[[nodiscard]] std::string advise_restart(const status& known, const host_list& hosts, const survey_answers* answers);
/// Adds the findings. `into` must have its chains and hosts already.
void warn_of_placement(const settings& own, const table_rows& table, const host_list& hosts, time_point now,
                       status& into);

}  // namespace artillery::chains
