#include "replication/io/store_session.hpp"

#include <chrono>
#include <exception>
#include <utility>

#include "replication/model/request.hpp"

namespace artillery::replication {
namespace {

constexpr duration failure_log_pause = std::chrono::seconds{1};
constexpr duration failure_shown_for = std::chrono::seconds{10};

template <class Copy>
store_session::copy_result try_copy(Copy copy) {
  try {
    return copy();
  } catch (const store_failure&) {  // it was logged
    return std::nullopt;
  }
}

}  // namespace

store_session::store_session(store* given, const replica_config& config, asio::any_io_executor copies_on, logger report)
    : log_{std::move(report)},
      share_{config.memory},
      own_{given == nullptr ? std::make_unique<memory_store>() : nullptr},
      behind_{given == nullptr ? own_.get() : given},
      objects_{
          *behind_, config.backlog_bytes_max,
          [this](std::string_view call, std::string_view key, std::string_view text) { store_threw(call, key, text); }},
      worker_{std::move(copies_on)} {
  const auto most = config.store_bytes_max;
  if (own_ != nullptr) own_->limit(most, [this, most](bool is_full) { memory_changed(is_full, most); });
  if (engine_buffer* const buffer = find_engine()) buffer->limit(most);
  set_loading(false);
}

void store_session::load(std::function<void(store&)> fill) {
  set_loading(true);
  worker_.run([into = behind_, fill = std::move(fill)] { fill(*into); });
}

/// The thread that loads frees at once. It blocks nobody, and would otherwise hold several copies.
void store_session::set_loading(bool is_loading) noexcept {
  is_loading_ = is_loading;
  if (own_ != nullptr) direct_->defer_freeing(!is_loading);
}

bool store_session::free_cleared(time_point now) noexcept {
  if (const auto due = next_freeing(); !due || now < *due) return false;
  direct_->free_some();
  frees_at_ = clock::now() + std::chrono::milliseconds{1};
  return !next_freeing();
}

store_session::copy_result store_session::copy_now(const copy_request& what) const {
  return try_copy([&] { return objects_.copy_range(what.part, what.from, what.watermark); });
}

void store_session::copy_next(std::uint64_t watermark, std::function<void(copy_id, copy_result)> done) {
  if (copies_.empty() || !objects_.may_copy()) return;
  const copy_request next = std::move(copies_.front());
  copies_.pop_front();
  worker_.run([this, which = next.which, job = objects_.begin_copy(next.part, next.from, watermark),
               done = std::move(done)] { done(which, try_copy([&] { return objects_.copy(job); })); });
}

void store_session::count_memory(std::size_t expiring_objects) {
  // A restart or a copy gives each lifetime its long form, and there must be memory for that.
  constexpr std::size_t lifetime_bytes = 200;
  store_usage held = usage();
  if (own_ != nullptr) held.bytes += lifetime_bytes * expiring_objects;
  if (share_.update(held)) log_(log_level::error, share_.remark() + ". Delete keys, or give the node more memory");
}

void store_session::add_to(replica_status& status) const {
  if (status.memory_remark.empty()) status.memory_remark = share_.remark();
  if (own_ != nullptr) status.memory_bytes = own_->bytes_held();
  if (const engine_buffer* const buffer = is_detached() ? nullptr : find_engine())
    status.memory_bytes = static_cast<std::size_t>(buffer->limited_bytes());
  const time_point failed_at{duration{failures_told_at_.load(std::memory_order_relaxed)}};
  if (failures() == 0 || clock::now() >= failed_at + failure_shown_for) return;
  const std::lock_guard guard{mutex_};
  status.store_remark = last_failure_ + (status.store_remark.empty() ? "" : "; " + status.store_remark);
}

void store_session::report_damage(const std::string& text) {
  {
    const std::lock_guard guard{mutex_};
    last_failure_ = text;
  }
  failures_told_at_ = clock::now().time_since_epoch().count();
  ++failures_;
  log_(log_level::error, text);
}

/// May be called on any thread.
void store_session::store_threw(std::string_view call, std::string_view key, std::string_view text) noexcept {
  const std::uint64_t count = failures_.fetch_add(1, std::memory_order_relaxed) + 1;
  const duration::rep now = clock::now().time_since_epoch().count();
  duration::rep told_at = failures_told_at_.load(std::memory_order_relaxed);
  const bool is_told = told_at != 0 && now - told_at < failure_log_pause.count();
  if (is_told || !failures_told_at_.compare_exchange_strong(told_at, now, std::memory_order_relaxed)) return;
  try {
    std::string line = "the store threw an exception in " + std::string{call};
    {
      const std::lock_guard guard{mutex_};
      last_failure_ = line + ": " + std::string{text};  // without the key, since the status is served by HTTP
    }
    if (!key.empty()) line += " of " + text_of_key(key);
    line += ": " + std::string{text} + " (exception " + std::to_string(count) + "). ";
    line += objects_.is_damaged()
                ? "The store is damaged. This replica gets a new copy if an intact one serves. Check the disk, and "
                  "remove the files that the engine sets aside"
                : "The replica continues: new writes that the store does not accept are refused, and writes that are "
                  "already in the log stay in memory until the store accepts them. Repair the store, or refuse such "
                  "keys in store::admits";
    log_(log_level::error, std::move(line));
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): no memory for a line; it is counted
  }
}

/// Logs that the memory store refuses objects, or accepts them again.
void store_session::memory_changed(bool is_full, std::uint64_t bytes_max) noexcept {
  try {
    const std::string most = std::to_string(bytes_max) + " bytes (store_bytes_max; artillery agent --memory-max)";
    if (!is_full) return log_(log_level::warning, "a tenth of the " + most + " is free again");
    log_(log_level::error, "writes are refused: keys and values would need more than the allowed " + most +
                               ". Delete keys, or raise the limit at all replicas");
  } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): no memory for a line; the status has it, too
  }
}

}  // namespace artillery::replication
