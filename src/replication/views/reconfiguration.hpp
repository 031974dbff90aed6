#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/chain/settings_exchange.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/join_requests.hpp"
#include "replication/views/learner_feed.hpp"
#include "replication/views/learner_feeds.hpp"
#include "replication/views/repair.hpp"

namespace artillery::replication {

struct asked_change {
  request_id request = 0;
  view_change what;
  std::optional<time_point> deadline;
  time_point asked_at;
  std::uint64_t asked_in = 0;  // the epoch to which a restart applies
};

/// Which view to propose next (R1): for a change that an operator requests, or to repair the chain.
class reconfiguration {
public:
  explicit reconfiguration(const replica_config& config)
      : repair_{config.replicas_wanted, config.readmit_min, config.readmit_max} {}

  // --- requested changes; `against_restart` is why this node cannot begin the chain again, if it cannot ---

  /// Returns false if the change was refused.
  [[nodiscard]] bool request(request_id id, const view_change& what, std::optional<time_point> deadline,
                             std::optional<errc> against_restart, const replica_step& step);
  void cancel(request_id request);
  /// Answers the changes that are done or have become impossible. Called after each step and each new view.
  void settle(std::optional<errc> against_restart, const replica_step& step);
  [[nodiscard]] bool has_requests() const noexcept { return !changes_.empty(); }
  /// When the oldest open request for a restart was made.
  [[nodiscard]] std::optional<time_point> restart_asked_at() const noexcept;
  /// Returns the next view for the oldest change that needs one. Promotions are not included: the tail makes them
  /// itself.
  [[nodiscard]] std::optional<view> asked_step(const join_requests& joins, const placement& place) const;

  // --- repair ---

  void begin_epoch(const view& before, const replica_step& step);
  void want(std::size_t replicas) noexcept { repair_.want(replicas); }
  void forgive(const node_id& who) { repair_.forgive(who); }
  void hint(const node_id& about, peer_hint what, time_point now);
  /// Returns whether the regular look at the chain is due. If so, sets the time for the next one.
  [[nodiscard]] bool takes_look(const replica_step& step) noexcept;
  /// Returns a view without the `failed` members and the learners that make no progress, or one with a new learner.
  [[nodiscard]] std::optional<view> repair_step(std::vector<replica_id> failed, const join_requests& joins,
                                                const learner_feeds& feeds, const link_table& links,
                                                const settings_exchange& settings, const replica_step& step) const;
  /// The head ends the first epoch. A head of the first release does not: it writes in that epoch. Then the tail ends
  /// it, once it can tell that it holds what the others hold. It can tell because its predecessor keeps the link to it.
  [[nodiscard]] static bool may_end_first_epoch(const link_table& links, const replica_step& step) noexcept;
  /// Whether a shrunk chain needs one more view, without its dropped replicas among the readers. A chain in memory
  /// begins again by itself only when all readers answer.
  [[nodiscard]] static bool has_dropped_readers(const settings_exchange& settings, const placement& place) noexcept;
  [[nodiscard]] std::vector<readmission> readmissions() const { return repair_.readmissions(); }

  [[nodiscard]] std::optional<time_point> next_deadline(const placement& place) const;
  void hash(detail::state_hash& into, time_point now) const;

private:
  [[nodiscard]] bool is_wanted_by_others(const learner_feed& feed, const join_requests& joins,
                                         const replica_step& step) const;

  std::vector<asked_change> changes_;  // oldest first
  bool was_passive_ = false;           // at the start of this epoch
  node_id requested_learner_;          // of the last `view_change::add`
  repair repair_;
  time_point next_look_{};  // when to check again whether another view is needed
};

}  // namespace artillery::replication
