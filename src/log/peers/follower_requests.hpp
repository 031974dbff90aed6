#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>

#include "log/apply/applier.hpp"
#include "log/log_effects.hpp"
#include "log/peers/peer_message.hpp"

namespace artillery::replication::machines {

/// L13: what the nodes with `expect` 0 ask of this replica. They are not among the `peer_reports`, so no rule can count
/// them or wait for them.
class follower_requests {
public:
  /// A caller at this node submits an entry.
  void note_writer(time_point now) noexcept { has_writers_until_ = now + writer_lifetime; }
  void note(const machine_report& from, time_point now) {
    requests_.erase(from.self.id.node);
    if ((from.needs == 0 && from.compares_from == machine_report::no_limit) || requests_.size() >= requests_max) return;
    requests_[from.self.id.node] = {from.needs, from.compares_from, from.digest_version, now + lifetime,
                                    now >= has_writers_until_};
  }
  void expire(const log_step& step) {
    std::erase_if(requests_, [&step](const auto& each) { return step.is_due(each.second.until); });
  }

  /// Returns the oldest entry from `first` on that a follower will ask for.
  [[nodiscard]] std::uint64_t oldest_needed(std::uint64_t first) const noexcept {
    std::uint64_t oldest = machine_report::no_limit;
    for (const auto& [node, each] : requests_) {
      if (each.needs >= first) oldest = std::min(oldest, each.needs);
    }
    return oldest;
  }
  /// Whether a follower waits for a digest that delays no writer of this node.
  [[nodiscard]] bool wants_digest(const applier& machine) const {
    if (requests_.empty() || machine.digests().empty()) return false;
    const entry_range uncovered{machine.digests().back().index + 1, machine.applied()};
    return std::ranges::any_of(requests_, [&](const auto& each) {
      return uncovered.holds(each.second.compares_from) && each.second.digest_version == machine.digest_version() &&
             (each.second.may_block || !machine.has_blocking_digest());
    });
  }
  /// Whether a digest that another replica has begun may be for a follower, and would delay the writers of this node.
  [[nodiscard]] bool spares_writers(const applier& machine) const {
    const auto is_put_off = [](const auto& each) {
      return each.second.compares_from != machine_report::no_limit && !each.second.may_block;
    };
    return machine.has_blocking_digest() && std::ranges::any_of(requests_, is_put_off);
  }

private:
  static constexpr std::size_t requests_max = 1024;
  static constexpr duration lifetime = std::chrono::seconds{3};
  static constexpr duration writer_lifetime = std::chrono::seconds{1};

  struct request {
    std::uint64_t needs = 0;
    std::uint64_t compares_from = 0;
    std::uint64_t digest_version = 0;
    time_point until;
    bool may_block = false;  // this node had no writers
  };

  std::map<node_id, request> requests_;
  time_point has_writers_until_ = time_point::min();
};

}  // namespace artillery::replication::machines
