#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "membership/swim/member_table.hpp"

namespace artillery::membership {

/// Counts the changes of all that `owners_of` depends on: the ids and tags of the present members.
class owners_revision {
public:
  /// Returns true if the revision has risen. The first call always does.
  bool follow(member self, const member_table& table) {
    std::vector<candidate> others;
    others.reserve(table.present());
    for (const member_row& row : table) {
      if (row.present()) others.emplace_back(row.key, row.facts);
    }
    std::ranges::sort(others, {}, &candidate::first);
    std::optional<tag_map> own;
    if (self.state != member_state::left) own = std::move(self.tags);
    const auto is_same = [](const candidate& a, const candidate& b) {
      return a.first == b.first && (a.second == b.second || a.second->tags == b.second->tags);
    };
    const bool differs = value_ == 0 || own != own_ || !std::ranges::equal(others, others_, is_same);
    own_.swap(own);
    others_.swap(others);
    if (differs) ++value_;
    return differs;
  }

  /// Returns 0 before the first call of `follow`.
  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }

private:
  using candidate = std::pair<node_id, std::shared_ptr<const facts>>;

  std::optional<tag_map> own_;  // none: this node has left
  std::vector<candidate> others_;
  std::uint64_t value_ = 0;
};

}  // namespace artillery::membership
