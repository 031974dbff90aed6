#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/node_id.hpp"
#include "replication/log_format/batch.hpp"

// The part of the log that the chain holds: its newest batches, as reserved objects. One write and one query are all
// that the log needs of the chain.

namespace artillery::replication::machines {

/// L11: the newest term of a log. The chain does not record that a leader has resigned or failed.
struct log_term {
  std::uint64_t number = 0;     ///< 0: the log has never had one
  node_id leader{};             ///< none after an adoption
  std::uint64_t submitter = 0;  ///< the run of the leader's log that holds the term

  friend bool operator==(const log_term&, const log_term&) noexcept = default;
};

/// L14: the entries that no state machine applies.
struct log_skips {
  /// They are part of each append's record.
  static constexpr std::size_t count_max = 256;

  std::uint64_t version = 0;             ///< rises with each change; 0: there never was one
  std::uint64_t held = 0;                ///< a skip of this entry is being decided; 0: none
  std::vector<std::uint64_t> entries{};  ///< in ascending order

  [[nodiscard]] bool has(std::uint64_t index) const noexcept { return std::ranges::binary_search(entries, index); }
  friend bool operator==(const log_skips&, const log_skips&) noexcept = default;
};

/// L14: a compare-and-swap of `log_skips`. Another version is `errc::log_moved`.
struct skip_change {
  enum class kind : std::uint8_t {
    hold,    ///< the state machines wait before the entry
    skip,    ///< of the held entry; it counts only in the view `log_append::stored_in`
    release  ///< they may apply it again
  };

  kind what = kind::hold;
  std::uint64_t version = 0;
  std::uint64_t index = 0;
};

struct window_bounds {
  position last{};               ///< all 0 if the chain has no log yet
  std::uint64_t first = 1;       ///< oldest entry in the window
  std::uint64_t weight = 0;      ///< of its batches
  std::uint64_t kept_from = 1;   ///< without machines: the user has trimmed the entries before this one
  bool has_machines = false;     ///< as at the first append
  std::uint64_t batches = 0;     ///< their number
  std::uint64_t adopted_at = 0;  ///< L12: the log began with a state at this index; 0: it began empty
  log_term term{};
  log_skips skips{};
};

/// The write. The head first erases old batches, also if it then refuses the entries with `errc::busy`.
struct log_append {
  /// The head refuses entries while the window exceeds this multiple of `kept_weight`.
  static constexpr std::uint64_t overfull = 5;

  std::uint64_t log = 0;  ///< 0: any. The first append takes `origin.submitter` as the log's id
  bool has_machines = false;
  batch_origin origin{};
  bytes packed{};               ///< see `pack_entries`; may be empty
  std::uint64_t kept_from = 0;  ///< raises that of the bounds
  /// L4: the replicas have the entries up to this one in their own files. It counts only in the view `stored_in`.
  std::uint64_t stored = 0;
  std::uint64_t stored_in = 0;
  std::uint64_t kept_weight = 0;  ///< a batch is erased only if the window is heavier than this
  /// L1: the head takes the entries only if its newest append of this submitter has this number. Otherwise it answers
  /// `errc::future_version`, as release 0.3 always does. 0: no condition. It needs entries, and excludes `kept_from`.
  std::uint64_t after = 0;

  // A head of release 0.3 refuses an append with any of the following: `errc::unsupported_version`.

  /// The head takes the entries only if the log ends at this index. Otherwise it answers `errc::log_moved`.
  std::optional<std::uint64_t> ends_at{};
  /// L11: entries and a candidate need the log's newest term here. Otherwise the head answers `errc::not_leader`.
  std::uint64_t term = 0;
  /// Begins the next term, with this node as the leader. It counts only in the view `stored_in`, and excludes entries.
  node_id candidate{};
  /// L12: a log without entries gets the id `origin.submitter`, and ends at this index. That ends its term. A retry
  /// with the same id and index succeeds; any other log answers `errc::log_moved`. It excludes entries.
  std::uint64_t adopted_index = 0;

  // A head before release 0.6 cannot decode an append with any of the following.

  bool frees_space = false;           ///< see `submit_options`
  std::optional<skip_change> skip{};  ///< it excludes entries
};

struct append_outcome {
  /// Unless it is `errc::outcome_unknown`, nothing was appended. `errc::busy` and `errc::timed_out` are tried again.
  std::error_code error{};
  std::string problem{};
  std::uint64_t first = 0;    ///< index of the first entry
  bool checks_order = false;  ///< the head supports `log_append::after`
  std::uint64_t term = 0;     ///< that a candidate has begun
};

/// The query. It is a strong read.
struct window_query {
  position own{};             ///< to be checked; fields that are 0 match any
  std::uint64_t from = 0;     ///< asks for the batch with this entry, and later ones; 0: none
  std::size_t bytes_max = 0;  ///< the last batch may exceed it
};

struct window_page {
  window_bounds bounds{};
  std::uint64_t epoch = 0;       ///< of the view in which it was read
  bool has_position = false;     ///< `window_query::own` is a position of this log
  std::vector<batch> batches{};  ///< none if the window lacks the entry
  /// With `has_position`: only its index could be checked, since its log or its epoch is not known.
  bool is_position_doubtful = false;
};

/// L14: the payload with which a replica without a log refuses a call. Releases before 0.6 send none.
enum class log_absence : std::uint8_t { has_no_entries, has_entries };

/// What a log reports to the replica of its node.
struct copy_facts {
  std::optional<position> stored{};  ///< see `log_core::stored_position`
  bool has_entries = false;          ///< this node may then have the only copy, even if it is incomplete
  bool is_blocked = false;           ///< it cannot store new entries
  bool is_unfit = false;             ///< its state machine has been failed, stalled or slow for a while
  std::size_t complete_others = 0;   ///< number of other replicas that are complete
  std::uint64_t counted_in = 0;      ///< epoch of that number
  std::uint64_t awaited_epoch = 0;   ///< L11: its candidate needs a view with at least this epoch

  friend bool operator==(const copy_facts&, const copy_facts&) noexcept = default;
};

}  // namespace artillery::replication::machines
