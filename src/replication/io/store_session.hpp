#pragma once

#include <asio/any_io_executor.hpp>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "artillery/logging.hpp"
#include "artillery/replication/memory_store.hpp"
#include "replication/core_effects.hpp"
#include "replication/io/copier.hpp"
#include "replication/io/memory_share.hpp"
#include "replication/io/store_claim.hpp"
#include "replication/store/guarded_store.hpp"
#include "replication/store/trim_schedule.hpp"

namespace artillery::replication {

/// A replica's use of its store: the exclusive right to it, reports of its exceptions, and long work on another thread.
/// `detach` may come from any thread, so hold the driver's mutex for each call that reaches the store.
class store_session {
public:
  /// Called on any thread, also within a call of the store.
  using logger = std::function<void(log_level, std::string)>;
  /// Nothing if the store threw an exception.
  using copy_result = std::optional<copied_range>;

  /// Without `given` it creates a store.
  store_session(store* given, const replica_config& config, asio::any_io_executor copies_on, logger report);

  [[nodiscard]] guarded_store& objects() noexcept { return objects_; }
  [[nodiscard]] engine_buffer* find_engine() const { return engine_buffer::of(*behind_); }
  [[nodiscard]] step_context context(time_point now, core_effects& out) noexcept {
    return {now, objects_, out, &objects_.for_new_writes(), direct_};
  }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return objects_.next_settling(); }

  /// Returns false if another replica uses the store.
  [[nodiscard]] bool claim() noexcept { return claim_.take(*behind_); }
  void release() noexcept { claim_.release(); }
  /// The store may end after this call, `stop` and `release`. Start no further use of it.
  void detach() noexcept { behind_ = nullptr; }
  [[nodiscard]] bool is_detached() const noexcept { return behind_ == nullptr; }
  /// Waits for the other thread. Call this without the mutex.
  void stop() noexcept { worker_.stop(); }
  /// Whether the other thread may use the store.
  [[nodiscard]] bool is_busy() const noexcept { return is_loading_ || objects_.is_copying(); }

  /// Runs `fill` on the other thread. Call `end_load` afterwards.
  void load(std::function<void(store&)> fill);
  void end_load() noexcept { set_loading(false); }

  /// Time at which `free_cleared` should be called.
  [[nodiscard]] std::optional<time_point> next_freeing() const noexcept {
    return own_ == nullptr || is_loading_ || direct_->unfreed().objects == 0 ? std::nullopt : std::optional{frees_at_};
  }
  /// Frees a part of the objects that the store held before it was cleared. Returns whether it was the last.
  [[nodiscard]] bool free_cleared(time_point now) noexcept;

  /// Copies on this thread, for a store with small parts.
  [[nodiscard]] copy_result copy_now(const copy_request& what) const;
  void queue_copy(const copy_request& what) { copies_.push_back(what); }
  void drop_copies() noexcept { copies_.clear(); }
  /// Starts the next copy. Only one runs at a time, and only when the store has what was written during the last one.
  /// The other thread calls `done`. Call `objects().end_copy()` afterwards.
  void copy_next(std::uint64_t watermark, std::function<void(copy_id, copy_result)> done);

  [[nodiscard]] std::size_t size() const { return is_loading_ ? 0 : objects_.size(); }
  /// Estimated size of a checkpoint. Nothing for a user's store.
  [[nodiscard]] std::optional<std::uint64_t> copy_bytes() const noexcept {
    constexpr std::uint64_t object_overhead = 16;
    return own_ == nullptr ? std::nullopt : std::optional{own_->bytes_held() + object_overhead * own_->size()};
  }
  [[nodiscard]] bool is_own() const noexcept { return own_ != nullptr; }
  /// Returns 0 for a user's store, and while the store is loaded.
  [[nodiscard]] store_usage usage() const noexcept {
    if (own_ == nullptr || is_loading_) return {};
    const store_usage unfreed = direct_->unfreed();
    return {direct_->footprint() + unfreed.bytes, own_->size() + unfreed.objects};
  }
  /// Updates this store's share of the memory budget.
  void count_memory(std::size_t expiring_objects);
  [[nodiscard]] std::uint64_t failures() const noexcept { return failures_.load(std::memory_order_relaxed); }
  /// Logs damage that the engine has reported outside a read, and shows it in the status. Any thread.
  void report_damage(const std::string& text);
  void add_to(replica_status& status) const;

private:
  void set_loading(bool is_loading) noexcept;
  void store_threw(std::string_view call, std::string_view key, std::string_view text) noexcept;
  void memory_changed(bool is_full, std::uint64_t bytes_max) noexcept;

  const logger log_;
  memory_share share_;
  const std::unique_ptr<memory_store> own_;  // null: the user gave a store
  direct_store* const direct_ = own_ == nullptr ? nullptr : &direct_store::of(*own_);
  store* behind_;  // null after `detach`
  guarded_store objects_;
  std::atomic<std::uint64_t> failures_{0};
  std::atomic<duration::rep> failures_told_at_{0};  // when a failure was last logged
  mutable std::mutex mutex_;
  std::string last_failure_;  // guarded by mutex_
  store_claim claim_;
  std::deque<copy_request> copies_;  // waiting for the store
  bool is_loading_ = false;
  time_point frees_at_{};
  copier worker_;  // last, since its work uses the other members
};

}  // namespace artillery::replication
