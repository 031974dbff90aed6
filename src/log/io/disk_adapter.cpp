#include "log/io/disk_adapter.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <stdexcept>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "log/apply/foreign_data.hpp"

namespace artillery::replication::machines {

namespace {

constexpr std::string_view marker_prefix = "m1-";

struct marker_fields {
  std::uint64_t index = 0;
  std::string history{};
};

/// Returns nothing if the marker is damaged.
std::optional<marker_fields> parse_marker(std::string_view text) {
  marker_fields found;
  if (text.empty()) return found;
  const std::size_t index_end = text.find('-', marker_prefix.size());
  const std::size_t history_end = text.rfind('-');
  if (index_end == std::string_view::npos || history_end <= index_end) return std::nullopt;
  std::from_chars(text.data() + marker_prefix.size(), text.data() + index_end, found.index);
  found.history = text.substr(index_end + 1, history_end - index_end - 1);
  return make_marker(found.index, found.history) == text ? std::optional{found} : std::nullopt;
}

[[noreturn]] void throw_refusal(const log_ending& refusal) {
  throw job_failure{refusal.error, refusal.problem};
}

}  // namespace

/// Keeps all reads out. A `std::shared_mutex` alone would let overlapping reads starve it.
class disk_adapter::exclusive_access {
public:
  explicit exclusive_access(disk_adapter& of) : of_{of} {
    of_.is_closing_ = true;
    of_.gate_.lock();
    const std::lock_guard guard{of_.mutex_};
    of_.is_closing_ = false;
    of_.changed_.notify_all();
  }
  exclusive_access(const exclusive_access&) = delete;
  exclusive_access& operator=(const exclusive_access&) = delete;
  ~exclusive_access() { of_.gate_.unlock(); }

private:
  disk_adapter& of_;
};

class disk_adapter::saving final : public save_context {
public:
  saving(disk_adapter& of, snapshot_writer& out) noexcept : of_{of}, out_{out} {}

  void report_progress() override { out_.report_progress(); }
  void resume_applying() override {
    if (access_) throw std::logic_error{"resume_applying was called after close_database: call only one of them"};
    has_resumed_ = true;
    out_.resume_applying();
  }
  void close_database() override {
    if (has_resumed_) throw std::logic_error{"close_database was called after resume_applying: call only one of them"};
    if (access_) return;
    while (!has_digest_ended()) report_progress();
    of_.sync();
    access_.emplace(of_);
    of_.close();
  }
  /// A failed copy may have filled the disk on which the database must open again.
  void discard(const std::filesystem::path& snapshot) const {
    std::error_code ignored;  // the caller removes the rest
    if (access_) std::filesystem::remove_all(snapshot, ignored);
  }
  void finish() {
    if (!access_) return;
    const std::uint64_t before = of_.index_;
    of_.open();
    if (of_.index_ == before) return;
    of_.is_sound_ = false;
    throw job_failure{errc::machine_failed, of_.name() + " has lost entries by sync and close. Correct sync"};
  }

private:
  /// Waits for a moment.
  bool has_digest_ended() {
    std::unique_lock lock{of_.mutex_};
    return of_.changed_.wait_for(lock, std::chrono::milliseconds{100}, [this] { return !of_.is_hashing_; });
  }

  disk_adapter& of_;
  snapshot_writer& out_;
  bool has_resumed_ = false;
  std::optional<exclusive_access> access_;
};

class disk_adapter::loading final : public load_context {
public:
  loading(disk_adapter& of, snapshot_reader& in) noexcept : of_{of}, in_{in} {}

  void report_progress() override {
    of_.step_();
    in_.report_progress();
  }
  std::filesystem::path target() override {
    if (!of_.directory_)
      throw std::logic_error{"target needs a directory: pass it to disk_state_machine's constructor"};
    return of_.directory_->staging();
  }
  void read_to_file(const std::filesystem::path& file) override { in_.read_to_file(file); }

private:
  disk_adapter& of_;
  snapshot_reader& in_;
};

disk_adapter::disk_adapter(disk_state_machine& engine, const std::filesystem::path& directory)
    : engine_{engine}, path_{directory.empty() ? directory : std::filesystem::absolute(directory)} {}

/// Remembers the thread, since an engine's functions may share code with its reads.
template <class Call>
auto disk_adapter::call(call_kind kind, const char* function, const Call& what) {
  struct caller_scope {
    std::atomic<pthread_t>& caller;
    ~caller_scope() { caller = pthread_t{}; }
  };
  const caller_scope scope{callers_[static_cast<std::size_t>(kind)]};
  scope.caller = ::pthread_self();
  return call_machine(function, what);
}

std::string disk_adapter::name() const {
  return path_.empty() ? "the database" : "the database in " + path_.string();
}

// --- opening and closing ---

void disk_adapter::open_once() {
  if (!is_known_) reopen();
}

void disk_adapter::expect_sound() {
  open_once();
  if (!is_sound_) throw job_failure{errc::machine_failed, name() + " must be reopened after an error"};
}

void disk_adapter::reopen() {
  const exclusive_access access{*this};
  open();
}

void disk_adapter::open() {
  fails_to_open_ = true;
  close();
  if (!path_.empty() && !directory_) directory_.emplace(path_);
  if (directory_) directory_->prepare();
  needs_close_ = true;
  const disk_state_machine::opened found = call(call_kind::serial, "open", [this] { return engine_.open(); });
  std::optional<marker_fields> stored = parse_marker(found.marker);
  if (!stored) throw_refusal(damaged_marker(name()));
  index_ = stored->index;
  history_ = std::move(stored->history);
  has_marker_ = !found.marker.empty();
  has_data_ = found.has_data;
  fails_to_open_ = false;
  is_known_ = is_readable_ = true;
  is_sound_ = true;
}

void disk_adapter::close() {
  is_sound_ = is_readable_ = false;
  readable_from_ = std::max<std::uint64_t>(readable_from_, index_);
  if (needs_close_) call(call_kind::serial, "close", [this] { engine_.close(); });
  needs_close_ = false;
}

bool disk_adapter::recover_after_exception() {
  reopen();
  return true;
}

std::shared_lock<std::shared_mutex> disk_adapter::lock_for_reading() const {
  if (std::ranges::any_of(callers_, [self = ::pthread_self()](const auto& each) { return each == self; })) return {};
  if (is_refused_) throw std::system_error{errc::machine_failed, name() + " is refused: see the status of the log"};
  if (is_closing_) {  // the wait has a limit, since this thread may hold the lock already
    std::unique_lock lock{mutex_};
    if (!changed_.wait_for(lock, std::chrono::seconds{5}, [this] { return !is_closing_; })) {
      throw std::system_error{
          errc::machine_failed,
          name() + " must be closed, and waits for a long read. Retry, and never take lock_for_reading twice"};
    }
  }
  std::shared_lock lock{gate_};
  if (is_readable_ && index_ >= readable_from_) return lock;
  throw std::system_error{errc::machine_failed,
                          name() + " is not open yet, or is being repaired. Retry, or read at another node"};
}

// --- entries and the marker ---

std::uint64_t disk_adapter::last_applied() {
  open_once();
  return index_;
}

std::optional<std::string> disk_adapter::stored_history_id() {
  open_once();
  return history_;
}

std::optional<bool> disk_adapter::has_unreplicated_data() {
  open_once();
  return has_data_;
}

void disk_adapter::store(std::span<const committed_entry> entries, std::string history, std::vector<bytes>& results) {
  expect_sound();
  const std::uint64_t index = entries.empty() ? index_.load() : entries.back().index;
  // L12: the engine does not see the entry with which an adoption begins.
  const bool adopts = index_ == 0 && has_data_ && entries.size() == 1 && entries.front().data.empty();
  if (adopts) entries = {};
  try {
    call(call_kind::serial, "apply", [&] { engine_.apply(entries, make_marker(index, history), results); });
  } catch (const std::exception&) {
    is_sound_ = false;
    throw;
  }
  if (adopts) results.emplace_back();
  index_ = index;
  history_ = std::move(history);
  has_marker_ = true;
}

void disk_adapter::apply(std::span<const committed_entry> entries, std::vector<bytes>& results) {
  open_once();
  store(entries, history_, results);
}

void disk_adapter::store_history_id(const std::string& id) {
  std::vector<bytes> none;
  store({}, id, none);
}

bool disk_adapter::sync() {
  expect_sound();
  if (!has_marker_) return true;  // the log has written nothing, and may still refuse the database
  try {
    call(call_kind::serial, "sync", [this] { engine_.sync(); });
  } catch (const std::exception&) {
    is_sound_ = false;
    throw;
  }
  // The engine has its lock, so no other process is loading a snapshot.
  if (directory_) directory_->remove_leftovers(step_);
  return true;
}

void disk_adapter::set_hashing(bool is_hashing) {
  const std::lock_guard guard{mutex_};
  is_hashing_ = is_hashing;
  changed_.notify_all();
}

std::optional<std::uint64_t> disk_adapter::compute_digest(digest_context& context) {
  struct hashing_scope {
    disk_adapter& of;
    ~hashing_scope() { of.set_hashing(false); }
  };
  expect_sound();
  set_hashing(true);
  const hashing_scope scope{*this};
  return call(call_kind::digest, "digest", [&] { return engine_.digest(context); });
}

// --- snapshots ---

void disk_adapter::write_snapshot(snapshot_writer& out) {
  expect_sound();
  const std::filesystem::path snapshot = std::filesystem::absolute(out.folder());
  std::filesystem::create_directory(snapshot);
  saving context{*this, out};
  try {
    call(call_kind::save, "save", [&] { engine_.save(snapshot, context); });
  } catch (const std::exception&) {
    context.discard(snapshot);
    context.finish();
    throw;
  }
  context.finish();
}

/// Only a directory that this process has opened, or that a swap has brought, is known to hold a copy.
bool disk_adapter::refuses_snapshots() const noexcept try {
  return fails_to_open_ && !(directory_ && (is_known_ || directory_->has_replaced()));
} catch (const std::exception&) {
  return true;
}

position disk_adapter::position_to_replace() {
  try {
    if (!is_sound_) reopen();
  } catch (const job_failure& failed) {
    if (failed.code() == errc::foreign_data || refuses_snapshots()) throw;
    is_known_ = true;
    return {};
  }
  if (index_ == 0 && has_data_) throw_refusal(unreplicated_data());
  return index_ == 0 ? position{} : history_id::from_text(history_).position_at(index_);
}

void disk_adapter::load_snapshot(std::uint64_t index, snapshot_reader& in) {
  open_once();
  const std::string folder = in.folder();
  const std::filesystem::path snapshot = folder.empty() ? std::filesystem::path{} : std::filesystem::absolute(folder);
  loading context{*this, in};
  const auto progress = [&] { context.report_progress(); };
  const auto load = [&] { call(call_kind::serial, "load", [&] { engine_.load(snapshot, context); }); };
  if (directory_) {
    directory_->stage(load, progress);
  } else {
    {
      const exclusive_access access{*this};
      is_sound_ = is_readable_ = false;
    }
    load();
  }
  {
    const exclusive_access access{*this};
    close();
    if (directory_) directory_->swap(step_);
    step_();
    open();
  }
  if (index_ != index) {
    is_sound_ = false;
    throw job_failure{errc::machine_failed, "the marker names entry " + std::to_string(index_) +
                                                " after load: expected " + std::to_string(index) +
                                                ". save must copy the marker, and no later entry"};
  }
  step_();
  store_history_id({});  // the snapshot has that of its donor
  step_();
  if (directory_) directory_->remove_leftovers(progress);
}

}  // namespace artillery::replication::machines

namespace artillery::replication {

disk_state_machine::disk_state_machine() : disk_state_machine{std::filesystem::path{}} {}

disk_state_machine::disk_state_machine(const std::filesystem::path& directory)
    : adapter_{std::make_unique<machines::disk_adapter>(*this, directory)} {}

disk_state_machine::~disk_state_machine() = default;

std::shared_lock<std::shared_mutex> disk_state_machine::lock_for_reading() const {
  return adapter_->lock_for_reading();
}

std::uint64_t disk_state_machine::last_applied() const noexcept {
  return adapter_->index();
}

const std::filesystem::path& disk_state_machine::directory() const noexcept {
  return adapter_->directory();
}

std::string make_marker(std::uint64_t last_applied, std::string_view history_id) {
  std::string marker{machines::marker_prefix};
  marker.append(std::to_string(last_applied)).append(1, '-').append(history_id).append(1, '-');
  return marker.append(std::to_string(detail::crc32c(as_bytes(marker))));
}

}  // namespace artillery::replication
