#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "replication/model/query.hpp"

namespace artillery::chains {

/// Collects one page of a scan whose range is in all chains (M4).
///
/// Hashes spread the keys, so each chain is first asked only for a little more than its share of the page. Keys with
/// one tag are in one chain, though. Chains whose share was too small are asked once more, for a whole page.
class merged_scan {
public:
  /// Returns nothing if the cursor is not from this scan.
  [[nodiscard]] static std::optional<merged_scan> begin(const replication::query& whole, std::size_t chains);

  /// The chains to ask now, by their indexes.
  [[nodiscard]] const std::vector<std::size_t>& asked() const noexcept { return asked_; }
  [[nodiscard]] const replication::query& question() const noexcept { return question_; }
  /// Takes an answer for each of `asked`, in that order. Returns the page, or nothing if chains must be asked again.
  [[nodiscard]] std::optional<replication::query_result> take(std::vector<replication::query_result> answers);

private:
  merged_scan(const replication::query& whole, replication::key_range rest, std::size_t chains);

  [[nodiscard]] bool is_before(const bytes& one, const bytes& other) const noexcept;
  [[nodiscard]] std::vector<replication::entry*> sorted_objects();
  [[nodiscard]] std::vector<std::size_t> chains_with_more(const replication::entry* before) const;

  replication::query whole_;
  replication::query question_;
  std::vector<std::size_t> asked_;
  std::vector<replication::objects_result> pages_;  // the last answer of each chain
};

}  // namespace artillery::chains
