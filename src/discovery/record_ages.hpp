#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <utility>

#include "artillery/clock.hpp"
#include "discovery/record.hpp"

namespace artillery::discovery {

/// Decides which stored records are current. A record that was seen to change is current for its ttl, whatever the
/// clock of its node says. Only a record that has not changed yet is judged by its time.
class record_ages {
public:
  /// Further records are judged only by their time.
  static constexpr std::size_t records_max = 16'384;

  /// Call this for each record that is read. `wall` is the time since 1970.
  [[nodiscard]] bool is_current(const record& what, time_point now, std::chrono::microseconds wall) {
    const std::pair key{what.node, what.what.instance};
    if (all_.size() >= records_max && !all_.contains(key)) return discovery::is_current(what, wall);
    entry& known = all_.try_emplace(key, entry{what.written, now}).first->second;
    if (known.written != what.written) known = {what.written, now, true};
    known.is_read = true;
    return now - known.since < what.what.ttl && (known.has_changed || discovery::is_current(what, wall));
  }

  /// Forgets the records that were not read since the last call.
  void forget_unread() {
    std::erase_if(all_, [](const auto& one) { return !one.second.is_read; });
    for (auto& [key, one] : all_) one.is_read = false;
  }

private:
  struct entry {
    std::chrono::microseconds written{};
    time_point since;  ///< when this version was first read
    bool has_changed = false;
    bool is_read = false;
  };

  std::map<std::pair<node_id, node_id>, entry> all_;  // by node and instance
};

}  // namespace artillery::discovery
