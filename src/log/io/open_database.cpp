#include "log/io/open_database.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <iterator>
#include <map>
#include <stdexcept>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "log/apply/foreign_data.hpp"
#include "log/io/copying_folder.hpp"
#include "log/io/database_load.hpp"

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

class open_database::saving final : public save_context {
public:
  saving(open_database& of, snapshot_writer& out) noexcept : of_{of}, out_{out} {}

  void report_progress() override { out_.report_progress(); }
  void resume_applying() override {
    if (access_) throw std::logic_error{"resume_applying was called after close_database: call only one of them"};
    has_resumed_ = true;
    out_.resume_applying();
  }
  void close_database() override {
    if (has_resumed_ || !streams_.empty())
      throw std::logic_error{"close_database was called after resume_applying or stream: call only one of them"};
    if (access_) return;
    while (!has_digest_ended()) report_progress();
    of_.sync();
    of_.close(access_.emplace(of_.shared_));
  }
  void stream(std::string_view name, std::unique_ptr<streamed_file> content) override {
    if (access_) throw std::logic_error{"stream was called after close_database: call only one of them"};
    const bool is_plain = !name.empty() && name != "." && name != ".." && !name.contains('/') && !name.contains('\0');
    if (!is_plain || content == nullptr || !streams_.emplace(name, std::move(content)).second)
      throw std::invalid_argument{"stream needs a file, and a name without a slash that no other file has"};
  }
  void pass_streams(save_folder& to) {
    for (auto& [name, content] : streams_) to.add(name, std::move(content));
  }
  /// A failed copy may have filled the disk on which the database must open again.
  void discard(save_folder& folder) const try {
    if (access_) folder.clear();
  } catch (const std::exception&) {  // the caller removes the rest
  }
  void finish() {
    if (!access_) return;
    const std::uint64_t before = of_.shared_.index();
    of_.open(*access_);
    if (of_.shared_.index() == before) return;
    of_.state_ = state::needs_reopen;
    throw job_failure{errc::machine_failed, of_.shared_.name() + " has lost entries by sync and close. Correct sync"};
  }

private:
  /// Waits for a moment.
  bool has_digest_ended() {
    std::unique_lock lock{of_.mutex_};
    return of_.digest_ended_.wait_for(lock, std::chrono::milliseconds{100}, [this] { return !of_.is_hashing_; });
  }

  open_database& of_;
  snapshot_writer& out_;
  bool has_resumed_ = false;
  std::optional<exclusive_access> access_;
  std::map<std::string, std::unique_ptr<streamed_file>, std::less<>> streams_;
};

// --- opening and closing ---

owned_directory* open_database::directory() {
  if (!directory_ && !shared_.directory().empty()) directory_.emplace(shared_.directory());
  return directory_ ? &*directory_ : nullptr;
}

open_database::content& open_database::stored() {
  if (!stored_) reopen();
  return stored_.value();
}

void open_database::expect_open() {
  if (!stored_) reopen();
  if (state_ != state::open)
    throw job_failure{errc::machine_failed, shared_.name() + " must be reopened after an error"};
}

void open_database::reopen() {
  open(exclusive_access{shared_});
}

void open_database::open(const exclusive_access& access) try {
  close(access);
  if (owned_directory* const place = directory()) place->prepare();
  static_cast<void>(access.set_needs_close(true));
  const disk_state_machine::opened found = shared_.call(call_kind::serial, "open", [this] { return engine_.open(); });
  std::optional<marker_fields> marker = parse_marker(found.marker);
  if (!marker) throw_refusal(damaged_marker(shared_.name()));
  shared_.set_index(marker->index);
  stored_ = {.history = std::move(marker->history), .has_marker = !found.marker.empty(), .has_data = found.has_data};
  access.allow_reads(promised_);
  state_ = state::open;
} catch (const std::exception&) {
  state_ = state::fails_to_open;
  throw;
}

void open_database::close(const exclusive_access& access) {
  state_ = state::needs_reopen;
  access.forbid_reads();
  streams_.end_all();
  if (stored_) promised_ = std::max(promised_, shared_.index());
  // A call that throws is repeated.
  if (access.set_needs_close(true)) shared_.call(call_kind::serial, "close", [this] { engine_.close(); });
  static_cast<void>(access.set_needs_close(false));
}

bool open_database::recover_after_exception() {
  reopen();
  return true;
}

// --- entries and the marker ---

template <class Call>
void open_database::write(const char* function, const Call& what) try {
  shared_.call(call_kind::serial, function, what);
} catch (const std::exception&) {
  state_ = state::needs_reopen;
  throw;
}

std::uint64_t open_database::last_applied() {
  if (!stored_) reopen();
  return shared_.index();
}

/// `index`: for the marker.
void open_database::store(std::span<const committed_entry> entries, std::uint64_t index, std::string history,
                          std::vector<bytes>& results) {
  expect_open();
  content& now = stored();
  // L12: the engine does not see the entry with which an adoption begins.
  const bool adopts = shared_.index() == 0 && now.has_data && entries.size() == 1 && entries.front().data.empty();
  if (adopts) entries = {};
  write("apply", [&] { engine_.apply(entries, make_marker(index, history), results); });
  if (adopts) results.emplace_back();
  shared_.set_index(index);
  now.history = std::move(history);
  now.has_marker = true;
}

void open_database::apply(std::span<const committed_entry> entries, std::vector<bytes>& results) {
  if (entries.size() <= 1 || !engine_.commits_each_entry())
    return store(entries, entries.empty() ? last_applied() : entries.back().index, stored().history, results);
  std::vector<bytes> of_one;
  for (const committed_entry& each : entries) {
    store({&each, 1}, each.index, stored().history, of_one);
    std::ranges::move(of_one, std::back_inserter(results));
    of_one.clear();
  }
}

void open_database::store_history_id(const std::string& id) {
  std::vector<bytes> none;
  store({}, last_applied(), id, none);
}

void open_database::pass_skipped_entry(std::uint64_t index) {
  std::vector<bytes> none;
  store({}, index, stored().history, none);
}

bool open_database::sync() {
  expect_open();
  if (!stored().has_marker) return true;  // the log has written nothing, and may still refuse the database
  write("sync", [this] { engine_.sync(); });
  // The engine has its lock, so no other process is loading a snapshot.
  if (directory_) directory_->remove_leftovers(step_);
  return true;
}

void open_database::set_hashing(bool is_hashing) {
  const std::lock_guard guard{mutex_};
  is_hashing_ = is_hashing;
  digest_ended_.notify_all();
}

std::optional<std::uint64_t> open_database::compute_digest(digest_context& context) {
  struct hashing_scope {
    open_database& of;
    ~hashing_scope() { of.set_hashing(false); }
  };
  expect_open();
  set_hashing(true);
  const hashing_scope scope{*this};
  return shared_.call(call_kind::digest, "digest", [&] { return engine_.digest(context); });
}

// --- snapshots ---

std::uint64_t open_database::space_for_save() const noexcept try {
  if (state_ != state::open) return 0;  // the lock might wait for a whole snapshot
  const auto lock = shared_.lock_for_reading();
  return engine_.space_for_save();
} catch (...) {
  return 0;  // it only serves a warning, and the log's other calls report a database that fails
}

void open_database::write_snapshot(snapshot_writer& out) {
  copying_folder folder{out};
  save(out, folder);
}

void open_database::save(snapshot_writer& out, save_folder& folder) {
  expect_open();
  streams_.end_all();
  const std::filesystem::path snapshot = std::filesystem::absolute(folder.create());
  out.write_text(stream_of_database);
  saving context{*this, out};
  try {
    shared_.call(call_kind::save, "save", [&] { engine_.save(snapshot, context); });
  } catch (const std::exception&) {
    context.discard(folder);
    context.finish();
    throw;
  }
  context.finish();
  context.pass_streams(folder);
}

/// Only a directory that this log has opened, or that a swap has brought, is known to hold a copy.
bool open_database::refuses_snapshots() const noexcept try {
  return state_ == state::fails_to_open && !(directory_ && (stored_ || directory_->has_replaced()));
} catch (const std::exception&) {
  return true;
}

position open_database::position_to_replace() {
  try {
    if (state_ != state::open) reopen();
  } catch (const job_failure& failed) {
    if (failed.code() == errc::foreign_data || refuses_snapshots()) throw;
    return {.index = unknown_index};
  }
  const std::uint64_t index = shared_.index();
  if (index == 0 && stored().has_data) throw_refusal(unreplicated_data());
  return index == 0 ? position{} : history_id::from_text(stored().history).position_at(index);
}

void open_database::load(std::uint64_t index, snapshot_reader& in, const load_rules& rules) {
  if (state_ == state::unopened) reopen();
  if (!rules.is_former_identified && !directory_) throw_refusal(unidentified_database(shared_.name()));
  const std::string folder = in.folder();
  const std::filesystem::path snapshot = folder.empty() ? std::filesystem::path{} : std::filesystem::absolute(folder);
  const auto progress = [&] {
    step_();
    in.report_progress();
  };
  database_load context{in, snapshot, directory_ ? directory_->staging() : "", rules, progress};
  const auto fill = [&] { shared_.call(call_kind::serial, "load", [&] { engine_.load(snapshot, context); }); };
  if (directory_) {
    directory_->stage(fill, progress);
  } else {
    exclusive_access{shared_}.forbid_reads();
    state_ = state::needs_reopen;
    streams_.end_all();
    fill();
  }
  if (directory_ && !rules.is_former_identified) directory_->keep_former();
  {
    const exclusive_access access{shared_};
    close(access);
    if (directory_) directory_->swap(step_);
    step_();
    open(access);
  }
  if (shared_.index() != index) {
    state_ = state::needs_reopen;
    throw job_failure{errc::machine_failed, "the marker names entry " + std::to_string(shared_.index()) +
                                                " after load: expected " + std::to_string(index) +
                                                ". save must copy the marker, and no later entry"};
  }
  step_();
  store_history_id({});  // the snapshot has that of its donor
  step_();
  if (directory_) directory_->remove_leftovers(progress);
}

std::string open_database::directory_id() const {
  return directory_ ? id_of_directory(directory_->path()) : "";
}

std::string open_database::take_warning() {
  const std::string aside = directory_ ? directory_->take_aside() : "";
  if (aside.empty()) return {};
  return "a snapshot has replaced a database that could not be identified as one of this chain. It is kept in " +
         aside + ". Delete that once you know that you do not need it";
}

}  // namespace artillery::replication::machines

namespace artillery::replication {

void save_context::stream(std::string_view /*name*/, std::unique_ptr<streamed_file> /*content*/) {
  throw std::system_error{std::make_error_code(std::errc::not_supported), "this save_context cannot stream files"};
}

std::string make_marker(std::uint64_t last_applied, std::string_view history_id) {
  std::string marker{machines::marker_prefix};
  marker.append(std::to_string(last_applied)).append(1, '-').append(history_id).append(1, '-');
  return marker.append(std::to_string(detail::crc32c(as_bytes(marker))));
}

}  // namespace artillery::replication
