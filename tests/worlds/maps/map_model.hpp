#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "artillery/membership/member_map.hpp"

namespace artillery::sim {

using plain_map = std::map<std::string, bytes>;

inline void apply_changes(plain_map& to, std::span<const membership::map_change> changes) {
  for (const membership::map_change& each : changes) {
    to.erase(each.key);
    if (each.value) to.emplace(each.key, *each.value);
  }
}

/// All versions of the map of one process. It shares no code with the protocol.
class map_model {
public:
  struct state {
    std::uint64_t generation = 0;
    std::uint64_t version = 0;
    plain_map entries{};
    std::map<std::string, time_point> expiries{};
    std::map<std::string, std::uint64_t> calls{};  ///< that last changed each value, numbered across the run
  };

  explicit map_model(state first) : acknowledged_{first.version}, saved_{first.version} {
    states_.push_back(std::move(first));
  }

  void write(std::uint64_t call, std::span<const membership::map_change> changes, std::optional<time_point> expiry) {
    const state& last = states_.back();
    state next = last;
    ++next.version;
    apply_changes(next.entries, changes);
    for (const membership::map_change& each : changes) {
      next.calls[each.key] = call;
      next.expiries.erase(each.key);
      if (each.value && expiry) next.expiries[each.key] = *expiry;
    }
    if (next.entries != last.entries || next.expiries != last.expiries) states_.push_back(std::move(next));
    waiting_[call] = states_.back().version;
  }
  /// The owner has reached this version. Without a call, it may only begin a generation, and erase the expired keys.
  void follow(std::uint64_t generation, std::uint64_t version, time_point now) {
    while (states_.back().version < version) {
      state next = states_.back();
      ++next.version;
      if (std::exchange(next.generation, generation) == generation) {
        const auto erase_if_due = [&](const auto& each) {
          return each.second <= now && next.entries.erase(each.first) > 0;
        };
        if (std::erase_if(next.expiries, erase_if_due) == 0) return;
      }
      states_.push_back(std::move(next));
    }
  }
  /// A save that fails takes all later writes with it.
  void end_save(std::uint64_t version, bool has_failed) {
    if (!has_failed) saved_ = version;
    while (has_failed && states_.back().version > saved_) states_.pop_back();
  }
  void finish(std::uint64_t call, bool has_failed) {
    if (!has_failed) acknowledged_ = waiting_.at(call);
    waiting_.erase(call);
  }

  /// Returns null if this process never had that version, or if its write has failed.
  [[nodiscard]] const state* find(std::uint64_t version) const noexcept {
    const std::uint64_t place = version - states_.front().version;
    return place < states_.size() ? &states_[place] : nullptr;
  }
  [[nodiscard]] std::uint64_t acknowledged() const noexcept { return acknowledged_; }
  [[nodiscard]] bool is_waiting() const noexcept { return !waiting_.empty(); }

private:
  std::vector<state> states_;
  std::map<std::uint64_t, std::uint64_t> waiting_;  // the version after each call
  std::uint64_t acknowledged_;
  std::uint64_t saved_;
};

/// By boot. No two processes of a run have the same one.
using map_models = std::map<std::uint64_t, map_model>;

}  // namespace artillery::sim
