#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace tool::redis {

/// The keys that the running tasks of one conversation write, as hashes. If two keys have the same hash, their writes
/// only wait for each other.
class written_keys {
public:
  [[nodiscard]] bool empty() const noexcept { return keys_.empty(); }
  /// May sort `hashes`.
  [[nodiscard]] bool has_any(std::span<std::size_t> hashes) const {
    if (keys_.empty()) return false;
    std::ranges::sort(hashes);
    return std::ranges::any_of(keys_, [&](const key& each) { return std::ranges::binary_search(hashes, each.hash); });
  }
  void add(std::uint64_t task, std::span<const std::size_t> hashes) {
    for (const std::size_t each : hashes) keys_.push_back({task, each});
  }
  void remove(std::uint64_t task) {
    const auto found = std::ranges::equal_range(keys_, task, {}, &key::task);
    keys_.erase(found.begin(), found.end());
  }

private:
  struct key {
    std::uint64_t task;
    std::size_t hash;
  };

  std::vector<key> keys_;  // tasks begin in the order of their numbers
};

}  // namespace tool::redis
