#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "membership/core.hpp"
#include "membership/maps/map_reader.hpp"
#include "worlds/maps/map_model.hpp"

namespace artillery::sim {

/// What a clock that is ahead adds to a boot. Without it, boots count the processes in the order of their starts.
inline constexpr std::uint64_t map_clock_lead = 1'000'000;

/// Checks what the application of one process sees. Each check returns the violation, or an empty text.
///
/// - Each copy is a map that its owner had, and none goes back. A slow subscription arrives at the same maps. No
///   checksum differs, unless a file was rolled back.
/// - A copy has its owner's state, and stays until the owner is forgotten. It returns only with the owner.
/// - Memory and tombstones stay within their limits. A copy that lacks memory is marked. Maps of absent owners never
///   keep out that of a present one.
class map_checks {
public:
  /// All three must outlive the calls.
  map_checks(const membership::core& core, const membership::config& settings, const map_models& models)
      : core_{core}, settings_{settings}, models_{models} {}

  /// A copy has changed. `may_go_back`: its owner or this reader has version 3, and a file was rolled back.
  [[nodiscard]] std::string on_map(const membership::member_map& map, bool may_go_back, time_point now);
  /// What must hold after each input.
  [[nodiscard]] std::string check_copies() const;
  /// Lets a subscription to the prefix `a` read at most `count` updates.
  [[nodiscard]] std::string read(std::size_t count);
  /// Whether this process has that copy, or a reason not to.
  [[nodiscard]] bool has_caught_up(const membership::member_row& owner, const membership::map_head& newest) const;

  /// Returns an empty map if there is no copy.
  [[nodiscard]] membership::member_map map_of(const node_id& owner) const;

private:
  struct copy {
    membership::member_map shown;
    membership::map_head newest;  // of all copies so far
    bool was_forgotten = false;   // and has not returned
    plain_map subscribed;
  };

  [[nodiscard]] std::string check_content(const membership::member_map& map, copy& known, time_point now) const;
  [[nodiscard]] bool takes_back(const membership::map_head& before, const membership::map_head& next,
                                bool had_copy) const;
  [[nodiscard]] std::size_t weight_beside(const membership::member_row& owner) const;

  const membership::core& core_;
  const membership::config& settings_;
  const map_models& models_;
  node_id self_ = core_.self().id;
  std::map<node_id, copy> copies_;
  membership::map_reader reader_{"a"};
};

}  // namespace artillery::sim
