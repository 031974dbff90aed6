#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "base/random.hpp"
#include "replication/chain/durability.hpp"
#include "replication/storage/log_batch.hpp"
#include "sim/protocols/disk_capacity.hpp"
#include "sim/protocols/simulated_engine.hpp"

namespace artillery::sim {

/// The disk for a simulated replica's log: a sequence of items. Each becomes durable some time after it was written.
/// The disk outlives the processes that use it. When one dies, the items that were not durable are lost from some point
/// on. A copy of a disk shares nothing with it. Call `crash` on a copy before a process uses it.
class replica_disk {
public:
  enum class engines : std::uint8_t { by_seed, never, always };

  /// A log with the objects of its engine, as it is set aside.
  struct aside {
    replication::version committed;
    std::vector<replication::kept_item> items;
    simulated_engine::state engine;
    std::uint64_t cover = 0;  ///< see `kept_aside`

    /// Like `replica_disk::read_back`, but with the objects of the engine.
    [[nodiscard]] replication::restored read_back(replication::store& into) const;
  };

  /// `incarnation`: of the first replica that uses it.
  replica_disk(std::uint64_t incarnation, std::uint64_t seed, duration sync_takes_max,
               engines with_engine = engines::by_seed);

  // --- for the process that uses it ---
  void write(const replication::kept_item& what, time_point now);
  /// Returns when the next item becomes durable.
  [[nodiscard]] std::optional<time_point> next_end() const;
  /// While this is set, nothing becomes durable.
  void hold_back(bool holds) noexcept { holds_back_ = holds; }
  /// Delays each item that is written from now on by `delay`, but not beyond `until`.
  void delay_syncs(duration delay, time_point until = time_point::max()) noexcept {
    sync_delay_ = delay;
    delayed_until_ = until;
  }
  /// Returns whether the process should copy its data to the disk now, so that earlier items can be dropped. If the
  /// disk has a size, the core decides that.
  [[nodiscard]] bool wants_copy() const { return items_.size() >= copy_at_ && !capacity_.usage(); }
  [[nodiscard]] disk_capacity& capacity() noexcept { return capacity_; }
  /// Returns how many items of this process are durable by now.
  std::uint64_t synced(time_point now);
  /// The process begins no further copy.
  void stop_copying() noexcept { copy_at_ = std::numeric_limits<std::size_t>::max(); }
  /// Reads a few durable items. Those before the last complete copy count as deleted.
  [[nodiscard]] replication::log_batch read_log(const replication::log_request& what) const;
  /// If set, it may change each result of `read_log`.
  std::function<void(replication::log_batch&)> on_read;
  /// If set, it is called after older items or the objects of the engine were deleted.
  std::function<void()> on_deletion;

  /// Engine that keeps the objects of the replica on the same disk. Null: the replica keeps them itself.
  [[nodiscard]] const std::shared_ptr<simulated_engine>& engine() const noexcept { return engine_.objects; }

  // --- end of a process, and start of the next one ---
  void crash();
  /// For a new log in the directory of `former`: keeps the engine and the saved data.
  void take_over(const replica_disk& former);
  /// Damage, after `crash`: drops the last `count` items, also durable ones.
  void cut_short(std::size_t count);
  [[nodiscard]] std::size_t size() const noexcept { return items_.size(); }
  /// Whether a replica can start with it. False if the log was cut within its first copy, or does not fit the engine.
  [[nodiscard]] bool is_readable() const;
  [[nodiscard]] bool was_used() const noexcept { return !items_.empty(); }
  [[nodiscard]] std::uint64_t incarnation() const;
  /// Returns the contents. The objects of the checkpoint go into the store.
  [[nodiscard]] replication::restored read_back(replication::store& into) const;

  // --- for checkers: what is durable ---
  [[nodiscard]] std::uint64_t certain_incarnation() const noexcept { return certain_name_; }
  [[nodiscard]] bool knows(const replication::version& which) const;
  [[nodiscard]] replication::version last() const { return records_.empty() ? base_ : records_.back(); }
  /// Returns what a crash leaves at least, and at most. Items before a complete copy count as deleted.
  [[nodiscard]] aside durable_content() const;
  [[nodiscard]] aside written_content() const;

  // --- what was saved beside the log, oldest first ---
  [[nodiscard]] const std::vector<aside>& asides() const noexcept { return asides_; }
  [[nodiscard]] const std::vector<replication::kept_unconfirmed>& unconfirmed() const noexcept { return unconfirmed_; }
  /// Number of saved logs with data that the chain lacked.
  [[nodiscard]] std::size_t unshared_logs() const noexcept;

private:
  struct kept {
    replication::kept_item what;
    time_point ends;
  };
  /// An engine that is copied with its disk.
  struct own_engine {
    own_engine() = default;
    own_engine(const own_engine& other);
    own_engine(own_engine&&) noexcept = default;
    own_engine& operator=(const own_engine& other) { return *this = own_engine{other}; }
    own_engine& operator=(own_engine&&) noexcept = default;
    ~own_engine() = default;

    std::shared_ptr<simulated_engine> objects;
  };

  [[nodiscard]] std::vector<replication::kept_item> first_items(std::size_t count) const;
  [[nodiscard]] std::size_t oldest_needed(std::size_t count) const;
  [[nodiscard]] aside content(std::size_t count, bool is_synced) const;
  void save(std::size_t index);
  void settle(const replication::kept_item& what);
  void drop_old_items();

  std::vector<kept> items_;
  bool holds_back_ = false;
  std::size_t certain_ = 0;     // number of durable items
  std::size_t of_process_ = 0;  // number of items written by earlier processes
  time_point last_end_{};
  duration sync_delay_{};
  time_point delayed_until_{};
  detail::random random_;
  own_engine engine_;
  disk_capacity capacity_;
  std::size_t copy_at_;  // number of items at which the next copy begins
  duration sync_takes_max_;

  std::vector<aside> asides_;
  std::vector<replication::kept_unconfirmed> unconfirmed_;

  std::uint64_t first_name_;
  std::uint64_t certain_name_;
  bool is_whole_ = true;
  replication::version base_;
  std::deque<replication::version> records_;  // after the base
};

}  // namespace artillery::sim
