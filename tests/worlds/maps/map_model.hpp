#pragma once

#include <cstdint>
#include <map>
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
  };

  explicit map_model(state first) : acknowledged_{first.version} { states_.push_back(std::move(first)); }

  void write(std::uint64_t call, std::span<const membership::map_change> changes) {
    state next = states_.back();
    ++next.version;
    apply_changes(next.entries, changes);
    if (next.entries != states_.back().entries) states_.push_back(std::move(next));
    waiting_[call] = states_.back().version;
  }
  /// A write that fails takes all later ones with it.
  void finish(std::uint64_t call, bool has_failed) {
    if (!has_failed) acknowledged_ = waiting_.at(call);
    while (has_failed && states_.back().version > acknowledged_) states_.pop_back();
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
};

/// By boot. No two processes of a run have the same one.
using map_models = std::map<std::uint64_t, map_model>;

}  // namespace artillery::sim
