#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "artillery/membership/member_map.hpp"

namespace artillery::membership {

/// Decides what one subscription reports. For each owner, it keeps at most the snapshot that it has reported last, and
/// the newest one. Owners take turns in the order in which they changed.
class map_reader {
public:
  explicit map_reader(std::string prefix) : prefix_{std::move(prefix)} {}

  /// Call this for each map that exists at the start, and then for each notice `member_map`.
  void on_map(const member_map& newest);
  /// Returns nothing if the reader is up to date.
  [[nodiscard]] std::optional<map_update> next();
  /// Returns true if `next` is sure to return nothing.
  [[nodiscard]] bool empty() const noexcept { return due_.empty(); }

  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  /// Returns the number of owners of which it keeps a snapshot.
  [[nodiscard]] std::size_t held() const noexcept { return owners_.size(); }

private:
  struct progress {
    member_map reported;
    std::size_t keys = 0;    // with the prefix, in `reported`
    std::uint64_t turn = 0;  // in `due_`, if it is there

    /// Whether the reader must learn what becomes of this map.
    [[nodiscard]] bool matters() const noexcept { return keys > 0 || reported.status == map_status::incomplete; }
  };

  std::string prefix_;
  std::map<node_id, progress> owners_;
  std::map<std::uint64_t, member_map> due_;  // by turn
  std::uint64_t turns_ = 0;
};

}  // namespace artillery::membership
