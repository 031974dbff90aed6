#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/join_requests.hpp"

namespace artillery::replication {

/// Finds the replica of a chain of two whose network loses large packets. The tail sends a small and then a large ping
/// to the head, and to witnesses on other hosts. Each pong has the size of its ping, so it tests both directions.
/// A path is blocked if only the small pong arrives within a round. The evicted node stays out until its path works
/// again, or several rounds give no evidence.
class path_check {
public:
  struct verdict {
    replica_id at_fault;
    bool has_spare = false;
  };

  void begin_epoch(const replica_step& step);
  /// A client has no answer, or the head has opened a new link. Repeated symptoms start a check.
  void note_symptom(const link_table& links, const join_requests& joins, const replica_step& step);
  void expire(link_table& links, const join_requests& joins, const replica_step& step);

  void link_changed(std::uint64_t stream, link_state state, const replica_step& step);
  /// Handles a pong of a client, or any frame on a stream that the check has opened. Ignores other streams.
  void receive(std::uint64_t stream, const bytes& message, const replica_step& step);

  [[nodiscard]] const std::optional<verdict>& result() const noexcept { return result_; }
  /// Whether this node must not join, because its path still loses large packets.
  [[nodiscard]] bool bars(const node_id& who) const noexcept { return barred_ == who; }

  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return due_at_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  enum class party : std::uint8_t { head, spare, client };
  enum class stage : std::uint8_t { greeting, small_sent, large_sent, passed, unknown };
  struct path {
    std::uint64_t stream = 0;
    party to = party::head;
    stage reached = stage::greeting;
  };

  void open(party whom, const endpoint& at, link_table& links, const replica_step& step);
  void close_paths(const replica_step& step);
  [[nodiscard]] std::ptrdiff_t count(party whom, stage reached) const noexcept;
  [[nodiscard]] std::optional<verdict> judge(const placement& place) const;

  std::optional<time_point> symptom_at_;  // the first of a series
  std::optional<time_point> due_at_;      // end of the round
  member head_{};                         // when the check began
  std::vector<path> paths_;               // of this round
  std::optional<verdict> result_;         // of the last round
  std::optional<node_id> barred_;
  std::uint32_t unclear_rounds_ = 0;  // in a row, in which the head did not answer the small ping in time
};

}  // namespace artillery::replication
