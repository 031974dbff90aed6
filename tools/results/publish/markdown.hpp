#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"

// The published tables. They show no targets.
namespace results {

/// The commit, date, machine and build of a run, as a list.
[[nodiscard]] std::string markdown_run(const run_context& context);
/// A table for each group, with a column for each other system, followed by the systems' guarantees.
[[nodiscard]] std::string markdown_tables(const std::vector<group>& groups);
/// One table for all groups, with the other systems in one column.
[[nodiscard]] std::string markdown_figures(const std::vector<group>& groups);
/// Like `markdown_figures`, but only where ours is worse than another system, and only with the best of those.
[[nodiscard]] std::string markdown_behind(const std::vector<group>& groups);
/// One table with the percentiles of all groups.
[[nodiscard]] std::string markdown_percentiles(const std::vector<group>& groups);

}  // namespace results
