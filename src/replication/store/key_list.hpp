#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/store.hpp"

namespace artillery::replication {

/// Calls `visit` with the elements of a map from keys that lie in the range, until it returns false.
template <class Map, class Visit>
void visit_range(const Map& rows, const key_range& range, key_order order, Visit visit) {
  if (!range.to().empty() && range.from() >= range.to()) return;
  auto begin = rows.lower_bound(range.from().text());
  auto end = range.to().empty() ? rows.end() : rows.lower_bound(range.to().text());
  while (begin != end) {
    const auto next = order == key_order::ascending ? begin++ : --end;
    if (!visit(*next)) return;
  }
}

/// The keys of a store that has no order of its own.
class key_list {
public:
  void apply(std::string_view key, const stored& written) {
    auto place = keys_.lower_bound(key);
    if (place == keys_.end() || place->first != key) place = keys_.emplace_hint(place, key, 0);
    place->second = written.value ? 0 : written.version.seq;
  }
  void commit(std::string_view key, std::uint64_t seq) {
    const auto found = keys_.find(key);
    if (found != keys_.end() && found->second == seq) keys_.erase(found);
  }
  void clear() noexcept { keys_.clear(); }

  /// Like `store::scan`.
  [[nodiscard]] std::vector<object> scan(const store& objects, const key_range& range, key_order order,
                                         std::size_t count_max) const {
    std::vector<object> found;
    visit_range(keys_, range, order, [&](const auto& each) {
      found.push_back({each.first, objects.fetch(each.first)});
      return found.size() < count_max;
    });
    return found;
  }

private:
  std::map<std::string, std::uint64_t, std::less<>> keys_;  // with the seq of the newest version, if that is an erase
};

/// Merges the result of a scan with objects that are newer, both in this order. `behind` may lack objects after its
/// last one, and so may `newer` if it has `count_max` of them. The result ends before the first such gap.
[[nodiscard]] inline std::vector<object> merge_scans(std::vector<object> newer, std::vector<object> behind,
                                                     key_order order, std::size_t count_max) {
  if (behind.empty()) return newer;
  std::vector<object> all;
  auto own = newer.begin();
  for (auto other = behind.begin(); other != behind.end() && all.size() < count_max;) {
    const bool is_own =
        own != newer.end() && (order == key_order::ascending ? own->key <= other->key : own->key >= other->key);
    if (is_own && own->key == other->key) ++other;
    all.push_back(std::move(is_own ? *own++ : *other++));
  }
  return all;
}

}  // namespace artillery::replication
