#include "log/apply/machine_worker.hpp"

#include <algorithm>
#include <exception>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/error.hpp"
#include "log/mutant.hpp"
#include "log/snapshot/snapshot_output.hpp"
#include "log/snapshot/snapshot_source.hpp"

namespace artillery::replication::machines {

namespace {

bool wraps_system_error(const std::exception& error) noexcept {
  try {
    std::rethrow_if_nested(error);
    return false;
  } catch (const std::system_error&) {
    return true;
  } catch (const std::bad_alloc&) {
    return true;
  } catch (...) {
    return false;
  }
}

class running_digest final : public digest_context {
public:
  running_digest(std::function<void()> resume, std::function<void()> progress)
      : resume_{std::move(resume)}, progress_{std::move(progress)} {}

  void resume_applying() override {
    if (resume_) std::exchange(resume_, nullptr)();
  }
  void report_progress() override { progress_(); }

private:
  std::function<void()> resume_;
  std::function<void()> progress_;
};

/// Keeps the first error of a snapshot's file, since the machine may swallow or replace the exception.
class snapshot_access {
public:
  snapshot_access(const std::atomic<bool>& is_stopped, const std::function<void()>& report_progress) noexcept
      : is_stopped_{is_stopped}, report_progress_{report_progress} {}

  template <class Use>
  void attempt(const Use& use) {
    if (!failure_ && is_stopped_)
      failure_.emplace(std::make_error_code(std::errc::operation_canceled), "the log has ended");
    try {
      if (!failure_) use();
    } catch (const std::exception&) {
      failure_.emplace(current_file_failure());
    }
    if (failure_) throw std::system_error{failure_->code(), failure_->what()};
    if (report_progress_) report_progress_();
  }

  /// Makes a call that contains attempts. Their error takes precedence over its outcome.
  template <class Call>
  void supervise(const Call& call) const {
    try {
      call();
    } catch (const std::exception&) {
      if (!failure_) throw;
    }
    if (failure_) throw job_failure{*failure_};
  }

private:
  const std::atomic<bool>& is_stopped_;
  const std::function<void()>& report_progress_;
  std::optional<job_failure> failure_;
};

class file_snapshot_writer final : public snapshot_writer, public save_folder {
public:
  /// `streams` is null for a plain state machine.
  file_snapshot_writer(snapshot_output& file, snapshot_access& access, streamed_files* streams,
                       std::function<void()> resume, std::function<void()> check_room)
      : file_{file},
        access_{access},
        streams_{streams},
        resume_{std::move(resume)},
        check_room_{std::move(check_room)} {}

  void write(bytes_view data) override {
    do {  // in parts, so that one large call does not delay a shutdown
      const bytes_view part = data.first(std::min(data.size(), file_chunk_size));
      access_.attempt([&] { file_.write(part); });
      data = data.subspan(part.size());
    } while (!data.empty());
  }
  void resume_applying() override {
    if (resume_) std::exchange(resume_, nullptr)();
  }
  void report_progress() override {
    access_.attempt([this] {
      if (check_room_ && file_.has_folder()) check_room_();
    });
  }
  std::string folder() override {
    std::string path;
    access_.attempt([&] { path = file_.folder(); });
    return path;
  }

  std::string create() override {
    std::string path;
    access_.attempt([&] { path = file_.make_folder(); });
    return path;
  }
  void clear() override { file_.clear_folder(); }
  void add(const std::string& name, std::unique_ptr<streamed_file> content) override {
    access_.attempt([&] { streams_->add(file_.add_placeholder(name), std::move(content)); });
  }

private:
  snapshot_output& file_;
  snapshot_access& access_;
  streamed_files* streams_;
  std::function<void()> resume_;
  std::function<void()> check_room_;
};

/// Throws before the last bytes if the checksum is wrong.
class file_snapshot_reader final : public snapshot_reader {
public:
  file_snapshot_reader(files& folder, const stored_snapshot& stored, snapshot_access& access)
      : folder_{folder}, name_{stored.root}, check_{stored.info}, access_{access} {
    if (!stored.info.has_files) return;
    path_ = folder.path_of(stored.root + part_names::folder);
    name_ += part_names::stream;
    const std::optional<snapshot_info> stream = read_snapshot_info(folder, name_);
    if (!stream || stream->has_files) throw damaged_snapshot(folder, name_);
    check_ = snapshot_check{*stream};
  }

  std::size_t read(std::span<std::byte> into) override {
    std::size_t filled = 0;
    do {
      access_.attempt([this] {
        if (unread_.empty() && !check_.is_complete()) fetch();
      });
      const std::size_t count = std::min(into.size() - filled, unread_.size());
      if (count == 0) break;
      std::copy_n(unread_.data(), count, into.data() + filled);
      unread_ = unread_.subspan(count);
      filled += count;
    } while (filled < into.size());
    return filled;
  }
  void report_progress() override {
    access_.attempt([] {});
  }
  std::string folder() override { return path_; }
  void check_rest() {
    while (!check_.is_complete()) access_.attempt([this] { fetch(); });
  }

private:
  void fetch() {
    const std::uint64_t offset = check_.offset();
    const std::uint64_t left = check_.of().size - offset;
    const bool is_last = left <= file_chunk_size + snapshot_trailer_size;
    chunk_ = read_snapshot_part(folder_, name_, offset, is_last ? static_cast<std::size_t>(left) : file_chunk_size);
    check_.add(chunk_);
    if (!check_.fault().empty()) throw damaged_snapshot(folder_, name_);
    unread_ = chunk_.view().subspan(offset == 0 ? file_header_size : 0);
    if (is_last) unread_ = unread_.first(unread_.size() - snapshot_trailer_size);
  }

  files& folder_;
  std::string name_;
  std::string path_;
  snapshot_check check_;
  snapshot_access& access_;
  bytes chunk_;
  bytes_view unread_;
};

std::optional<bool> has_unreplicated_data(state_machine& machine) {
  return call_machine("has_unreplicated_data", [&] { return machine.has_unreplicated_data(); });
}

bool may_have_data(state_machine& machine) noexcept {
  try {
    return machine.has_unreplicated_data().value_or(false);
  } catch (...) {
    return true;
  }
}

/// A backup may replace only an empty state machine. The mark ends before the load, which a crash may interrupt.
void admit_restored_snapshot(state_machine& machine, files& folder, bool is_guarded) {
  const std::uint64_t index = call_machine("last_applied", [&] { return machine.last_applied(); });
  if (index == 0 && !has_unreplicated_data(machine).value_or(false)) return folder.remove(snapshot_names::restored);
  const std::string consent =
      ". To let the backup replace that data instead, remove the file " + folder.path_of(snapshot_names::restored);
  throw job_failure{errc::foreign_data,
                    "this node was restored from a backup, but its state machine already has " +
                        (index == 0 ? "data" : "entries up to " + std::to_string(index)) +
                        ". Nothing was deleted. Move that data away, and start the node with an empty state machine. "
                        "To continue with that data, call async_adopt in a new cluster with empty node directories" +
                        (is_guarded ? "" : consent)};
}

/// Throws if a `disk_state_machine` has written the snapshot. A plain state machine would destroy its state with it.
void expect_plain_snapshot(files& folder, const stored_snapshot& stored) {
  if (!stored.info.has_files) return;
  const bytes start =
      read_file_part(folder, stored.root + part_names::stream, file_header_size, stream_of_database.size());
  if (start.text() != stream_of_database) return;
  throw job_failure{errc::machine_failed,
                    "the snapshot is of a disk_state_machine, which this state_machine cannot load. Its data is "
                    "unchanged. Upgrade this program"};
}

bool precedes(const position& held, const position& snapshot) noexcept {
  return held.log == snapshot.log && held.epoch == snapshot.epoch && held.epoch != 0 && held.index <= snapshot.index;
}

/// L7: whether only the chain can tell that a database is of the snapshot's history. Later entries of the snapshot's
/// epoch may have been lost by a restore.
bool needs_check(const position& held, const position& checked, const position& snapshot) noexcept {
  return held.log != 0 && held != checked && !precedes(held, snapshot) && !mutant(log_mutation::replaces_unchecked);
}

/// L7: whether a database that has passed that check is known to be of this history. "Cannot tell" is not "yes".
bool is_identified(const position& held, const machine_job& job, const position& snapshot) noexcept {
  const bool is_of_this_load = held.index == snapshot.index;  // a crash may have come before its history id
  return held.index == 0 || is_of_this_load || precedes(held, snapshot) || (held.log != 0 && !job.is_check_doubtful);
}

}  // namespace

machine_result machine_worker::run(const machine_job& job, const std::function<void()>& resume_applying,
                                   const std::function<void()>& report_progress) {
  machine_result result{.of = job.what};
  try {
    switch (job.what) {
      case machine_job::kind::sync: sync(result); break;
      case machine_job::kind::apply: apply(job, result); break;
      case machine_job::kind::digest: digest(result, resume_applying, report_progress); break;
      case machine_job::kind::store_history: store_history(job.history); break;
      case machine_job::kind::load_snapshot: load_snapshot(job, result, report_progress); break;
      case machine_job::kind::recover:
        result.has_recovered =
            call_machine("recover_after_exception", [this] { return machine_.recover_after_exception(); }) ||
            mutant(log_mutation::continues_unrecovered);
        if (result.has_recovered) sync(result);
        break;
      case machine_job::kind::write_snapshot: write_snapshot(job.at, resume_applying, report_progress); break;
    }
  } catch (const std::exception& error) {
    const job_failure failed = current_file_failure();
    result.is_system_error = wraps_system_error(error);
    result.error = failed.code();
    result.problem = failed.what();
    result.refuses_snapshots = guard_ != nullptr && guard_->refuses_snapshots();
    result.may_have_data = job.what == machine_job::kind::sync && guard_ == nullptr && may_have_data(machine_);
    result.needs_recovery =
        job.what == machine_job::kind::write_snapshot && guard_ != nullptr && guard_->needs_recovery();
  }
  return result;
}

void machine_worker::sync(machine_result& result) {
  result.is_durable = call_machine("sync", [this] { return machine_.sync(); });
  result.last_applied = call_machine("last_applied", [this] { return machine_.last_applied(); });
  result.history = stored_history();
  if (result.last_applied == 0) result.has_unreplicated_data = has_unreplicated_data(machine_);
  if (guard_ != nullptr) result.problem = guard_->take_warning();
}

std::optional<history_id> machine_worker::stored_history() {
  const auto text = call_machine("stored_history_id", [this] { return machine_.stored_history_id(); });
  return text ? std::optional{history_id::from_text(*text)} : std::nullopt;
}

void machine_worker::digest(machine_result& result, const std::function<void()>& resume_applying,
                            const std::function<void()>& report_progress) {
  is_digest_cancelled_ = false;
  const auto progress = [&] {
    if (is_stopped_ || is_digest_cancelled_)
      throw std::system_error{std::make_error_code(std::errc::operation_canceled),
                              "the log no longer needs this digest"};
    if (report_progress) report_progress();
  };
  running_digest context{resume_applying, progress};
  // The version comes first, since other calls may run after `resume_applying`.
  result.digest_version = call_machine("digest_version", [this] { return machine_.digest_version(); });
  result.digest = call_machine("digest", [&] { return machine_.compute_digest(context); });
}

void machine_worker::store_history(const history_id& id) {
  call_machine("store_history_id", [&] { machine_.store_history_id(id.text()); });
}

void machine_worker::apply(const machine_job& job, machine_result& result) {
  if (job.entries.empty()) return;
  if (job.trace.during) trace_.write(*job.trace.during);
  try {
    pass_entries(job, result);
  } catch (const job_failure&) {
    // A machine that cannot recover gets these entries one by one at its next start.
    if (job.trace.records_exception) trace_.write({{job.entries.front().index, job.entries.back().index}});
    throw;
  }
  if (job.trace.during) trace_.write(job.trace.after);
  result.last_applied = job.entries.back().index;
}

void machine_worker::pass_entries(const machine_job& job, machine_result& result) {
  if (job.skips) {
    call_machine("pass_skipped_entry", [&] { machine_.pass_skipped_entry(job.entries.front().index); });
    result.results.emplace_back();
    return;
  }
  try {
    call_machine("apply", [&] {
      result.results.reserve(job.entries.size());
      machine_.apply(job.entries, result.results);
    });
  } catch (const job_failure&) {
    if (result.results.size() > job.entries.size()) result.results.clear();
    throw;
  }
  if (const std::size_t count = result.results.size(); count != job.entries.size()) {
    result.results.clear();  // they cannot be matched with their entries
    throw job_failure{errc::machine_failed, "apply added " + std::to_string(count) + " results for " +
                                                std::to_string(job.entries.size()) + " entries: expected one for each"};
  }
}

/// Evidence (durable), for the former state: the snapshot is checked and not older, and no check objects to that state.
/// Evidence (consent), otherwise: an operator has emptied the state machine after a verdict, or has removed
/// `machine/restored` after a restore. The latter does not apply to a `disk_state_machine`.
void machine_worker::load_snapshot(const machine_job& job, machine_result& result,
                                   const std::function<void()>& report_progress) {
  const std::string name = snapshot_name(has_file(folder_, snapshot_names::unloaded));
  const std::optional<stored_snapshot> stored = find_snapshot(folder_, name);
  if (!stored) throw damaged_snapshot(folder_, name);
  const position& at = stored->info.at;
  // The database may have changed the files that it has taken in an earlier run of this load.
  const bool is_loaded = has_taken(*stored);
  if (!is_loaded) verify_snapshot(*stored, job, report_progress);
  if (guard_ == nullptr) expect_plain_snapshot(folder_, *stored);
  if (has_file(folder_, snapshot_names::restored)) admit_restored_snapshot(machine_, folder_, guard_ != nullptr);
  const position held = guard_ == nullptr ? position{} : guard_->position_to_replace();
  if (needs_check(held, job.checked, at)) {
    result = {.of = machine_job::kind::recover,
              .last_applied = held.index,
              .history = stored_history(),
              .has_recovered = true};
    return;
  }
  const load_rules rules{is_identified(held, job, at), [&](const std::string& taker) {
                           set_mark(folder_, stored->root, root_marks::taken, '<' + taker + '>');
                         }};
  if (!is_loaded) replace_state(*stored, rules, result, report_progress);
  result.has_taken_snapshot = has_mark(folder_, stored->root, root_marks::taken);
  if (stored_history()) store_history({at.log, at.epoch, at.index});
  sync(result);
  if (result.last_applied != at.index) {
    throw job_failure{errc::machine_failed, "last_applied is " + std::to_string(result.last_applied) +
                                                " after load_snapshot: expected " + std::to_string(at.index)};
  }
}

/// An equal index does not show that the swap has happened: a damaged database may be at the snapshot's index, too.
bool machine_worker::has_taken(const stored_snapshot& stored) {
  if (guard_ == nullptr || !has_mark(folder_, stored.root, root_marks::taken)) return false;
  if (guard_->position_to_replace().index != stored.info.at.index) return false;
  const bytes takers = read_file_part(folder_, stored.root + root_marks::taken, 0, pass_chunk_size);
  return takers.text().contains('<' + guard_->directory_id() + '>');
}

void machine_worker::verify_snapshot(const stored_snapshot& stored, const machine_job& job,
                                     const std::function<void()>& report_progress) {
  if (mutant(log_mutation::loads_unverified_files)) return;
  snapshot_access access{is_stopped_, report_progress};
  access.supervise(
      [&] { snapshot_source{folder_, stored}.verify(job.verified_stamp, [&] { access.attempt([] {}); }); });
}

void machine_worker::replace_state(const stored_snapshot& stored, const load_rules& rules, machine_result& result,
                                   const std::function<void()>& report_progress) {
  snapshot_access access{is_stopped_, report_progress};
  file_snapshot_reader in{folder_, stored, access};
  try {
    access.supervise([&] {
      call_machine("load_snapshot", [&] {
        if (guard_ == nullptr) return machine_.load_snapshot(stored.info.at.index, in);
        guard_->load(stored.info.at.index, in, rules);
      });
      in.check_rest();
      walk_tree(folder_, stored.root, [&](const std::string& name, const file_facts& facts) {
        in.report_progress();
        result.linked_bytes += folder_.bytes_without_space(name, facts);
      });
    });
  } catch (const job_failure& failed) {
    if (failed.code() == errc::foreign_data) throw;          // a refusal has changed nothing
    throw job_failure{errc::machine_failed, failed.what()};  // whatever the cause, its state is now unknown
  } catch (const std::exception& error) {
    throw job_failure{errc::machine_failed, error.what()};
  }
}

void machine_worker::write_snapshot(const position& at, const std::function<void()>& resume_applying,
                                    const std::function<void()>& report_progress) {
  snapshot_trace trace{folder_};
  snapshot_output file{folder_, at, expect_room_};
  snapshot_access access{is_stopped_, report_progress};
  file_snapshot_writer out{file, access, guard_ == nullptr ? nullptr : &guard_->streams(), resume_applying,
                           watch_folder_ ? watch_folder_() : nullptr};
  try {
    trace.begin_call();
    access.supervise([&] {
      call_machine("write_snapshot",
                   [&] { guard_ == nullptr ? machine_.write_snapshot(out) : guard_->save(out, out); });
    });
    if (file.has_folder()) out.resume_applying();
    access.supervise([&] { file.finish([&] { out.report_progress(); }); });
    trace.end_call();
  } catch (...) {
    trace.end_failed_call();
    if (file.has_folder()) out.resume_applying();
    snapshot_access removal{is_stopped_, report_progress};  // `access` would repeat its error
    file.discard([&] { removal.attempt([] {}); });
    throw;
  }
}

}  // namespace artillery::replication::machines
