// A replica and its user's store: exceptions, copies, and the exclusive right to use it.
#include <algorithm>
#include <asio/post.hpp>
#include <string>
#include <utility>

#include "replication/io/replica_driver.hpp"
#include "replication/model/request.hpp"

namespace artillery::replication {
namespace {

constexpr duration failure_log_pause = std::chrono::seconds{1};

}  // namespace

/// Claims the store and clears it, since its content is from an earlier life.
std::error_code replica_driver::begin_store() {
  const std::lock_guard guard{mutex_};
  if (user_objects_ == nullptr) return asio::error::operation_aborted;
  if (!claim_.take(*user_objects_)) {
    log(log_level::error, "another replica uses this store: give each replica its own");
    return errc::invalid_configuration;
  }
  if (engine_ != nullptr && !has_disk()) {
    log(log_level::error, "a store with an engine needs `directory`, where the replica keeps its log");
    return errc::invalid_configuration;
  }
  try {
    objects_.begin();
  } catch (const store_failure& failed) {
    return failed.code();
  }
  return {};
}

// --- exceptions ---

/// May be called on any thread.
void replica_driver::store_threw(std::string_view call, std::string_view key, std::string_view text) noexcept {
  const std::uint64_t count = store_failures_.fetch_add(1, std::memory_order_relaxed) + 1;
  const duration::rep now = clock::now().time_since_epoch().count();
  duration::rep told_at = failures_told_at_.load(std::memory_order_relaxed);
  const bool is_told = told_at != 0 && now - told_at < failure_log_pause.count();
  if (is_told || !failures_told_at_.compare_exchange_strong(told_at, now, std::memory_order_relaxed)) return;
  try {
    std::string line = "the store threw an exception in " + std::string{call};
    if (!key.empty()) line += " of " + text_of_key(key);
    line +=
        ": " + std::string{text} + " (exception " + std::to_string(count) +
        "). The replica continues: new writes that the store does not accept are refused, and writes that are already "
        "in the log stay in memory until the store accepts them. Repair the store, or refuse such objects in "
        "store::admits";
    asio::post(executor(), [weak = weak_from_this(), line = std::move(line)] {
      if (const auto alive = weak.lock()) alive->log(log_level::error, line);
    });
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): no memory for a line; it is counted
  }
}

void replica_driver::settle_store(time_point now) {
  const auto due = objects_.next_settling();
  if (!due || *due > now) return;
  with_core(now, [&](core& c, const step_context& at) {
    objects_.settle(at.now);
    c.store_ready(at);
  });
  copy_next();
}

/// Returns nothing after `let_go`: the core takes no more steps, even while the last copy is still running.
std::optional<time_point> replica_driver::core_deadline() const {
  const std::lock_guard guard{mutex_};
  if (user_objects_ == nullptr) return std::nullopt;
  std::optional<time_point> next = core_.next_deadline();
  const auto of_engine = engine_queue_ ? engine_queue_->next_deadline() : std::nullopt;
  for (const std::optional<time_point>& other : {objects_.next_settling(), of_engine, disk_watch_.next_deadline(),
                                                 gathering_.next_deadline(), alarms_.next_deadline()}) {
    if (other) next = next ? std::min(*next, *other) : other;
  }
  return next;
}

// --- copies ---

/// Called in a step of the core, under the mutex. So the result is passed to the core as a later input.
void replica_driver::asked_for_copy(const copy_request& what) {
  if (!objects_.has_small_parts()) {
    copies_.push_back(what);
    return asio::post(executor(), [weak = weak_from_this()] {
      if (const auto alive = weak.lock()) static_cast<replica_driver&>(*alive).copy_next();
    });
  }
  std::optional<copied_range> result;
  try {
    result = objects_.copy_range(what.part, what.from, what.watermark);
  } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): it was logged, and nothing is the result
  }
  asio::post(executor(), [weak = weak_from_this(), which = what.which, result = std::move(result)]() mutable {
    if (const auto alive = weak.lock()) static_cast<replica_driver&>(*alive).copied(which, std::move(result));
  });
}

/// Starts the next copy. Only one runs at a time, and only when the store has what was written during the last one.
void replica_driver::copy_next() {
  const std::lock_guard guard{mutex_};
  if (copies_.empty() || !objects_.may_copy() || user_objects_ == nullptr || is_over_) return;
  const copy_request next = std::move(copies_.front());
  copies_.pop_front();
  copier_.run([this, which = next.which, job = objects_.begin_copy(next.part, next.from, core_.serving().commit)] {
    std::optional<copied_range> result;
    try {
      result = objects_.copy(job);
    } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): it was logged, and nothing is the result
    }
    asio::post(executor(), [weak = weak_from_this(), which, result = std::move(result)]() mutable {
      const auto alive = weak.lock();
      if (!alive) return;
      auto& self = static_cast<replica_driver&>(*alive);
      {
        const std::lock_guard ended{self.mutex_};
        self.objects_.end_copy();
        self.release_store();
      }
      self.copied(which, std::move(result));
      self.copy_next();
    });
  });
}

void replica_driver::copied(copy_id which, std::optional<copied_range> result) {
  step([&](core& c, const step_context& at) {
    if (result) return c.copied(which, std::move(*result));
    c.copy_failed(which, at);
  });
}

/// Lets another replica use the store, if this one has ended and nothing is read or written any more. Call this under
/// the mutex.
void replica_driver::release_store() noexcept {
  const bool is_busy = is_reading_ || objects_.is_copying() || (engine_queue_ && engine_queue_->is_writing());
  if (is_over_ && !is_busy) claim_.release();
}

/// Logs that the memory store refuses objects, or accepts them again.
void replica_driver::memory_changed(bool is_full) noexcept {
  try {
    const std::string most = std::to_string(config_.store_bytes_max) + " bytes (store_bytes_max)";
    asio::post(executor(), [weak = weak_from_this(), is_full, most] {
      const auto alive = weak.lock();
      if (alive == nullptr) return;
      if (!is_full) return alive->log(log_level::warning, "a tenth of the " + most + " is free again");
      alive->log(log_level::error, "writes are refused: keys and values would need more than the allowed " + most +
                                       ". Erase objects, or raise the limit at all replicas");
    });
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): no memory for a line; the status has it, too
  }
}

}  // namespace artillery::replication
