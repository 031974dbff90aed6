#include "replication/io/engine_writer.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <system_error>

#include "net/file/durable_file.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/store/store_damage.hpp"

namespace artillery::replication {
namespace {

std::string text_of(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

bool means_full_disk(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::system_error& error) {
    return net::is_disk_full(error.code());
  } catch (...) {
    return false;
  }
}

/// Reads the log a second time, into the engine. Its progress continues after that of the first time.
disk_problem load_engine(engine& into, chain_disk& disk, const std::string& where,
                         const chain_disk::progress& on_progress) try {
  std::unique_ptr<net::log_files> files;
  if (const auto error = net::open_own_log_files(where, files))
    return {error, "the replica's directory " + where + " cannot be opened: " + error.message()};
  const version committed = into.last_applied();
  log_reader reader{*files, where};
  std::atomic<bool> is_cancelled{false};
  reader.cancel_on(is_cancelled);
  engine_loader loader{into};
  replay reads{loader};
  const auto report = [&](std::uint64_t done, std::uint64_t all) {
    is_cancelled = disk.is_closing();
    on_progress(all + done - 1, all);
  };
  if (disk_problem problem = reader.read(reads, report)) return problem;
  auto data = reads.finish();
  if (!data) return describe(log_fault::missing, "in " + where);
  loader.finish(data->base);
  if (committed.seq > std::max(data->base.seq, data->committed.seq)) data->committed = committed;
  disk.found().data = *std::move(data);
  return {};
} catch (const std::system_error& error) {
  if (!net::is_disk_full(error.code())) throw;
  return {error.code(), "the storage engine has too little disk space for the keys of the log in " + where +
                            ". Until they are loaded, both need space. The log is unchanged: free space or enlarge "
                            "the disk, and start the node again"};
}

}  // namespace

disk_problem engine_writer::join(chain_disk& disk, const dry_store& of_log, const std::string& where,
                                 bool was_set_aside, const chain_disk::progress& on_progress) {
  const chain_disk::contents& found = disk.found();
  if (buffer_ == nullptr) {
    if (!found.data.in_engine) return {};
    return {errc::foreign_data, "the log in " + where + " belongs to a replica whose data is in a storage engine. " +
                                    "Start it with that engine"};
  }
  try {
    const version has = buffer_->behind().last_applied();
    // A process that ended right after it had set a damaged log aside has written no new one.
    const bool is_new = !found.was_used && !was_set_aside && !chain_disk::has_set_aside(where);
    // Otherwise, objects without a position are those of an interrupted checkpoint or load.
    const bool must_be_empty =
        is_new || (found.data.base.seq != 0 && !found.data.in_engine && !of_log.has_seen_first_object());
    if (must_be_empty && has.seq == 0 && !buffer_->behind().read_range({}, 1).empty()) {
      return {errc::foreign_data,
              "the storage engine has keys that do not belong to a log in " + where +
                  "; nothing was changed. Start with an empty engine, and write existing data through the chain"};
    }
    if (is_new && has.seq != 0) {
      return {errc::foreign_data, "the storage engine has the data of a chain, but there is no log in " + where +
                                      ". Start with the directory that was used with this engine, or with an empty " +
                                      "engine to get a copy from the chain"};
    }
    const std::uint64_t last = found.data.records.empty() ? found.data.base.seq : found.data.records.back().seq;
    const engine_fit fit = buffer_->resume(found.data);
    only_in_engine_ = fit == engine_fit::without_log ? has : version{};
    if (fit == engine_fit::foreign) {
      return {errc::foreign_data, "the storage engine has data of another history than the log in " + where +
                                      "; nothing was changed. Start with the directory that was used with this engine, "
                                      "or move the engine's files away: the log then fills an empty engine"};
    }
    if (fit == engine_fit::damaged) {
      const std::string cause = "the storage engine and the log in " + where +
                                " do not belong together: the engine ends with record " + std::to_string(has.seq) +
                                ", and the log begins after record " + std::to_string(found.data.base.seq) +
                                " and ends with " + std::to_string(last);
      return {errc::damaged_data,
              cause + ". Nothing was changed. Put back the engine's files that belong to this log, or restore a backup",
              cause};
    }
    if (!needs_load(fit, found.data)) return {};
    if (disk_problem problem = load_engine(buffer_->behind(), disk, where, on_progress)) return problem;
    static_cast<void>(buffer_->resume(found.data));
  } catch (...) {
    return {errc::store_failed, "the storage engine failed at the start: " + text_of(std::current_exception())};
  }
  return {};
}

disk_problem engine_writer::check_for_damage(const restored& found, bool may_replace,
                                             const std::function<void(const std::string&)>& report) try {
  const std::string damage = buffer_ == nullptr ? std::string{} : find_damage_at_start(buffer_->behind(), found);
  if (damage.empty()) return {};
  const std::string cause = "the storage engine is damaged: " + damage;
  if (!may_replace || !buffer_->behind().set_files_aside()) {
    return {errc::store_failed, cause +
                                    ". Nothing was changed. Move the engine's files away, and start again to get a "
                                    "copy from another replica. If there is none, restore a backup"};
  }
  report(cause +
         ". Its files were set aside, and this replica gets a new copy. Check the disk, and remove these files "
         "afterwards");
  return {};
} catch (...) {
  return {errc::store_failed, "the storage engine failed at the start: " + text_of(std::current_exception())};
}

void engine_writer::begin(std::function<void(const kept_item&)> to_disk, write_handler on_written) {
  on_written_ = std::move(on_written);
  queue_.emplace(*buffer_, std::move(to_disk));
}

void engine_writer::write(const version& newest, std::optional<std::uint64_t> may_have, time_point now) {
  const auto batch = queue_->end_step(newest, may_have, now);
  if (batch == nullptr) return;
  is_writing_ = true;
  worker_.run([this, batch] {
    std::exception_ptr failure;
    try {
      buffer_->write(*batch);
    } catch (...) {
      failure = std::current_exception();
    }
    on_written_(failure);
  });
}

engine_writer::write_outcome engine_writer::end_write(const std::exception_ptr& failure) {
  is_writing_ = false;
  space_valid_until_ = time_point::min();
  write_outcome result{failure && means_full_disk(failure), failure ? text_of(failure) : std::string{}};
  lack_of_space_ = result.is_full ? result.text : std::string{};
  if (result.is_full) queue_->disk_is_full(clock::now());
  if (!failure) queue_->written();
  return result;
}

void engine_writer::add_to(disk_usage& usage, const space_account& disk, time_point now) {
  if (!queue_) return;
  usage.is_blocked = usage.is_blocked || queue_->is_disk_full();
  if (now >= space_valid_until_) {  // the log is measured at each sync
    space_ = buffer_->behind().report_space();
    if (space_ && !disk.is_on(space_->device)) space_.reset();
    space_valid_until_ = now + std::chrono::milliseconds{20};
  }
  if (!space_) return;
  const std::uint64_t waiting = buffer_->bytes_waiting();
  usage.engine = {.objects = std::max<std::uint64_t>(space_->objects, 1),
                  .files = space_->files,
                  .unwritten = space_->unwritten + waiting,
                  .garbage = space_->garbage,
                  .copy = space_->compaction + waiting,
                  .copied = space_->compacted,
                  .is_compacting = space_->is_compacting};
}

}  // namespace artillery::replication
