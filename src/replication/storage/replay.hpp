#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "replication/chain/durability.hpp"
#include "replication/chain/sessions.hpp"
#include "replication/model/appends.hpp"
#include "replication/store/direct_store.hpp"

namespace artillery::replication {

/// Rebuilds what a replica held, from the items on its disk. Add them in the order in which they were kept.
///
/// The items must begin with an empty replica, with `kept_nothing`, or with the beginning of a whole checkpoint or
/// copy. A copy counts only if nothing whole stands before it, since the items before it say the same. Records that
/// were kept before a copy, but after its `base`, must be kept again after the copy begins. Repeated records count
/// once. Records that are known to be committed go into the store as soon as possible, and only the newest of them stay
/// in memory, so that a long log needs little of it.
class replay {
public:
  /// Clears the store. `direct` is the short way into the same store, if it has one. With a `dry_store`, the
  /// appends among the resulting records stay suffixes.
  explicit replay(store& into, direct_store* direct = nullptr);

  /// Small keys and values may be slices of a large buffer. Those that stay get memory of their own.
  void add(kept_item&& what);
  void add(const kept_item& what) { add(kept_item{what}); }
  /// The items so far are `done` of `all` bytes. From that, the store can expect the number of objects. Records far
  /// from the end do not go into the backlog, which would drop them again.
  void note_progress(std::uint64_t done, std::uint64_t all);

  /// False if the items so far contradict each other. No replica keeps such items, so some are missing.
  [[nodiscard]] bool is_sound() const noexcept { return is_sound_; }
  /// The newest incarnation that was kept; 0: none.
  [[nodiscard]] std::uint64_t incarnation() const noexcept { return incarnation_; }
  /// Newest record so far.
  [[nodiscard]] version last() const noexcept { return records_.empty() ? found_.base : records_.back().version(); }

  /// Returns the result, once all items were added. The objects as of its `base` are in the store. Returns nothing if
  /// the items contradict each other, or if they consist of an incomplete copy.
  [[nodiscard]] std::optional<restored> finish();

private:
  /// What the state so far consists of.
  enum class stage : std::uint8_t {
    untouched,   // of nothing: no item said anything about the data
    whole,       // of everything up to `last()`
    checkpoint,  // of a part of a checkpoint
    copy         // of a part of a copy
  };

  void take(const kept_name& name) noexcept { incarnation_ = name.incarnation; }
  void take(const kept_epoch& in_force) noexcept;
  void take(kept_record&& next);
  void take(const kept_nothing& nothing);
  void take(const kept_checkpoint& begins);
  void take(const kept_committed& upto);
  void take(kept_part&& part);
  void take(const kept_whole& ends) noexcept;
  void take(kept_copy&& begins);
  void take(const kept_copied& ends);
  void take(const kept_mark& /*mark*/) noexcept {}
  void take(kept_branches&& known) noexcept { found_.branches = std::move(known.points); }
  void take(const kept_aside& /*saved*/) noexcept {}
  void take(const kept_unconfirmed& /*saved*/) noexcept {}
  void take(const kept_covered& /*removed*/) noexcept {}
  void take(const kept_elsewhere& /*objects*/) noexcept {
    if (!skips_copy_) found_.in_engine = true;
  }

  void begin(const version& base, stage next);
  void apply_committed();
  void apply(record& next);
  void restart_backlog_after_gap();
  void put(std::string_view key, stored& written);
  [[nodiscard]] std::size_t prefetch_records() const;
  void complete_uncommitted();

  store& into_;
  direct_store* direct_;
  bool has_values_;
  restored found_;  // without sessions and records
  sessions sessions_{1, 0, 0};
  append_buffers appends_;
  std::deque<record> records_;  // after the base
  std::uint64_t committed_ = 0;
  std::uint64_t newest_in_parts_ = 0;  // seq of the newest object that a part brought
  std::uint64_t incarnation_ = 0;
  stage stage_ = stage::untouched;
  bool skips_copy_ = false;  // a copy is in progress that says nothing new
  bool is_far_from_end_ = false;
  bool is_sound_ = true;
};

}  // namespace artillery::replication
