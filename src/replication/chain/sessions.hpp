#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/indexed.hpp"
#include "base/state_hash.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// The result of a request that is in the log.
struct answered {
  std::uint64_t number = 0;
  std::uint64_t seq = 0;  // of its record, committed or not
  write_result result;
  bytes outcome{};
};

/// One session in the table.
struct session_row {
  std::uint64_t key = 0;      // the session's id, which the head drew
  std::uint64_t used = 0;     // seq of its newest record
  std::uint64_t lowest = 1;   // requests below this number are settled
  std::deque<answered> kept;  // by number, ascending
};

/// The requests that are in the log, and their results (R10). Only records change the table, so every replica has the
/// same table for the same log. Sessions are opened, used and ended by records, never by a clock.
class sessions {
public:
  sessions(std::uint64_t hash_key, std::size_t sessions_max, std::size_t results_max)
      : table_{hash_key}, sessions_max_{sessions_max}, results_max_{results_max} {}

  enum class finding : std::uint8_t {
    fresh,            // not in the log: evaluate it
    known,            // in the log: `found` has its place and result
    unknown_session,  // no such session
    settled,          // the client no longer waits for it: this is a late copy
    no_room           // too far above the lowest unanswered number: there is no room for its result
  };
  struct lookup {
    finding what = finding::fresh;
    answered found;

    [[nodiscard]] bool is_repetition() const noexcept { return what == finding::known || what == finding::settled; }
  };
  /// `lowest` is the lowest number that the client still waits for, as the request reports it. Results below it are
  /// dropped with the request's record, so they need no room.
  [[nodiscard]] lookup find(std::uint64_t session, std::uint64_t number, std::uint64_t lowest) const;
  /// Whether a later request has reported that the client no longer waits for this one.
  [[nodiscard]] bool is_settled(std::uint64_t session, std::uint64_t number) const noexcept {
    const session_row* const found = table_.find(session);
    return found != nullptr && number < found->lowest;
  }

  /// Updates the table. Every replica calls this with every record, in order.
  void apply(const record& next);

  /// For copying the table: `rows` returns its content, and `restore` adds a row.
  [[nodiscard]] std::deque<session_row> rows() const { return {table_.begin(), table_.end()}; }
  void restore(session_row row);
  void clear() noexcept { table_.clear(); }

  /// Returns the session that would end to make room for another one. Nothing while there is room.
  [[nodiscard]] std::optional<std::uint64_t> idle_longest() const;
  [[nodiscard]] bool contains(std::uint64_t session) const noexcept { return table_.contains(session); }
  [[nodiscard]] std::size_t size() const noexcept { return table_.size(); }
  /// Returns the largest number of results that a session keeps, for checks of the limit.
  [[nodiscard]] std::size_t results_kept_max() const noexcept;

  void hash(detail::state_hash& into) const;

private:
  detail::indexed<session_row, detail::number_hash> table_;
  std::size_t sessions_max_;
  std::size_t results_max_;
};

}  // namespace artillery::replication
