#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "log/append/term_entries.hpp"
#include "log/log_effects.hpp"

namespace artillery::replication::machines {

/// An entry whose caller waits at this node.
struct submitted_entry {
  ticket request = 0;  ///< 0: answered
  bytes data;
  time_point deadline;
  time_point asked_at{};
  entry_condition condition{};
  ticket append = 0;  ///< set together with `index`
  std::uint64_t index = 0;
  std::optional<bytes> result{};
  std::string problem{};
};

struct sent_append {
  ticket number = 0;  ///< also that of its origin
  time_point sent_at;
  std::vector<submitted_entry> entries{};
  std::size_t size = 0;       ///< of the entries, in bytes
  std::uint64_t first = 0;    ///< index of the first entry, once it is known to be committed
  bool is_confirmed = false;  ///< it is known to have `replicas_min` copies
};

/// The appends of this node that are in flight, oldest first, and when the next one may follow (L1).
///
/// Each append names the one before it, and the head takes it only after that one. So if an append is refused, none of
/// the later ones can ever be taken.
///
/// An append that is not full waits up to about a millisecond for more entries. Nothing is sent while half of
/// `memory_bytes` is in flight. The entries of a busy or unaccepted append are retried, unless they are cancelled or
/// expired. Any other refusal, such as a full disk, fails them.
class append_pipeline {
public:
  static constexpr std::size_t appends_max = 16;

  /// `unconfirmed`: the number of appends that have left the pipeline, but still need their outcome.
  [[nodiscard]] bool has_room(std::size_t unconfirmed) const noexcept {
    return appends_.size() + unconfirmed < (may_overlap_ ? appends_max : 1);
  }
  /// Whether to send now, if this many entries and bytes wait.
  [[nodiscard]] bool is_due(std::size_t waiting, std::size_t waiting_bytes, const log_step& step) const noexcept;
  /// Moves at most `count_max` entries into a new append, and sends it. `what` lacks only them.
  const sent_append& send(std::deque<submitted_entry>& waiting, std::uint64_t count_max, log_append what,
                          const log_step& step);
  /// After an error, and with a head of release 0.3, only one append is in flight.
  void note(const append_outcome& outcome) noexcept { may_overlap_ = !outcome.error && outcome.checks_order; }

  [[nodiscard]] sent_append* find(ticket number) noexcept;
  void erase(ticket number);
  /// Removes the oldest append if it is committed. `waiting`: the number of entries that are not sent yet.
  [[nodiscard]] std::optional<sent_append> take_committed(std::size_t waiting, time_point now);
  /// Removes the newest append, unless it is older than this one.
  [[nodiscard]] std::optional<sent_append> take_newest(ticket from);

  [[nodiscard]] std::size_t entries() const noexcept;
  [[nodiscard]] bool empty() const noexcept { return appends_.empty(); }
  [[nodiscard]] auto begin() noexcept { return appends_.begin(); }
  [[nodiscard]] auto end() noexcept { return appends_.end(); }

private:
  std::vector<sent_append> appends_;
  bool may_overlap_ = false;
  duration round_trip_{};     // of the last committed append
  std::size_t expected_ = 0;  // entries that were in flight or waited at that commit
  time_point expected_until_{};
};

}  // namespace artillery::replication::machines
