#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "membership/maps/map_store.hpp"

namespace artillery::membership {

/// Returns the byte by which a ping or ack shows a digest of maps. It depends on the sequence number, so that two
/// digests do not look equal for long.
[[nodiscard]] std::uint8_t map_check_of(std::uint32_t digest, std::uint32_t sequence) noexcept;

/// Decides whether a ping or ack shows a difference that needs a comparison.
class map_repair {
public:
  [[nodiscard]] bool should_compare(std::uint8_t check, std::uint32_t sequence, const map_store& store,
                                    const step_context& step);
  /// A member with this digest had nothing that this node takes. Such a difference lasts, for example, if one of the
  /// two lacks memory, or has forgotten a member.
  void note_fruitless(std::uint32_t digest, const map_store& store, const step_context& step);
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct fruitless {
    std::uint32_t digest = 0;
    std::uint64_t revision = 0;  // of the store
    time_point until;
  };

  std::vector<fruitless> fruitless_;
  std::optional<time_point> differs_since_;
  cooldown pause_;
};

}  // namespace artillery::membership
