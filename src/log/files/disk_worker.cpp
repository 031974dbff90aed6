#include "log/files/disk_worker.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <variant>

#include <utility>
#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "log/files/trace_file.hpp"
#include "log/mutant.hpp"
#include "replication/log_format/skips_codec.hpp"

namespace artillery::replication::machines {

namespace {

/// A small file that begins with a header.
struct note_file {
  const char* name;
  std::string_view magic;

  void write(files& folder, const position& content, bytes_view rest = {}) const {
    folder.append(name, {});  // the name alone fits on a full disk
    folder.truncate(name, 0);
    folder.sync(name);
    folder.append(name, encode_file_header(magic, content));
    if (!rest.empty()) folder.append(name, rest);
    folder.sync(name);
  }
};

constexpr note_file verdict_file{"diverged", "artillery wrong\n"};
constexpr note_file initial_file{"initial", "artillery start\n"};
constexpr note_file adopting_file{"adopting", "artillery adopt\n"};
constexpr const char* adopted_name = "adopted";
constexpr note_file copied_file{"copied", "artillery clone\n"};
/// The keys follow its header. A damaged key matches no copy.
constexpr note_file equalled_file{"equalled", "artillery equal\n"};
constexpr note_file reached_file{"reached", "artillery epoch\n"};
constexpr note_file identified_file{"identified", "artillery ident\n"};
/// The skips follow its header, whose `log` is their checksum.
constexpr note_file skips_file{"skips", "artillery skips\n"};

}  // namespace

disk_result disk_worker::run(const disk_job& job) {
  if (piece_worker::takes(job)) {
    piece_task task = begin(job);
    pieces_.run(task);
    return finish(std::move(task));
  }
  disk_result result = run_short(job);
  remove_obsolete(folder_, take_obsolete());
  return result;
}

disk_result disk_worker::run_short(const disk_job& job) {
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
  result.stored = stored();
  return result;
}

piece_task disk_worker::begin(disk_job job) {
  piece_task task{std::move(job)};
  task.result = run_short(task.job);
  if (snapshot_) task.stored = {*snapshot_, snapshot_->has_files ? root_ : snapshot_name(must_load_)};
  task.version = version_;
  return task;
}

disk_result disk_worker::finish(piece_task task) {
  if (std::holds_alternative<disk::read_piece>(task.job)) {
    if (task.version != version_) {  // the snapshot was renamed or replaced during the read
      task = begin(std::move(task.job));
      piece_worker{folder_}.run(task);
    }
    if (task.result.error == errc::damaged_data) snapshot_.reset();
  }
  if (task.received) {
    is_accepted_ = is_accepted_ && task.result.error && task.received->partial == received_.partial;
    received_ = *std::move(task.received);
  }
  task.result.stored = stored();
  return std::move(task.result);
}

stored_state disk_worker::stored() const {
  if (!is_open_) return {};
  stored_state now{journal_.first(), journal_.last(),  journal_.synced(), journal_.size(), snapshot_,
                   must_load_,       journal_.holes(), outvoted_at_,      initial_,        reached_};
  if (!is_accepted_) now.partial = received_.partial;
  now.linked_bytes = linked_bytes_;
  now.verified_stamp = verified_stamp_;
  now.adopting = adopting_;
  now.has_adopted = has_adopted_;
  now.copy_of = copy_of_;
  now.identified_from = identified_from_;
  now.skips = skips_;
  now.suspects = suspects_;
  now.has_fatal_snapshots = has_fatal_snapshots_;
  now.is_streamed = snapshot_ && is_streamed_;
  now.equalled_copies = equalled_copies_;
  now.has_damaged_folder = !snapshot_ && (!root_.empty() || !doubtful_.empty());
  return now;
}

void disk_worker::perform(const disk::open& /*job*/, disk_result& result) {
  // A newer format is refused before anything changes.
  for (const bool must_load : {false, true}) static_cast<void>(read_snapshot_info(folder_, snapshot_name(must_load)));
  const std::optional<stored_snapshot> accepted = find_snapshot(folder_, snapshot_names::accepted);
  const auto verdict = read_header_if_intact(folder_, verdict_file.name, verdict_file.magic);
  outvoted_at_ =
      has_file(folder_, verdict_file.name) ? verdict.value_or(position{.index = 1}).index : 0;  // also if it is empty
  if (const auto found = read_header_if_intact(folder_, initial_file.name, initial_file.magic))
    initial_ = {found->log, found->epoch};
  reached_ = read_header_if_intact(folder_, reached_file.name, reached_file.magic).value_or(position{});
  identified_from_ =
      read_header_if_intact(folder_, identified_file.name, identified_file.magic).value_or(position{}).index;
  if (has_file(folder_, adopting_file.name))
    adopting_ = read_header_if_intact(folder_, adopting_file.name, adopting_file.magic).value_or(position{});
  has_adopted_ = has_file(folder_, adopted_name);
  read_copy_records();
  result.problem = journal_.open();
  read_skips(result);
  trace_file trace{folder_};
  suspects_ = trace.read();
  if (suspects_.deaths >= suspect_entries::deaths_max) trace.write(suspects_.for_next_start());
  has_fatal_snapshots_ = snapshot_trace{folder_}.shows_deaths();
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
  // The process that has streamed it is gone. The state machine has all its entries, or the journal has.
  if (snapshot_ && is_streamed_ && !mutant(log_mutation::stream_outlasts_start))
    perform(disk::erase_snapshot{}, result);
  received_ = pieces_.open();
  is_accepted_ = false;
  find_obsolete();
  if (!snapshot_) report_damage(snapshot_name(must_load_));
  is_open_ = true;
}

void disk_worker::read_skips(disk_result& result) {
  skips_ = log_skips{};
  if (!has_file(folder_, skips_file.name)) return;
  constexpr std::size_t size_max = (log_skips::count_max + 3) * 2 * sizeof(std::uint64_t);  // of varints
  const auto header = read_header_if_intact(folder_, skips_file.name, skips_file.magic);
  const bytes content =
      unless_damaged([&] { return read_file_part(folder_, skips_file.name, file_header_size, size_max); });
  detail::reader in{content};
  skips_ = take_skips(in);
  if (header && header->log == detail::crc32c(content) && in.complete()) return;
  skips_.reset();
  if (!result.problem.empty()) result.problem += "; ";
  result.problem += folder_.path_of(skips_file.name) + " is damaged, and is restored from the chain. Check the disk";
}

void disk_worker::read_copy_records() {
  if (has_file(folder_, copied_file.name)) {  // also if it is damaged
    const auto found =
        read_header_if_intact(folder_, copied_file.name, copied_file.magic).value_or(position{.index = 1});
    copy_of_ = {found.index, static_cast<std::uint32_t>(found.log)};
  }
  equalled_copies_.clear();
  if (!read_header_if_intact(folder_, equalled_file.name, equalled_file.magic)) return;
  constexpr std::size_t size_max = disk::set_equalled_copies::count_max * sizeof(std::uint64_t);
  const bytes keys =
      unless_damaged([&] { return read_file_part(folder_, equalled_file.name, file_header_size, size_max); });
  for (detail::reader in{keys}; in.left() >= sizeof(std::uint64_t);)
    equalled_copies_.push_back(in.take<std::uint64_t>());
}

/// If the snapshot's file is damaged, any folder may be the only copy of the state.
void disk_worker::find_obsolete() {
  obsolete_.clear();
  doubtful_ = folder_.names();
  std::erase_if(doubtful_,
                [this](const std::string& each) { return !is_root(each) || each == root_ || each == received_.root; });
  if (!snapshot_) {
    const file_facts facts = folder_.examine(snapshot_name(must_load_));
    if (facts.size != 0 || facts.what == file_facts::kind::other) return;  // also a link to a disk that is missing
  }
  doubtful_.swap(obsolete_);
}

/// Freeing a large file takes seconds. With a second link, replacing the file frees nothing.
void disk_worker::defer_freeing(const std::string& name) {
  if (folder_.examine(name).size <= unsynced_bytes_max) return;
  std::string other = new_root(folder_, root_prefixes::erased, 0);
  if (folder_.try_link(name, other)) obsolete_.push_back(std::move(other));
}

void disk_worker::remove_loaded() {
  if (folder_.examine(snapshot_names::loaded).size <= unsynced_bytes_max) return folder_.remove(snapshot_names::loaded);
  obsolete_.push_back(new_root(folder_, root_prefixes::erased, 0));
  folder_.rename(snapshot_names::loaded, obsolete_.back());
}

void disk_worker::unsettle() noexcept {
  is_unsettled_ = true;
  ++version_;
}

/// Call this once the change is durable: the former snapshot's folder is then deleted.
void disk_worker::set_snapshot(const std::optional<stored_snapshot>& next) {
  is_streamed_ = next && has_mark(folder_, next->root, root_marks::streamed);
  const std::string former = std::exchange(root_, next && next->info.has_files ? next->root : "");
  if (!former.empty()) doubtful_.push_back(former);
  for (std::string& each : std::exchange(doubtful_, {})) {
    if (each != root_) obsolete_.push_back(std::move(each));
  }
  snapshot_ = next ? std::optional{next->info} : std::nullopt;
  linked_bytes_ = next ? next->linked_bytes : 0;
  verified_stamp_.reset();
  ++version_;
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
  const std::optional<stored_snapshot> found = find_snapshot(folder_, snapshot_name(must_load));
  if (found || must_load) folder_.sync(snapshot_name(must_load));
  found ? set_snapshot(found) : snapshot_.reset();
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

void disk_worker::perform(const disk::set_identified& job, disk_result& /*result*/) {
  job.from == 0 ? folder_.remove(identified_file.name) : identified_file.write(folder_, {.index = job.from});
  identified_from_ = job.from;
}

void disk_worker::perform(const disk::set_skips& job, disk_result& /*result*/) {
  constexpr note_file unfinished{"skips.new", skips_file.magic};
  std::vector<std::byte> content;
  detail::writer out{content};
  put_skips(job.skips, out);
  unfinished.write(folder_, {.log = detail::crc32c(content)}, content);
  folder_.rename(unfinished.name, skips_file.name);
  skips_ = job.skips;
}

void disk_worker::perform(const disk::confirm_copy& /*job*/, disk_result& /*result*/) {
  folder_.remove(copied_file.name);
  copy_of_ = {};
}

void disk_worker::perform(const disk::set_equalled_copies& job, disk_result& /*result*/) {
  constexpr note_file unfinished{"equalled.new", equalled_file.magic};
  std::vector<std::byte> keys;
  for (const std::uint64_t each : job.keys) detail::writer{keys}.put(each);
  unfinished.write(folder_, {}, keys);
  folder_.rename(unfinished.name, equalled_file.name);
  equalled_copies_ = job.keys;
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

/// Deletes the former snapshot, and a journal that ends before the new one.
/// Evidence (durable): the new snapshot is synced, and the journal continues it.
void disk_worker::perform(const disk::accept_received& /*job*/, disk_result& result) {
  const auto& partial = received_.partial;
  const bool is_whole = partial && partial->offset == partial->of.size;
  if (is_whole && has_file(folder_, snapshot_names::receiving)) {
    journal_.append({}, true);  // if it reaches the snapshot, it must do so after a power cut, too
    unsettle();
    folder_.rename(snapshot_names::receiving, snapshot_names::accepted);
    finish_accepting({partial->of, received_.root});
    verified_stamp_ = received_.stamp;
  } else if (!is_whole || snapshot_ != partial->of) {
    result.problem = damaged_snapshot(folder_, snapshot_names::receiving).what();
  }
  is_accepted_ = is_whole;
  if (is_whole) folder_.remove(snapshot_names::progress);
}

void disk_worker::finish_accepting(const stored_snapshot& accepted) {
  const position& at = accepted.info.at;
  copied_file.write(folder_, {.log = accepted.info.checksum, .index = at.index});
  copy_of_ = tag_of(accepted.info);
  if (at.index + 1 < journal_.first() || at.index > journal_.last().index) journal_.reset(at);
  defer_freeing(snapshot_names::unloaded);
  folder_.rename(snapshot_names::accepted, snapshot_names::unloaded);
  set_snapshot(accepted);
  must_load_ = true;
  remove_loaded();
}

void disk_worker::perform(const disk::mark_loaded& job, disk_result& /*result*/) {
  if (must_load_ != job.is_loaded || (!job.is_loaded && !snapshot_)) return;
  // Evidence (durable), for a snapshot that is taken: the database that has its files has opened, and is synced.
  const bool stays = snapshot_ && !(job.is_loaded && has_mark(folder_, root_, root_marks::taken));
  unsettle();
  if (stays)
    folder_.rename(snapshot_name(must_load_), snapshot_name(!must_load_));
  else
    folder_.remove(snapshot_names::unloaded);
  must_load_ = !must_load_;
  verified_stamp_.reset();
  if (!stays) set_snapshot(std::nullopt);
  if (snapshot_ && job.is_loaded) linked_bytes_ = std::min(job.linked_bytes, snapshot_->size);
}

/// Evidence (durable), for the former snapshot: the new one is synced, and the journal continues it.
void disk_worker::perform(const disk::accept_written& /*job*/, disk_result& result) {
  const bool is_done = written_ && written_ == snapshot_ && !has_file(folder_, snapshot_names::writing);
  if (!is_done) {
    const std::optional<stored_snapshot> found = find_snapshot(folder_, snapshot_names::writing);
    written_ = found ? std::optional{found->info} : std::nullopt;
    if (!found) {
      result.problem = damaged_snapshot(folder_, snapshot_names::writing).what();
      return folder_.remove(snapshot_names::writing);
    }
    if (journal_.synced() < found->info.at.index) journal_.append({}, true);
    unsettle();
    defer_freeing(snapshot_name(must_load_));
    folder_.rename(snapshot_names::writing, snapshot_name(must_load_));
    set_snapshot(found);
  }
  written_.reset();
}

/// Evidence (durable): the synced state machine and the journal have all entries of the snapshot.
void disk_worker::perform(const disk::erase_snapshot& /*job*/, disk_result& /*result*/) {
  unsettle();
  if (must_load_) {
    // L6: the name stays, since the machine may still hold a part of the snapshot.
    folder_.append(snapshot_names::unloaded, {});
    folder_.truncate(snapshot_names::unloaded, 0);
    folder_.sync(snapshot_names::unloaded);
  } else {
    remove_loaded();
  }
  set_snapshot(std::nullopt);
}

bool piece_worker::takes(const disk_job& job) noexcept {
  return std::holds_alternative<disk::read_piece>(job) || std::holds_alternative<disk::write_piece>(job) ||
         std::holds_alternative<disk::erase_partial>(job);
}

snapshot_receiver::status piece_worker::open() {
  receiver_.open();
  return receiver_.now();
}

void piece_worker::run(piece_task& task, const progress_hook& progress) {
  if (task.result.error) return;
  const auto* const reading = std::get_if<disk::read_piece>(&task.job);
  if (std::exchange(version_, task.version) != task.version) source_.reset();
  try {
    if (const auto* const piece = std::get_if<disk::write_piece>(&task.job)) {
      receiver_.write(*piece, progress);
    } else if (reading == nullptr) {
      receiver_.erase(progress);
    } else if (task.stored) {
      if (!source_) source_.emplace(folder_, *task.stored);
      task.result.piece = source_->read(reading->offset, reading->bytes_max);
      task.result.hole_bytes = source_->hole_bytes();
    }
  } catch (const std::exception&) {
    const job_failure failed = current_file_failure();
    task.result = {.error = failed.code(), .problem = failed.what()};
  }
  if (reading == nullptr) task.received = receiver_.now();
}

}  // namespace artillery::replication::machines
