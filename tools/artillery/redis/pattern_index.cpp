#include "redis/pattern_index.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "redis/glob.hpp"

namespace tool::redis {
namespace {

constexpr std::size_t fragment_size = 4;
/// Matching this many patterns is faster than a search.
constexpr std::size_t few_patterns = 8;

}  // namespace

void pattern_index::add(std::string_view text) {
  const filed added{std::make_shared<const std::string>(text), rarest_fragment(text)};
  by_fragment_[added.fragment].insert(added.whole);
  all_.emplace(*added.whole, added);
}

void pattern_index::remove(std::string_view text) {
  const auto removed = all_.extract(text);
  if (removed.empty()) return;
  const auto others = by_fragment_.find(removed.mapped().fragment);
  others->second.erase(removed.mapped().whole);
  if (others->second.empty()) by_fragment_.erase(others);
}

std::vector<pattern_index::pattern> pattern_index::candidates(std::string_view text) const {
  std::vector<pattern> found;
  if (all_.size() <= few_patterns) {
    for (const auto& [name, each] : all_) found.push_back(each.whole);
    return found;
  }
  std::set<std::string_view> taken;
  const auto take = [&](std::string_view fragment) {
    const auto listed = by_fragment_.find(fragment);
    if (listed != by_fragment_.end() && taken.insert(fragment).second)
      found.insert(found.end(), listed->second.begin(), listed->second.end());
  };
  take({});
  for (std::size_t at = 0; at + fragment_size <= text.size(); ++at) take(text.substr(at, fragment_size));
  std::sort(found.begin(), found.end(), [](const pattern& a, const pattern& b) { return *a < *b; });
  return found;
}

/// Searches from the end, since all channels begin alike.
std::string pattern_index::rarest_fragment(std::string_view text) const {
  std::size_t tries_left = 64;  // one request may add thousands of long patterns
  std::size_t fewest = SIZE_MAX;
  std::string rarest;
  for (auto literals = glob_literals(text); !literals.empty(); literals.pop_back()) {
    for (std::string_view rest = literals.back(); rest.size() >= fragment_size; rest.remove_suffix(1)) {
      const std::string_view fragment = rest.substr(rest.size() - fragment_size);
      const auto listed = by_fragment_.find(fragment);
      const std::size_t users = listed == by_fragment_.end() ? 0 : listed->second.size();
      if (users < std::exchange(fewest, std::min(users, fewest))) rarest = fragment;
      if (users == 0 || --tries_left == 0) return rarest;
    }
  }
  return rarest;
}

}  // namespace tool::redis
