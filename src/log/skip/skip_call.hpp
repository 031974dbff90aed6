#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "log/log_effects.hpp"
#include "log/skip/skip_poll.hpp"

namespace artillery::replication::machines {

/// L14: carries out `async_skip`, one call at a time. It polls the nodes, holds the entry, waits until each node has
/// confirmed that hold, and then skips the entry. Each step depends on the chain's state, not on an append's outcome.
/// It also releases any hold that lasts too long, since the node that has begun it may have crashed.
class skip_call {
public:
  /// What the core knows.
  struct facts {
    const machine_report& own;
    const std::optional<log_skips>& skips;  ///< of the chain
    std::uint64_t newest;                   ///< entry of the log, as a read of the chain has shown it
    bool is_at_replica;
  };

  void begin(ticket request, std::uint64_t index, const std::vector<known_node>& members,
             std::optional<time_point> deadline, const log_step& step);
  void cancel(ticket request) noexcept;
  void stop(const log_step& step);
  void flush(const facts& known, const log_step& step);

  void note(const machine_report& from) {
    if (open_) open_->poll.note(from);
  }
  void call_ended(ticket which, std::error_code error, const bytes& answer) {
    if (open_) open_->poll.call_ended(which, error, answer);
  }
  /// Returns whether this was its own append.
  [[nodiscard]] bool appended(ticket which, const append_outcome& outcome, const log_step& step);

  [[nodiscard]] bool is_open() const noexcept { return open_.has_value(); }

private:
  struct open_call {
    ticket request = 0;
    std::uint64_t index = 0;
    skip_poll poll;
    time_point deadline;
    time_point listens_until;
    bool may_have_skipped = false;  // an append with the decision was sent
  };

  [[nodiscard]] std::optional<skip_obstacle> advance(open_call& call, const facts& known, const log_step& step);
  [[nodiscard]] static std::optional<skip_obstacle> check_entry(std::uint64_t index, const facts& known);
  void release_old_hold(const facts& known, const log_step& step);
  void change(const skip_change& what, const facts& known, const log_step& step);
  void refuse(const skip_obstacle& why, const log_step& step);
  void close() noexcept;

  std::optional<open_call> open_;
  ticket appending_ = 0;
  time_point appends_at_ = time_point::min();
  std::uint64_t abandoned_ = 0;     // the entry of this node's last call; its hold is released at once
  std::uint64_t hold_version_ = 0;  // of the last hold that was seen
  time_point hold_ends_at_{};
};

}  // namespace artillery::replication::machines
