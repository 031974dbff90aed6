#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"

// The Markdown between the markers of a document. Each function returns whole lines, or nothing.
namespace results {

/// The commit, the date, the machine and the build.
[[nodiscard]] std::string markdown_run(const run_context& context);
/// A table for each group, with its setup, the versions and guarantees of its systems, and the notes of its rounds.
[[nodiscard]] std::string markdown_tables(const std::vector<group>& groups);
/// One table for all groups, with only the median of each system. A group's name, unless it is empty, replaces the
/// titles of its measures.
[[nodiscard]] std::string markdown_figures(const std::vector<group>& groups);

/// Returns the factor by which `other` is better than `ours`. It is 1 for a tie and for a floor.
[[nodiscard]] double lead_of(const series& other, const series& ours);

}  // namespace results
