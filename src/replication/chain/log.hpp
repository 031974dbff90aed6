#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "base/ring.hpp"
#include "base/short_list.hpp"
#include "base/state_hash.hpp"
#include "replication/views/backlog.hpp"
#include "replication/wire/record.hpp"

namespace artillery::replication {

/// Who waits for an answer: a request that came over a stream, or a call of this process (stream 0).
struct asker {
  std::uint64_t stream = 0;
  std::uint64_t request = 0;
  std::size_t puts = 0;  ///< of a series: the number of its puts up to the record that is awaited

  friend bool operator==(const asker&, const asker&) noexcept = default;
};

/// A record that is not committed here yet.
struct log_entry {
  replication::record record;
  time_point arrived;
  detail::short_list<asker> waiting;  // at the head: the client's request and its retries
};

/// The part of the chain's log that is in memory (R11): the records above this replica's commit, which other members
/// may lack, and the newest ones below it, for replicas that were away.
class log {
public:
  /// Maximum number of retries that wait for one record. A further one replaces the oldest.
  static constexpr std::size_t waiting_max = 4;

  [[nodiscard]] version last() const noexcept {
    return entries_.empty() ? committed() : entries_.back().record.version();
  }
  [[nodiscard]] std::uint64_t last_seq() const noexcept { return committed().seq + entries_.size(); }
  /// Version of the newest committed record.
  [[nodiscard]] version committed() const noexcept { return recent_.last(); }
  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }
  [[nodiscard]] log_entry& front() noexcept { return entries_.front(); }
  [[nodiscard]] const log_entry& front() const noexcept { return entries_.front(); }

  void append(log_entry&& next);
  /// Adds a record that is committed on arrival. The log must have no other uncommitted one.
  void pass(const record& next);
  /// Commits the first record, and returns it.
  log_entry commit_front();
  /// Clears the log. The next record follows `base`.
  void restart(const version& base);
  /// Clears the log. The next record follows these committed ones.
  void continue_after(backlog recent);

  // --- committed records ---
  [[nodiscard]] std::size_t recent_weight() const noexcept { return recent_.weight(); }
  /// Weight of all records after `seq`, committed or not. They must be in memory.
  [[nodiscard]] std::size_t weight_after(std::uint64_t seq) const noexcept {
    return recent_.weight_after(seq) + weight_;
  }
  /// Drops old records while the others weigh more than `bytes_max`, but none after `needed_after`.
  void trim(std::uint64_t needed_after, std::size_t bytes_max) { recent_.trim(needed_after, bytes_max); }
  /// Returns the next committed records after `seq`, at least one. They must be in memory.
  [[nodiscard]] std::vector<record> committed_after(std::uint64_t seq) const { return recent_.after(seq); }
  /// Whether a replica whose last record is this one lacks only records that are in memory. Never for an empty replica
  /// if anything is committed, since a copy of the objects is usually smaller than the records that made them.
  [[nodiscard]] bool can_continue(const version& from) const;

  // --- uncommitted records ---
  [[nodiscard]] bool holds(std::uint64_t seq) const noexcept { return seq > committed().seq && seq <= last_seq(); }
  [[nodiscard]] log_entry& at(std::uint64_t seq);
  [[nodiscard]] const log_entry& at(std::uint64_t seq) const;
  /// Whether the record of this very version is uncommitted, or was committed last (version{} means "nothing yet").
  [[nodiscard]] bool knows(const version& which) const;
  /// Whether the record at this place, in memory or not, was written in this epoch or before. Nothing if that is not
  /// known.
  [[nodiscard]] std::optional<bool> was_assigned_by(std::uint64_t seq, std::uint64_t epoch) const noexcept;

  void attach(std::uint64_t seq, const asker& who);
  /// Removes the requests that came over a closed stream.
  void forget(std::uint64_t stream);

  void hash(detail::state_hash& into, time_point now) const;

private:
  /// Maximum number of epochs whose first record is remembered.
  static constexpr std::size_t starts_max = 64;

  void note_start(const version& next);

  backlog recent_;
  detail::ring<log_entry> entries_;
  std::deque<version> starts_;      ///< the first record of each epoch, as far back as is known
  std::uint64_t epoch_before_ = 0;  ///< no record before `starts_` is of a later epoch
  std::size_t weight_ = 0;
};

}  // namespace artillery::replication
