#include "replication/storage/io/log_queue.hpp"

#include <exception>

#include "net/file/durable_file.hpp"

namespace artillery::replication {

void log_queue::use_engine(std::weak_ptr<const engine> objects, const std::atomic<bool>& is_ending) {
  engine_.emplace(std::move(objects), [this, &is_ending] {
    if (on_.synced && !is_full_) on_.synced(synced_);  // shows that the disk does not hang
    return !is_ending;
  });
}

void log_queue::open(std::unique_ptr<net::log_files> files, std::string path, const chain_disk::meaning& meant,
                     log_end from) {
  files_ = std::move(files);
  path_ = std::move(path);
  writer_.emplace(*files_, meant.chain, meant.node, std::move(from), engine_ ? &*engine_ : nullptr);
  if (on_.measured) space_.emplace(*files_);
  measure();
}

void log_queue::keep(const kept_item& what) {
  const std::lock_guard guard{mutex_};
  if (has_failed_) return;
  const bool is_order = std::holds_alternative<kept_aside>(what) || std::holds_alternative<kept_unconfirmed>(what) ||
                        std::holds_alternative<kept_covered>(what);
  if (waiting_.empty() || is_order || begins_segment(what) || waiting_.back().items.size() > group_size_max)
    waiting_.push_back({new_group(), {}, {}});
  waiting_group& last = waiting_.back();
  if (is_order) last.order = what;
  const std::size_t before = last.items.size();
  last.items.add(what);
  const std::size_t size = last.items.size() - before;
  last.summary.add(what, size);
  waiting_bytes_.fetch_add(size, std::memory_order_relaxed);
}

/// The mutex is locked.
log_group log_queue::new_group() {
  if (!spare_) return log_group{usual_size_};
  log_group again = *std::move(spare_);
  spare_.reset();
  return again;
}

/// Drops the group that was written. New memory of this size for each group would cost much time.
void log_queue::drop_group() {
  constexpr std::size_t kept_max = std::size_t{64} << 10U;
  if (current_->items.size() <= kept_max) {
    current_->items.clear();
    const std::lock_guard guard{mutex_};
    spare_ = std::move(current_->items);
  }
  current_.reset();
}

void log_queue::flush() {
  const std::lock_guard guard{mutex_};
  is_flushed_ = !waiting_.empty();
}

bool log_queue::has_work() const {
  const std::lock_guard guard{mutex_};
  return is_flushed_ || (is_usage_asked_ && !has_failed_);
}

void log_queue::ask_usage() {
  is_usage_asked_ = true;
}

disk_usage log_queue::usage() const {
  const std::lock_guard guard{mutex_};
  return usage_;
}

void log_queue::publish(const disk_usage& usage) {
  writer_->recycler().review(usage);
  const std::lock_guard guard{mutex_};
  usage_ = usage;
  usage_.spare = writer_->recycler().spare_bytes();
}

/// While a group waits for space, the reserve must not take any.
void log_queue::answer_usage() {
  is_usage_asked_ = false;
  if (!space_) return;
  if (!current_) publish(space_->measure(writer_->needed()));
  on_.measured();
}

/// Measures after the last file, since other logs on this disk may wait for its space.
bool log_queue::remove_unneeded(std::uint64_t written) {
  if (writer_->remove_unneeded(written)) return true;
  if (space_ && space_->end_freeing()) answer_usage();
  return false;
}

/// Takes all that waits, up to the limit of a group.
bool log_queue::take_group() {
  const std::lock_guard guard{mutex_};
  if (!is_flushed_) return false;
  current_ = std::move(waiting_.front());
  usual_size_ = current_->items.size();
  waiting_.pop_front();
  is_flushed_ = !waiting_.empty();
  return true;
}

void log_queue::measure() noexcept {
  since_copy_.store(writer_->needed().bytes(), std::memory_order_relaxed);
  copied_.store(writer_->needed().copy_bytes(), std::memory_order_relaxed);
}

log_queue::next log_queue::step() noexcept {
  try {
    return write_next();
  } catch (const std::exception&) {  // only memory can be missing
    fail(std::make_error_code(std::errc::not_enough_memory));
    return next::wait;
  }
}

/// Carries out the order with which the current group begins, if there is one.
log_writer::result log_queue::save() {
  if (!current_->order) return {};
  std::string name;
  const log_writer::result saved = writer_->save(*current_->order, name);
  if (saved.error) return saved;
  const auto& report = std::holds_alternative<kept_aside>(*current_->order) ? on_.saved_log : on_.saved_records;
  current_->order.reset();
  if (report && !name.empty()) report(name);
  return {};
}

log_queue::next log_queue::write_next() {
  if (!writer_) return next::wait;
  if (is_usage_asked_) answer_usage();
  if (!current_ && !take_group()) {
    writer_->prove();
    return remove_unneeded(0) ? next::step : next::wait;
  }
  log_writer::result written = save();
  if (!written.error) written = writer_->write(current_->items, current_->summary);
  if (written.error && written.can_repeat) return wait_for_room(written.error);
  if (written.error) {
    fail(written.error);
    return next::wait;
  }
  measure();
  const std::size_t size = current_->items.size();
  if (space_) publish(space_->wrote(size, writer_->needed()));
  synced_ += current_->items.items();
  waiting_bytes_.fetch_sub(size - group_header_size, std::memory_order_relaxed);
  drop_group();
  if (is_full_ && on_.free_again) on_.free_again();
  is_full_ = false;
  if (on_.synced) on_.synced(synced_);
  remove_unneeded(size);  // also if there is always something to write
  return next::step;
}

/// The current group could not be written, since something is used up.
log_queue::next log_queue::wait_for_room(std::error_code error) {
  if (space_ && net::is_disk_full(error)) {
    writer_->recycler().give_up();
    if (writer_->remove_unneeded(current_->items.size()) || space_->release(current_->items.size())) return next::step;
    publish({.log = bytes_since_copy(), .copy = copy_bytes(), .free = 0, .is_blocked = true});
    on_.measured();
  }
  if (!is_full_ && on_.full) on_.full(describe(error, "waits; writes continue when there is room again"));
  is_full_ = true;
  return next::retry;
}

void log_queue::fail(std::error_code error) {
  writer_.reset();
  if (current_) current_->items.clear();
  {
    const std::lock_guard guard{mutex_};
    has_failed_ = true;
    is_flushed_ = false;
    waiting_.clear();
  }
  waiting_bytes_.store(0, std::memory_order_relaxed);
  if (on_.failed) on_.failed(describe(error, "has stopped: what was not synced may be lost there"));
  current_.reset();
}

disk_problem log_queue::describe(std::error_code error, const std::string& what) const {
  const std::string_view remedy = net::remedy_for_disk(error);
  if (current_ && current_->order) {
    std::string text = "this replica cannot save data that the chain may lack in " + path_ + ": " + error.message();
    if (engine_ && !engine_->failure().empty()) text += " (" + engine_->failure() + ")";
    text += ". Nothing was deleted, and it stores nothing new until the data is saved";
    if (engine_) text += ". That needs a readable engine, and space for an uncompressed copy of its data";
    return {error, text + (remedy.empty() ? "" : "; " + std::string{remedy})};
  }
  return {error, "the replica's log in " + path_ + " cannot be written: " + error.message() + ". It " + what +
                     (remedy.empty() ? "" : "; " + std::string{remedy})};
}

}  // namespace artillery::replication
