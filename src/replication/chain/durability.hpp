#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/branch_point.hpp"
#include "replication/chain/sessions.hpp"
#include "replication/views/backlog.hpp"
#include "replication/views/checkpoint.hpp"
#include "replication/wire/record.hpp"

// What a replica with a disk keeps there, and how much of it is known to be on disk. These are the durable parts of R2,
// R5, R8, R9, R14 and R15 of docs/internals/replication.md.

namespace artillery::replication {

enum class storage : std::uint8_t {
  memory,
  disk,
  engine  ///< like `disk`, with a store that keeps its objects on disk itself, so that they are not kept here
};

// The items that are kept, in the order in which the core hands them out. An item counts only together with all before
// it.

/// The replica has this incarnation from now on.
struct kept_name {
  std::uint64_t incarnation = 0;
};
/// A view of this epoch is in force.
struct kept_epoch {
  std::uint64_t epoch = 0;
};
struct kept_record {
  replication::record record;
};
/// The records up to this one are committed, so a restart need not commit them again.
struct kept_committed {
  std::uint64_t seq = 0;
  bool is_for_engine = false;  ///< the engine may lack these records, so a restart applies them again
};
/// The replica holds nothing from here on.
struct kept_nothing {};
/// The replica holds only the parts and committed records that follow, up to `kept_whole`. An incomplete checkpoint
/// must not be used.
struct kept_checkpoint {
  version base;
};
struct kept_part {
  std::vector<session_row> sessions;
  std::vector<object> objects;
};
struct kept_whole {};
/// A copy of everything that the replica holds begins: the sessions as of `base`, then the objects as they are when
/// they are copied. The objects follow in `kept_part`s, between records. An object may already include the effect of a
/// record after `base`. An incomplete copy has no meaning.
struct kept_copy {
  version base;
  std::vector<session_row> sessions;
};
/// The copy is complete. What was kept before its beginning is no longer needed.
struct kept_copied {};
/// Contains nothing. Once it is on disk, so is everything that was read back at the start.
struct kept_mark {};
/// The objects of the checkpoint or copy that has just begun are in the user's engine.
struct kept_elsewhere {};

/// The branch points of the replica's log, oldest first. They replace those that were kept before.
struct kept_branches {
  std::vector<branch_point> points;
};
/// The log so far has committed records that the chain lacks. Its files, and the objects of an engine, must be saved
/// before the next item is written.
struct kept_aside {
  version committed;  ///< newest record that is known to be committed
  /// Not 0: the chain has these records, but perhaps on no disk. The `kept_covered` with this number removes the files.
  std::uint64_t cover = 0;
};
/// These records at the end of the log may have been acknowledged, and the chain lacks them. They must be saved before
/// the next item is written.
struct kept_unconfirmed {
  version base;  ///< the record before them
  std::vector<record> records;
};
/// The log so far has all data of the logs that this process has saved with this `cover`. They can be removed.
struct kept_covered {
  std::uint64_t cover = 0;
};

using kept_item = std::variant<kept_name, kept_epoch, kept_record, kept_nothing, kept_checkpoint, kept_part, kept_whole,
                               kept_copy, kept_copied, kept_mark, kept_committed, kept_elsewhere, kept_branches,
                               kept_aside, kept_unconfirmed, kept_covered>;

/// Weight of an item that can be large. Of the others, there are few.
[[nodiscard]] inline std::size_t weight_of(const kept_item& what) noexcept {
  if (const auto* next = std::get_if<kept_record>(&what)) return next->record.weight();
  const auto* part = std::get_if<kept_part>(&what);
  if (part == nullptr) return 0;
  std::size_t sum = 0;
  for (const session_row& each : part->sessions) sum += weight_of(each);
  for (const object& each : part->objects) sum += weight_of(each);
  return sum;
}

/// What a replica finds intact on its disk. Its incarnation is not included: that is in its configuration. The objects
/// of the checkpoint are in the store, committed, or in the user's engine.
struct restored {
  std::uint64_t epoch = 0;  // the latest epoch that was in force
  version base;             // newest record that the checkpoint includes; it is committed
  backlog recent;           // the newest records up to `base`, as far as they are known
  bool in_engine = false;   // the objects of the checkpoint are in the user's engine
  std::vector<session_row> sessions;
  std::vector<record> records;  // in order, from the one after `base` on; perhaps committed, perhaps not
  std::vector<branch_point> branches;
  version committed;  // newest of `records` that is known to be committed; only in the log of an engine
};

/// Tracks how far the records are on this replica's disk, if it has one, and on the disks of all replicas above.
class durability {
public:
  explicit durability(storage where) noexcept
      : on_disk_{where != storage::memory}, has_engine_{where == storage::engine} {}

  [[nodiscard]] bool on_disk() const noexcept { return on_disk_; }
  /// Whether the store keeps its objects on disk itself.
  [[nodiscard]] bool has_engine() const noexcept { return has_engine_; }

  // --- what was handed out ---
  void handed_out(std::size_t weight) noexcept {
    ++items_;
    since_mark_ += weight;
  }
  /// The records up to `seq` are on disk once the latest item is.
  void holds(std::uint64_t seq) { pending_.push_back({items_, seq}); }
  void holds_nothing() noexcept {
    nothing_item_ = items_;
    pending_.clear();
    synced_ = 0;
    above_ = 0;
    noted_commit_ = 0;
  }
  /// Returns whether it is news for the disk that the records up to `seq` are committed.
  [[nodiscard]] bool notes_commit(std::uint64_t seq) noexcept { return std::exchange(noted_commit_, seq) < seq; }
  void took_record(time_point now) noexcept { record_at_ = now; }
  /// Returns when to note `commit` on disk, if no record brings the note along before.
  [[nodiscard]] std::optional<time_point> commit_note_at(std::uint64_t commit) const noexcept {
    /// A replica notes its watermark in the log between records, and once after this long without one. A restart passes
    /// the committed records straight to the store, and holds only the later ones in memory.
    constexpr duration idle_after = std::chrono::milliseconds{100};
    if (!on_disk_ || commit <= noted_commit_) return std::nullopt;
    return record_at_ + idle_after;
  }
  void epoch_begins() noexcept {
    epoch_item_ = items_;
    above_ = 0;
  }

  // --- what was reported ---
  void begins_to_hang() noexcept { hangs_ = true; }
  /// The first `items` are on disk.
  void synced(std::uint64_t items) noexcept {
    hangs_ = false;
    synced_items_ = std::max(synced_items_, items);
    if (synced_items_ >= mark_) {
      mark_ = items_;
      before_mark_ = std::exchange(since_mark_, 0);
    }
    while (!pending_.empty() && pending_.front().item <= synced_items_) {
      synced_ = std::max(synced_, pending_.front().seq);
      pending_.pop_front();
    }
  }
  /// The predecessor reports, in this epoch, that the records up to `seq` are on all disks above.
  void told_from_above(std::uint64_t seq) noexcept { above_ = std::max(above_, seq); }

  // --- what is known ---
  /// Whether the disk has finished nothing for long.
  [[nodiscard]] bool hangs() const noexcept { return hangs_; }
  [[nodiscard]] bool knows_epoch() const noexcept { return !on_disk_ || synced_items_ >= epoch_item_; }
  /// Whether the disk knows that this replica has dropped all that it held before.
  [[nodiscard]] bool knows_nothing() const noexcept { return synced_items_ >= nothing_item_; }
  /// Newest record that is on this replica's disk together with all before it.
  [[nodiscard]] std::uint64_t synced() const noexcept { return synced_; }
  [[nodiscard]] std::uint64_t above() const noexcept { return above_; }

  /// Whether everything that was handed out is on disk.
  [[nodiscard]] bool is_settled() const noexcept { return synced_items_ >= items_; }
  /// Weight of what was handed out and is not on disk yet. It may be overestimated by what reached the disk lately.
  [[nodiscard]] std::size_t unwritten() const noexcept { return is_settled() ? 0 : before_mark_ + since_mark_; }
  /// Number of items that were handed out, and whether the first `items` are on disk.
  [[nodiscard]] std::uint64_t items() const noexcept { return items_; }
  [[nodiscard]] bool has(std::uint64_t items) const noexcept { return synced_items_ >= items; }

  void hash(detail::state_hash& into, time_point now) const {
    into.add(above_);
    if (!on_disk_) return;
    into.add(items_)
        .add(synced_items_)
        .add(epoch_item_)
        .add(synced_)
        .add(pending_.size())
        .add(noted_commit_)
        .add(record_at_, now)
        .add(hangs_);
  }

private:
  struct pending {
    std::uint64_t item;
    std::uint64_t seq;
  };

  bool on_disk_;
  bool has_engine_;
  std::uint64_t items_ = 0;
  std::uint64_t synced_items_ = 0;
  std::uint64_t epoch_item_ = 0;
  std::uint64_t nothing_item_ = 0;
  std::uint64_t synced_ = 0;
  std::uint64_t above_ = 0;
  std::uint64_t noted_commit_ = 0;
  time_point record_at_{};  // when the newest record was handed out
  bool hangs_ = false;
  std::deque<pending> pending_;  // ascending in both
  std::uint64_t mark_ = 0;       // an item: once it is on disk, so is `before_mark_`
  std::size_t before_mark_ = 0;  // weights
  std::size_t since_mark_ = 0;
};

}  // namespace artillery::replication
