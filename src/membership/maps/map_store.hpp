#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "membership/maps/versioned_map.hpp"
#include "membership/step_context.hpp"

namespace artillery::membership {

[[nodiscard]] inline bool has_maps(const member_row& row) noexcept {
  return row.facts->version_newest >= messages_version_with_maps;
}

/// The maps that this node has, including its own. Decides which copies it takes, and for how long (M2, M5 to M9). Each
/// change is reported as a notice.
class map_store {
public:
  enum class outcome : std::uint8_t {
    taken,
    ignored,
    lacks_base  ///< this node must request the map
  };

  void publish_own(shared_map map, const step_context& step);
  /// Whether this node would take a copy with this head. If only memory is missing, its copy becomes incomplete.
  [[nodiscard]] bool wants(const map_head& offered, const step_context& step);
  [[nodiscard]] outcome apply(const map_delta& delta, const step_context& step);
  /// Returns the owner if it seems to have returned with an earlier boot, else null. Its clock may have gone back, or
  /// its row may be outdated. So only the owner can confirm that copy. Also returns the owner of a refused copy.
  [[nodiscard]] const member_row* owner_to_ask(const map_head& offered, const step_context& step) const noexcept;
  /// The owner itself has offered this copy on a stream.
  void confirm(const map_head& offered, const step_context& step);
  /// Whether this copy is known to take keys back.
  [[nodiscard]] bool refuses(const map_head& offered) const noexcept;
  /// Returns the generation that this member must end, or 0.
  [[nodiscard]] std::uint64_t refused_generation(const member_row& owner) const noexcept;
  /// Removes the expired keys from what the application sees.
  void expire(const step_context& step);
  void add_deadlines(earliest_deadline& first) const noexcept {
    if (next_expiry_ != no_expiry) first.add(next_expiry_);
  }
  /// Call this when a member has changed.
  void follow_members(const step_context& step);

  /// Returns null if there is no copy.
  [[nodiscard]] const versioned_map* find(std::uint64_t owner) const noexcept;
  /// Returns the head on which a delta for this node must build.
  [[nodiscard]] map_head base_of(std::uint64_t owner) const noexcept;
  /// Like `base_of`, but that delta also has the expiries that this node lacks.
  [[nodiscard]] map_head timed_base_of(std::uint64_t owner) const noexcept;
  /// Returns the heads in all buckets whose sums differ from `theirs`.
  [[nodiscard]] std::vector<map_head> differing(std::span<const std::uint32_t> theirs) const;
  /// Sets `absent_ms` in the offers and deltas, which must be of copies that this node has.
  void add_absences(map_message& message, const step_context& step) const;
  [[nodiscard]] const bucket_sums& sums() const noexcept { return sums_; }
  /// Returns the XOR of the sums; 0 without maps.
  [[nodiscard]] std::uint32_t digest() const noexcept { return digest_; }
  /// Increases whenever `wants` may have another result.
  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  [[nodiscard]] time_point changed_at() const noexcept { return changed_at_; }
  /// Whether another member has offered a map of this node.
  [[nodiscard]] bool is_own_expected() const noexcept { return is_own_expected_; }
  /// Returns the memory that the copies of other members' maps need.
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct slot {
    shared_map held;  // with its expired keys
    member_map shown;
    map_head last{};                           // of the newest copy so far, also after its eviction
    map_stamp too_large{};                     // the newest copy that did not fit
    bool has_diverged = false;                 // a delta had another checksum, so the whole map is needed
    std::optional<time_point> absent_since{};  // of the owner, according to the source of the copy
  };
  struct forgotten_map {
    map_stamp last;
    std::uint64_t revision = 0;
    std::uint64_t generation = 0;
  };

  [[nodiscard]] std::size_t room_for(std::uint64_t owner, const config& settings) const noexcept;
  [[nodiscard]] bool can_make_room(const map_head& offered, const step_context& step) const noexcept;
  void make_room(const versioned_map& map, const step_context& step);
  [[nodiscard]] map_head last_head(std::uint64_t owner) const noexcept;
  [[nodiscard]] bool goes_back(const versioned_map& next, const step_context& step) const;
  bool hide_expired(slot& at, time_point now);
  void replace(std::uint64_t owner, shared_map map, const step_context& step);
  [[nodiscard]] static bool describe(std::uint64_t owner, slot& at, const step_context& step);
  void forget(std::uint64_t owner, const step_context& step);

  std::map<std::uint64_t, slot> slots_;
  std::map<std::uint64_t, forgotten_map> forgotten_;  // the latest ones
  std::map<std::uint64_t, map_head> refused_;         // only of listed members
  time_point next_expiry_ = no_expiry;                // no shown key expires earlier
  bucket_sums sums_{};
  std::uint32_t digest_ = 0;
  std::size_t weight_ = 0;
  std::uint64_t revision_ = 0;
  time_point changed_at_ = time_point::min();
  bool is_own_expected_ = false;
};

}  // namespace artillery::membership
