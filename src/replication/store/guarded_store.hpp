#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/store.hpp"
#include "replication/store/engine_buffer.hpp"
#include "replication/store/key_list.hpp"
#include "replication/store/store_failure.hpp"

namespace artillery::replication {

/// The user's store as the core uses it. The core can rely on this one: it holds everything that is in the log, and
/// each write takes effect at once.
///
/// If the user's store cannot take a write, because it throws or is being copied, the write is kept here. Readers find
/// it here, and `settle` offers it to the store again. An exception leaves this class only where there is no other way,
/// as a `store_failure`:
/// - `apply`, `apply_committed`: too much is kept already. Nothing changed. Only the first write of a record fails so.
/// - `commit`: the store lost the version, and perhaps newer ones of the object. Call `apply_committed` with that very
///   version to restore it, then `apply` with the newer ones. Neither call fails.
/// - `fetch`, `fetch_at`, `scan`, `parts`, `copy`: the store cannot answer.
///
/// Thread safety: as for `store`. Call the driver's part on the strand.
class guarded_store final : public store {
public:
  /// Called for each exception of the store, on the thread where it was thrown. Receives the name of the call, the key
  /// and the exception's text.
  using reporter = std::function<void(std::string_view call, std::string_view key, std::string_view text)>;

  /// `kept_bytes_max`: limit for keys and values that are kept for the store. At least one version is always kept.
  guarded_store(store& behind, std::size_t kept_bytes_max, reporter report);

  [[nodiscard]] stored fetch(std::string_view key) const override;
  void fetch(std::span<const std::string_view> keys, std::span<stored> into) const override;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const override;
  [[nodiscard]] std::error_code admits(std::string_view key, const bytes& value) const override;
  void apply(std::string_view key, const stored& written) override;
  void commit(std::string_view key, std::uint64_t seq) override;
  void apply_committed(std::string_view key, const stored& written) override;
  [[nodiscard]] std::size_t parts() const override;
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override {
    return copy_range(part, {}, watermark).objects;
  }
  [[nodiscard]] copied_range copy_range(std::size_t part, std::string_view from,
                                        std::uint64_t watermark) const override;
  [[nodiscard]] bool has_small_parts() const override { return has_small_parts_; }
  [[nodiscard]] bool is_ordered() const override { return true; }
  [[nodiscard]] std::vector<object> scan(const key_range& range, key_order order, std::size_t count_max) const override;
  /// Takes effect at once. If the store cannot be cleared yet, it is no longer read.
  void clear() override;
  [[nodiscard]] std::size_t size() const override;

  /// The same store for writes that are not in the log yet. If the store throws in `apply` or `apply_committed`, the
  /// caller gets a `store_failure` and the object is unchanged.
  [[nodiscard]] store& for_new_writes() noexcept { return new_writes_; }

  // --- the driver's part ---
  /// Call this first. It clears the store, whose content is from an earlier life, and throws if that fails.
  void begin();
  /// Call this after the store was filled directly, from a disk. Throws if the store cannot be read.
  void list_keys();
  /// Offers the store some of the writes that it lacks. Call this at `next_settling()`.
  void settle(time_point now);
  [[nodiscard]] std::optional<time_point> next_settling() const noexcept;
  /// Whether the store has an engine, and that has all versions. Any thread may call this.
  [[nodiscard]] bool is_all_in_engine() const noexcept;
  /// Whether the store has reported `errc::damaged_data` since `clear`. Any thread may call these two.
  [[nodiscard]] bool is_damaged() const noexcept { return is_damaged_; }
  void note_damage() const noexcept;

  /// One part of the store, to be copied on any thread.
  struct copy_job {
    std::size_t part = 0;
    std::string from;
    std::uint64_t watermark = 0;
    std::map<std::string, stored, std::less<>> kept;  ///< newer than what the store has
  };
  /// Whether a copy may begin: none is running, and the store was offered what was written during the last one.
  [[nodiscard]] bool may_copy() const noexcept { return !is_copying_ && !has_unoffered_; }
  /// Nothing is written to the store until `end_copy`, unless it has an engine.
  [[nodiscard]] copy_job begin_copy(std::size_t part, std::string_view from, std::uint64_t watermark);
  [[nodiscard]] copied_range copy(const copy_job& what) const;
  void end_copy();
  [[nodiscard]] bool is_copying() const noexcept { return is_copying_; }

private:
  [[nodiscard]] engine_buffer* buffer() noexcept override { return engine_; }

  /// What the store lacks of one object.
  struct row {
    std::vector<stored> versions;      // ascending; the store has none that is newer
    std::uint64_t committed = 0;       // seq of a commit that the store has not received yet; 0: none
    std::uint64_t lost = 0;            // a version that the store had and lost; 0: none
    std::uint64_t given_again_to = 0;  // versions up to this place were accepted once, so they are not refused
    bool is_doubtful = false;          // the store may have some of these versions
  };
  /// Result of looking for a version in the store.
  enum class finding : std::uint8_t {
    missing,
    there,
    gone,  ///< the version is an erase, and the store has no such object
    unknown
  };

  class new_writes final : public store {
  public:
    explicit new_writes(guarded_store& all) noexcept : all_{all} {}
    [[nodiscard]] stored fetch(std::string_view key) const override { return all_.fetch(key); }
    using store::fetch;
    [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t at) const override {
      return all_.fetch_at(key, at);
    }
    void apply(std::string_view key, const stored& written) override { all_.write(key, written, false, false); }
    void apply_committed(std::string_view key, const stored& written) override {
      all_.write(key, written, true, false);
    }
    void commit(std::string_view key, std::uint64_t seq) override { all_.commit(key, seq); }
    [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override {
      return all_.copy_part(part, watermark);
    }
    void clear() override { all_.clear(); }
    [[nodiscard]] std::size_t size() const override { return all_.size(); }

  private:
    guarded_store& all_;
  };

  std::string caught(std::string_view call, std::string_view key) const;
  template <class Function>
  std::optional<std::string> fault_of(std::string_view call, std::string_view key, Function&& function) const;
  template <class Function>
  auto told(std::string_view call, std::string_view key, Function&& function) const;
  [[nodiscard]] std::optional<stored> kept_at(std::string_view key, std::uint64_t watermark) const;
  [[nodiscard]] finding look(std::string_view key, const stored& written) const noexcept;
  void write(std::string_view key, const stored& written, bool commits, bool is_in_log);
  void take(std::string_view key, const stored& written, bool commits, bool is_in_log);
  void expect_room(std::string_view key, const stored& written) const;
  void keep(std::string_view key, const stored& written, bool commits);
  void owe_commit(std::string_view key, std::uint64_t seq);
  void take_over(std::string_view key, std::uint64_t lost);
  row& row_of(std::string_view key);
  void forget_versions(std::string_view key, row& kept, std::size_t count) noexcept;
  void note_commit(std::string_view key, row& kept, std::uint64_t seq) noexcept;
  [[nodiscard]] bool offer(const std::string& key, row& kept);
  [[nodiscard]] copy_job job_for(std::size_t part, std::string_view from, std::uint64_t watermark) const;

  store& store_;
  engine_buffer* engine_;  // null: none
  const std::size_t kept_bytes_max_;
  const reporter report_;
  new_writes new_writes_{*this};

  mutable std::mutex mutex_;  // the strand changes `rows_` and readers read it under this mutex
  std::map<std::string, row, std::less<>> rows_;
  mutable std::atomic<bool> is_damaged_{false};
  std::atomic<bool> has_rows_{false};
  std::atomic<bool> hides_store_{false};  // the store is still to be cleared

  std::size_t kept_bytes_ = 0;
  std::uint64_t newest_ = 0;      // newest place in the log of all writes so far
  std::uint64_t latest_ = 0;      // place of the write before this one
  std::optional<key_list> keys_;  // only if the store has no order
  bool is_copying_ = false;
  bool is_locked_ = false;  // by a copy
  bool has_small_parts_ = false;
  mutable std::size_t parts_ = 0;  // as the store last reported
  mutable std::size_t size_ = 0;
  bool has_unoffered_ = false;  // rows kept during a copy that the store was not offered yet
  std::string next_key_;        // where `settle` continues
  time_point next_try_{};
};

}  // namespace artillery::replication
