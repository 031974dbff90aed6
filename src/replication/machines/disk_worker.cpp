#include "replication/machines/disk_worker.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <variant>

#include "artillery/error.hpp"

namespace artillery::replication::machines {

namespace {

/// A file that consists of a header.
struct note_file {
  const char* name;
  std::string_view magic;

  void write(files& folder, const position& content) const {
    folder.append(name, {});  // the name alone fits on a full disk
    folder.truncate(name, 0);
    folder.sync(name);
    folder.append(name, encode_file_header(magic, content));
    folder.sync(name);
  }
};

constexpr note_file verdict_file{"diverged", "artillery wrong\n"};
constexpr note_file initial_file{"initial", "artillery start\n"};
constexpr note_file adopting_file{"adopting", "artillery adopt\n"};
constexpr const char* adopted_name = "adopted";
constexpr note_file reached_file{"reached", "artillery epoch\n"};

}  // namespace

disk_result disk_worker::run(const disk_job& job) {
  disk_result result;
  const auto* const reading = std::get_if<disk::read>(&job);
  const bool reads_hole = reading != nullptr && any_holds(journal_.holes(), reading->from);
  try {
    if (std::holds_alternative<disk::open>(job))
      is_open_ = false;
    else if (!is_open_)
      throw job_failure{errc::not_running, "the log's files are not open"};
    else if (is_unsettled_)
      settle_names();
    std::visit([&](const auto& each) { perform(each, result); }, job);
    is_unsettled_ = false;
  } catch (const std::exception&) {
    const job_failure failed = current_file_failure();
    result = {.error = failed.code(), .problem = failed.what(), .is_known_damage = reads_hole};
  }
  try {
    if (is_open_ && is_unsettled_) settle_names();
  } catch (const std::exception&) {  // the next job tries again, and reports it
  }
  if (is_open_)
    result.stored = {journal_.first(), journal_.last(),  journal_.synced(), journal_.size(), snapshot_,
                     must_load_,       journal_.holes(), outvoted_at_,      initial_,        reached_};
  result.stored.adopting = adopting_;
  result.stored.has_adopted = has_adopted_;
  return result;
}

void disk_worker::perform(const disk::open& /*job*/, disk_result& result) {
  // A newer format is refused before anything changes.
  for (const bool must_load : {false, true}) static_cast<void>(read_snapshot_info(folder_, snapshot_name(must_load)));
  const std::optional<snapshot_info> accepted = read_snapshot_info(folder_, snapshot_names::accepted);
  const auto verdict = read_header_if_intact(folder_, verdict_file.name, verdict_file.magic);
  outvoted_at_ =
      has_file(folder_, verdict_file.name) ? verdict.value_or(position{.index = 1}).index : 0;  // also if it is empty
  if (const auto found = read_header_if_intact(folder_, initial_file.name, initial_file.magic))
    initial_ = {found->log, found->epoch};
  reached_ = read_header_if_intact(folder_, reached_file.name, reached_file.magic).value_or(position{});
  if (has_file(folder_, adopting_file.name))
    adopting_ = read_header_if_intact(folder_, adopting_file.name, adopting_file.magic).value_or(position{});
  has_adopted_ = has_file(folder_, adopted_name);
  result.problem = journal_.open();
  folder_.remove(snapshot_names::writing);
  const auto report_damage = [&](const char* name) {
    if (!has_file(folder_, name)) return;
    if (!result.problem.empty()) result.problem += "; ";
    result.problem += damaged_snapshot(folder_, name).what();
  };
  if (accepted)
    finish_accepting(*accepted);
  else
    report_damage(snapshot_names::accepted);
  settle_names();
  folder_.remove(snapshot_names::receiving);
  received_.reset();
  if (!snapshot_) report_damage(snapshot_name(must_load_));
  is_open_ = true;
}

/// Takes the state from the files. An unfinished `accept_received` is undone: at the next start, it would reset a
/// journal that has continued. But once the journal is reset, only that snapshot has the entries.
void disk_worker::settle_names() {
  if (has_file(folder_, snapshot_names::accepted)) {
    const std::optional<snapshot_info> accepted = read_snapshot_info(folder_, snapshot_names::accepted);
    const bool is_needed = accepted && accepted->at.index + 1 == journal_.first();
    folder_.rename(snapshot_names::accepted, is_needed ? snapshot_names::unloaded : snapshot_names::receiving);
  }
  const bool must_load = has_file(folder_, snapshot_names::unloaded);
  const std::optional<snapshot_info> found = read_snapshot_info(folder_, snapshot_name(must_load));
  if (found || must_load) folder_.sync(snapshot_name(must_load));
  snapshot_ = found;
  must_load_ = must_load;
  if (must_load) folder_.remove(snapshot_names::loaded);
  is_unsettled_ = false;
}

void disk_worker::perform(const disk::append& job, disk_result& /*result*/) {
  journal_.append(job.batches, job.syncs);
}

void disk_worker::perform(const disk::read& job, disk_result& result) {
  result.batches = journal_.read(job.from, job.bytes_max);
}

void disk_worker::perform(const disk::patch& job, disk_result& /*result*/) {
  journal_.patch(job.first, job.batches);
}

void disk_worker::perform(const disk::set_initial& job, disk_result& /*result*/) {
  initial_file.write(folder_, {job.digest.version, job.digest.value});
  initial_ = job.digest;
}

void disk_worker::perform(const disk::set_reached& job, disk_result& /*result*/) {
  reached_file.write(folder_, job.at);
  reached_ = job.at;
}

void disk_worker::perform(const disk::begin_adoption& job, disk_result& /*result*/) {
  constexpr note_file unfinished{"adopting.new", adopting_file.magic};
  folder_.append(adopting_file.name, {});  // the name alone protects the database, and fits on a full disk
  unfinished.write(folder_, job.at);
  folder_.rename(unfinished.name, adopting_file.name);
  adopting_ = job.at;
}

void disk_worker::perform(const disk::end_adoption& /*job*/, disk_result& /*result*/) {
  if (has_file(folder_, adopting_file.name))
    folder_.rename(adopting_file.name, adopted_name);
  else
    folder_.sync(adopted_name);
  adopting_.reset();
  has_adopted_ = true;
}

void disk_worker::perform(const disk::set_verdict& job, disk_result& /*result*/) {
  job.outvoted_at == 0 ? folder_.remove(verdict_file.name) : verdict_file.write(folder_, {.index = job.outvoted_at});
  outvoted_at_ = job.outvoted_at;
}

void disk_worker::perform(const disk::trim& job, disk_result& /*result*/) {
  journal_.trim(job.before, job.kept_bytes);
}

void disk_worker::perform(const disk::reset& job, disk_result& /*result*/) {
  journal_.reset(job.at);
}

/// Checks the file while it is read in order. Otherwise this node would offer a damaged snapshot again and again.
void disk_worker::perform(const disk::read_piece& job, disk_result& result) {
  if (!snapshot_ || job.offset >= snapshot_->size) return;
  const std::string name = snapshot_name(must_load_);
  const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(job.bytes_max, snapshot_->size - job.offset));
  try {
    result.piece = read_snapshot_part(folder_, name, job.offset, count);
    if (sent_.of != *snapshot_ || sent_.is_complete()) sent_ = {*snapshot_};
    if (sent_.offset < job.offset || sent_.offset >= job.offset + count) return;
    sent_.add(result.piece.slice(static_cast<std::size_t>(sent_.offset - job.offset)));
    if (sent_.is_complete() && (!sent_.has_passed() || read_snapshot_info(folder_, name) != snapshot_))
      throw damaged_snapshot(folder_, name);
  } catch (const job_failure&) {
    snapshot_.reset();
    sent_ = {};
    throw;
  }
}

void disk_worker::perform(const disk::write_piece& job, disk_result& /*result*/) {
  try {
    receive(job);
  } catch (...) {
    received_.reset();
    discard_snapshot(folder_, snapshot_names::receiving);
    throw;
  }
}

void disk_worker::receive(const disk::write_piece& piece) {
  const std::string name = snapshot_names::receiving;
  if (piece.offset == 0) {
    folder_.remove(name);
    received_ = snapshot_check{piece.of};
  }
  if (!received_ || received_->of != piece.of || received_->offset != piece.offset) {
    throw job_failure{errc::invalid_argument, "the piece at byte " + std::to_string(piece.offset) +
                                                  " does not continue " + folder_.path_of(name) +
                                                  ". The snapshot is fetched again"};
  }
  folder_.append(name, piece.data);
  received_->add(piece.data);
  const bool is_last = received_->is_complete();
  if (is_last && (read_snapshot_info(folder_, name) != piece.of || !received_->has_passed())) {
    throw job_failure{errc::damaged_data, "the received snapshot " + folder_.path_of(name) +
                                              " is damaged, and is fetched again. Check the disk of its sender"};
  }
  if (is_last || piece.offset / unsynced_bytes_max != received_->offset / unsynced_bytes_max) folder_.sync(name);
}

void disk_worker::perform(const disk::accept_received& /*job*/, disk_result& result) {
  if (!received_ || !received_->has_passed() || !has_file(folder_, snapshot_names::receiving)) {
    const bool is_done = received_ && snapshot_ == received_->of;
    if (!is_done) result.problem = damaged_snapshot(folder_, snapshot_names::receiving).what();
    return;
  }
  journal_.append({}, true);  // if it reaches the snapshot, it must do so after a power cut, too
  is_unsettled_ = true;
  folder_.rename(snapshot_names::receiving, snapshot_names::accepted);
  finish_accepting(received_->of);
}

void disk_worker::finish_accepting(const snapshot_info& accepted) {
  if (accepted.at.index + 1 < journal_.first() || accepted.at.index > journal_.last().index)
    journal_.reset(accepted.at);
  folder_.rename(snapshot_names::accepted, snapshot_names::unloaded);
  snapshot_ = accepted;
  must_load_ = true;
  folder_.remove(snapshot_names::loaded);
}

void disk_worker::perform(const disk::mark_loaded& job, disk_result& /*result*/) {
  if (must_load_ != job.is_loaded || (!job.is_loaded && !snapshot_)) return;
  is_unsettled_ = true;
  if (snapshot_)
    folder_.rename(snapshot_name(must_load_), snapshot_name(!must_load_));
  else
    folder_.remove(snapshot_names::unloaded);
  must_load_ = !must_load_;
}

void disk_worker::perform(const disk::accept_written& /*job*/, disk_result& result) {
  const bool is_done = written_ && written_ == snapshot_ && !has_file(folder_, snapshot_names::writing);
  if (!is_done) {
    written_ = read_snapshot_info(folder_, snapshot_names::writing);
    if (!written_) {
      result.problem = damaged_snapshot(folder_, snapshot_names::writing).what();
      return folder_.remove(snapshot_names::writing);
    }
    if (journal_.synced() < written_->at.index) journal_.append({}, true);
    is_unsettled_ = true;
    folder_.rename(snapshot_names::writing, snapshot_name(must_load_));
    snapshot_ = written_;
  }
  written_.reset();
}

void disk_worker::perform(const disk::erase_snapshot& /*job*/, disk_result& /*result*/) {
  is_unsettled_ = true;
  if (must_load_) {
    // L6: the name stays, since the machine may still hold a part of the snapshot.
    folder_.append(snapshot_names::unloaded, {});
    folder_.truncate(snapshot_names::unloaded, 0);
    folder_.sync(snapshot_names::unloaded);
  } else {
    folder_.remove(snapshot_names::loaded);
  }
  snapshot_.reset();
}

}  // namespace artillery::replication::machines
