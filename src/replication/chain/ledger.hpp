#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"
#include "replication/chain/placement.hpp"
#include "replication/chain/sessions.hpp"
#include "replication/chain/size_versions.hpp"
#include "replication/chain/versions.hpp"
#include "replication/model/appends.hpp"
#include "replication/model/lifetimes.hpp"
#include "replication/replica_step.hpp"
#include "replication/store/store_trouble.hpp"

namespace artillery::replication {

/// What a replica holds: the log, the watermark, and the indexes that follow from the records. It is the only writer of
/// the store. A record makes its objects dirty, and its commit makes them clean and ends their older versions (section
/// 2.3 of the CRAQ paper, R11). Calls may throw `store_failure`; the rules are in artillery/replication/store.hpp.
class ledger {
public:
  ledger(const replica_config& config, detail::random& random);

  [[nodiscard]] const replication::log& log() const noexcept { return log_; }
  [[nodiscard]] std::uint64_t commit() const noexcept { return commit_; }
  [[nodiscard]] const replication::sessions& sessions() const noexcept { return sessions_; }
  [[nodiscard]] dirty_objects& dirty() noexcept { return dirty_; }
  [[nodiscard]] const replication::lifetimes& lifetimes() const noexcept { return lifetimes_; }
  /// The newest bounds of the replicated log's window, committed or not. Nothing if the store has none.
  [[nodiscard]] const std::optional<machines::window_bounds>& log_window() const noexcept { return log_window_; }
  /// Returns the newest committed size of the chain.
  [[nodiscard]] const chain_size& update_size() {
    if (sizes_.has_uncommitted()) sizes_.commit_to(known_committed().seq);
    return sizes_.committed();
  }
  [[nodiscard]] bool has_uncommitted_size() const noexcept { return sizes_.has_uncommitted(); }
  [[nodiscard]] append_buffers& appends() noexcept { return appends_; }
  [[nodiscard]] store_trouble& trouble() noexcept { return trouble_; }
  [[nodiscard]] const store_trouble& trouble() const noexcept { return trouble_; }
  /// The store has lost data. Only `clear` ends that.
  void note_damage() noexcept { is_damaged_ = true; }
  [[nodiscard]] bool is_damaged() const noexcept { return is_damaged_; }
  /// Newest record that is known to be committed. After a restart, an engine shows more than the log does.
  [[nodiscard]] version known_committed() const noexcept;
  /// Whether the log is empty, while the engine has committed objects from before.
  [[nodiscard]] bool is_only_in_engine() const noexcept { return log_.last_seq() == 0 && found_committed_.seq != 0; }
  /// Whether no checkpoint is partly received.
  [[nodiscard]] bool is_whole() const noexcept { return is_whole_; }
  /// Whether a checkpoint brought effects of records that the log does not have.
  [[nodiscard]] bool lacks_records() const noexcept { return log_.last_seq() < read_back_; }
  /// Whether this replica may answer reads. Everything that it read back at its start must be committed here, since it
  /// may have exposed that before its restart. So must everything that a checkpoint brought.
  [[nodiscard]] bool may_answer(const placement& place) const noexcept {
    return place.is_replica() && commit_ >= read_back_ && !place.is_new_chain();
  }

  // --- the way of a record ---

  /// Checks the values of the next record, and completes those of its appends.
  [[nodiscard]] bool admit(record& next, const replica_step& step);
  /// Writes the next record to the store. `commits`: it may be committed at once. Returns whether the store has it as
  /// committed. If so, `pass` follows, otherwise `append`.
  [[nodiscard]] bool apply(record& next, bool commits, const replica_step& step);
  void pass(const record& next) {
    log_.pass(next);
    commit_ = next.seq;
  }
  void append(log_entry&& next) { log_.append(std::move(next)); }
  /// Prefetches the objects of the next records up to `watermark`, at least of one. Returns the seq of the last.
  [[nodiscard]] std::uint64_t prefetch_commits(std::uint64_t watermark, const direct_store& objects) const;
  /// Commits the oldest uncommitted record, on the way to `watermark`, and returns it.
  [[nodiscard]] log_entry commit_next(std::uint64_t watermark, const replica_step& step);
  void trim(std::uint64_t needed_after, std::size_t bytes_max) { log_.trim(needed_after, bytes_max); }

  // --- at the head: requests that wait for the commit of a record ---

  [[nodiscard]] detail::short_list<asker>& waiting_for(std::uint64_t seq) { return log_.at(seq).waiting; }
  void attach(std::uint64_t seq, const asker& who) { log_.attach(seq, who); }
  void forget_waiting(std::uint64_t stream) { log_.forget(stream); }

  // --- views ---

  void begin_epoch(const replica_step& step);
  void note_member(const node_id& who, bool is_gone) { lifetimes_.note_member(who, is_gone); }

  // --- state from the disk (R14) or from a checkpoint (R9) ---

  /// Takes the committed records and the sessions out of `found`.
  void restore(restored& found, const replica_step& step);
  void restore_records(std::vector<record> next, const replica_step& step);
  void end_restore() noexcept { read_back_ = log_.last_seq(); }
  void found_in_engine(const version& newest) noexcept { found_committed_ = newest; }
  void clear(const replica_step& step);
  void begin_checkpoint() noexcept { is_whole_ = false; }
  /// Takes the sessions and objects of a part. Returns false if a value is damaged.
  [[nodiscard]] bool load(checkpoint_part& part, const replica_step& step);
  /// Likewise for a committed record between the parts, which is in its long form afterwards.
  [[nodiscard]] bool load(record& next, const replica_step& step);
  void end_checkpoint(const version& base);
  /// After a restart with a learner's copy, some objects include the effects of later records, which no replica holds
  /// any more. The log continues after those records.
  void skip_lost_records(std::uint64_t epoch);

  void describe(replica_status& into) const;
  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  [[nodiscard]] bool needs_long_form(const record& next, const replica_step& step) const;
  [[nodiscard]] bool is_overtaken(const object& copied, const replica_step& step) const;
  void note_reserved(const bytes& key, const stored& written, time_point now);
  void note_former(record& next, const replica_step& step) const;
  void write_effects(record& next, bool commits, const replica_step& step);
  [[nodiscard]] bool apply_directly(object_effect& effect, const version& as, bool commits, direct_store& to);
  void commit_object(const object_effect& effect, const record& of, const replica_step& step);

  replication::log log_;
  std::uint64_t commit_ = 0;
  replication::sessions sessions_;
  dirty_objects dirty_;
  replication::lifetimes lifetimes_;
  std::optional<machines::window_bounds> log_window_;
  size_versions sizes_;
  append_buffers appends_;
  store_trouble trouble_;
  bool is_damaged_ = false;
  bool is_whole_ = true;
  std::uint64_t loaded_ = 0;     // newest record between the parts of the checkpoint; 0: none
  std::uint64_t read_back_ = 0;  // newest record read from disk, or whose effect a checkpoint brought
  version found_committed_;      // newest record read from disk whose effect the store had already
};

}  // namespace artillery::replication
