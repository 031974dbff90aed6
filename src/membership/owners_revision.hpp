#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "membership/swim/member_table.hpp"

namespace artillery::membership {

/// Counts the changes of the present members that matter to a user of `owners_of`: ids, tags, addresses and restarts.
class owners_revision {
public:
  /// Returns true if the revision has risen. The first call always does.
  bool follow(member self, const member_table& table) {
    std::vector<candidate> others;
    others.reserve(table.present());
    for (const member_row& row : table) {
      if (row.present()) others.push_back({row.key, row.standing.boot, row.facts});
    }
    std::ranges::sort(others, {}, &candidate::id);
    std::optional<std::pair<tag_map, endpoint>> own;
    if (self.state != member_state::left) own.emplace(std::move(self.tags), self.at);
    const auto is_same = [](const candidate& a, const candidate& b) {
      return a.id == b.id && a.boot == b.boot && a.said->at == b.said->at &&
             (a.said == b.said || a.said->tags == b.said->tags);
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
  struct candidate {
    node_id id;
    std::uint64_t boot = 0;
    std::shared_ptr<const facts> said;
  };

  std::optional<std::pair<tag_map, endpoint>> own_;  // none: this node has left
  std::vector<candidate> others_;
  std::uint64_t value_ = 0;
};

}  // namespace artillery::membership
