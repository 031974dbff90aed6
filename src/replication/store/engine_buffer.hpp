#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/engine.hpp"
#include "artillery/replication/store.hpp"
#include "replication/chain/durability.hpp"
#include "replication/store/engine_fit.hpp"

namespace artillery::replication {

/// What an engine lacks: versions that are not committed, and committed ones that were not written yet. The driver of
/// the replica writes them in batches, and decides when.
///
/// A batch ends with a step of the core. Its last record is on the replica's disk before the batch is written, so after
/// a crash the log is never behind the engine.
///
/// Thread safety: `fetch`, `fetch_at`, `copy_range`, `size`, `bytes_waiting` and `is_drained` on any thread; `write` on
/// one thread at a time; all else on the strand.
class engine_buffer {
public:
  explicit engine_buffer(std::shared_ptr<engine> behind) : engine_{std::move(behind)} {}

  /// Returns null if this store has no engine.
  [[nodiscard]] static engine_buffer* of(store& objects) noexcept { return objects.buffer(); }

  [[nodiscard]] engine& behind() const noexcept { return *engine_; }
  [[nodiscard]] std::weak_ptr<const engine> share() const noexcept { return engine_; }

  // --- as of the store ---
  [[nodiscard]] stored fetch(std::string_view key) const;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const;
  /// Returns committed objects. They may be newer than the call.
  [[nodiscard]] copied_range copy_range(std::string_view from) const;
  [[nodiscard]] std::vector<object> scan(const key_range& range, key_order order, std::size_t count_max) const;
  [[nodiscard]] std::size_t size() const;
  void apply(std::string_view key, const stored& written);
  void commit(std::string_view key, std::uint64_t seq);
  void clear();

  // --- space ---
  /// Limits the size of all keys and values (0: no limit), if the engine reports it.
  void limit(std::uint64_t bytes_max) noexcept { bytes_max_ = bytes_max; }
  /// Throws `store_failure` if this write would exceed the limit. Writes count once the engine has them.
  void expect_room(std::string_view key, const bytes& value) const;
  /// Returns the size that counts against the limit; 0 without a limit.
  [[nodiscard]] std::uint64_t limited_bytes() const noexcept { return hides_engine() ? 0 : limited_bytes_.load(); }
  /// Makes the engine reclaim its space after the next sync.
  void reclaim_after_sync() noexcept { reclaims_ = true; }

  // --- after a restart ---
  /// Continues from what the engine has, if the result is `continues`. Otherwise this store is empty, and the engine is
  /// cleared before something is written to it. Write nothing after `damaged` or `foreign`.
  [[nodiscard]] engine_fit resume(const restored& found);
  /// Whether `resume` returned `without_log`, and `clear` was not called since.
  [[nodiscard]] bool is_without_log() const noexcept { return is_without_log_; }
  /// Whether the engine has had the effects of any record since the start.
  [[nodiscard]] bool was_used() const noexcept { return was_used_; }

  // --- writing ---
  struct batch {
    std::map<std::string, stored, std::less<>> changes;
    version newest;
    std::size_t bytes = 0;
    std::uint64_t life = 0;
    bool syncs = false;
    bool leads_log = false;
  };

  /// Sets after what time a small batch ends. Larger batches cost an engine less for each object.
  void end_batches_after(duration age) noexcept { batch_age_max_ = age; }
  /// Call this after a step. `newest`: the newest committed record. It is none while the replica receives a checkpoint.
  void end_step(const version& newest, time_point now);
  /// Ends the batch now, unless another one waits. An engine that is still to be cleared gets an empty batch.
  void end_batch_early(const version& newest);
  /// Ends the batch now. `write` then makes it durable. `leads_log`: even if the log on disk lacks `newest`.
  void end_batch_to_sync(const version& newest, bool leads_log);
  /// Whether a batch can be written, if the engine may have the effects of the records up to `newest`.
  [[nodiscard]] bool has_batch(std::uint64_t newest) const noexcept;
  /// Returns when the batch that has begun ends at the latest.
  [[nodiscard]] std::optional<time_point> batch_ends_at() const noexcept;
  /// Returns the batch that can be written. Write it before the next one.
  [[nodiscard]] batch take_batch();
  /// Writes a batch to the engine. If this throws, nothing was written, and it may be called again.
  void write(const batch& what);
  /// Bytes of committed objects that the engine does not have yet.
  [[nodiscard]] std::size_t bytes_waiting() const noexcept { return waiting_.load(std::memory_order_relaxed); }
  /// Whether the engine has every version of this store, committed or not, and nothing else.
  [[nodiscard]] bool is_drained() const noexcept { return row_count_ == 0 && !hides_engine(); }
  /// Whether a batch is open or waits.
  [[nodiscard]] bool has_changes() const noexcept { return !open_.changes.empty() || ready_; }
  /// Whether the engine still has the objects from before `clear`.
  [[nodiscard]] bool hides_engine() const noexcept { return cleared_in_.load() != life_.load(); }
  [[nodiscard]] std::uint64_t life() const noexcept { return life_; }
  /// The engine will be set aside instead of cleared. Any thread.
  void note_damage() noexcept { is_damaged_ = true; }

private:
  void empty_engine();

  struct hash_of_key {
    using is_transparent = void;
    std::size_t operator()(std::string_view key) const noexcept { return std::hash<std::string_view>{}(key); }
  };
  struct row {
    std::vector<stored> versions;  // ascending
    std::uint64_t committed = 0;   // the first one, if it is committed
  };
  struct stripe {
    mutable std::mutex mutex;
    std::unordered_map<std::string, row, hash_of_key, std::equal_to<>> rows;
  };

  [[nodiscard]] const stripe& stripe_of(std::string_view key) const noexcept;
  [[nodiscard]] stripe& stripe_of(std::string_view key) noexcept;
  [[nodiscard]] std::optional<stored> held(std::string_view key, std::uint64_t watermark) const;
  [[nodiscard]] bool forget(std::string_view key, const stored& written, std::uint64_t life);
  void end_batch(const version& newest);
  void count_objects() noexcept;

  std::shared_ptr<engine> engine_;
  std::array<stripe, 64> stripes_;
  std::atomic<std::size_t> waiting_{0};
  std::atomic<std::size_t> row_count_{0};
  std::atomic<std::uint64_t> bytes_max_{0};
  std::atomic<std::uint64_t> limited_bytes_{0};
  std::atomic<bool> reclaims_{false};
  std::atomic<std::uint64_t> life_{1};        // increases with each call of `clear`
  std::atomic<std::uint64_t> cleared_in_{0};  // the life for which the engine was cleared last; others are hidden

  duration batch_age_max_ = std::chrono::milliseconds{100};
  batch open_;                    // committed, and not in a complete batch yet
  time_point opened_at_{};        // when its first object was committed
  std::optional<batch> ready_;    // complete
  std::uint64_t resumed_at_ = 0;  // the engine has had the effects of the records up to this one since the start
  bool is_without_log_ = false;
  std::atomic<bool> is_damaged_{false};
  bool was_used_ = false;
};

}  // namespace artillery::replication
