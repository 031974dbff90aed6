#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "artillery/clock.hpp"
#include "base/random.hpp"

namespace artillery::discovery::dht {

/// The slots of one cluster that this node lists for others. Unlike libtorrent's list of peers, it forgets withdrawn
/// services, and always accepts a new one.
class slot_list {
public:
  using slot = std::uint16_t;

  static constexpr std::size_t slots_max = 1'024;
  /// Number of slots that fit into one answer.
  static constexpr std::size_t answer_max = 100;
  /// A service is written again after at most 30 minutes.
  static constexpr duration lifetime = std::chrono::minutes{45};

  /// Adds or renews a slot. When the list is full, the slot that was renewed longest ago makes room.
  void add(slot at, time_point now);
  void remove(slot at) { renewed_.erase(at); }
  void expire(time_point now);

  /// Returns up to `answer_max` slots. Of a longer list, one half are the newest, and the others are chosen at random.
  [[nodiscard]] std::vector<slot> answer(detail::random& random) const;
  [[nodiscard]] bool empty() const noexcept { return renewed_.empty(); }

private:
  std::map<slot, time_point> renewed_;
};

}  // namespace artillery::discovery::dht
