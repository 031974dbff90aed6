#include "replication/storage/io/backup_restore.hpp"

#include <condition_variable>
#include <mutex>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "artillery/replication/memory_store.hpp"
#include "replication/model/reserved.hpp"
#include "replication/storage/io/backup_reader.hpp"
#include "replication/storage/io/record_spool.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

/// A log that is written faster than its disk: the writer waits.
class restored_log {
public:
  disk_problem open(const std::string& path, const chain_disk::meaning& meant) {
    memory_store nothing;
    if (disk_problem problem = disk_.open(path, meant, nothing)) return problem;
    if (!disk_.found().was_used) return {};
    return {errc::directory_in_use, "the directory " + path + " already holds a log; nothing was changed"};
  }
  void keep(const kept_item& what) {
    disk_.keep(what);
    ++kept_;
  }
  /// Waits until at most `bytes_max` are not on the disk yet.
  disk_problem flush(std::uint64_t bytes_max) {
    disk_.flush();
    std::unique_lock guard{mutex_};
    changed_.wait(
        guard, [&] { return problem_ || synced_ == kept_ || (bytes_max != 0 && disk_.bytes_waiting() <= bytes_max); });
    return problem_;
  }

private:
  void end(const disk_problem& why) {
    const std::lock_guard guard{mutex_};
    problem_ = why;
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  disk_problem problem_;
  std::uint64_t kept_ = 0;
  std::uint64_t synced_ = 0;
  // Last, since its destructor waits for the thread that calls these functions.
  chain_disk disk_{{.synced =
                        [this](std::uint64_t items) {
                          const std::lock_guard guard{mutex_};
                          synced_ = items;
                          changed_.notify_all();
                        },
                    .failed = [this](const disk_problem& why) { end(why); },
                    .full = [this](const disk_problem& why) { end(why); },
                    .free_again = {}}};
};

/// A restored chain has other nodes, so it starts without a stored size. Its record has no other effect.
void drop_chain_size(kept_item& from) {
  const auto is_size = [](const auto& each) { return each.key.text() == chain_size_key; };
  if (auto* const part = std::get_if<kept_part>(&from)) std::erase_if(part->objects, is_size);
  auto* const kept = std::get_if<kept_record>(&from);
  if (kept != nullptr && kept->record.effects.size() == 1 && is_size(kept->record.effects.front()))
    kept->record.effects.clear();
}

/// Writes all objects first, and then the records as committed ones. So a replay need not hold the records in memory.
disk_problem copy_backup(backup_reader& from, restored_log& log, const std::string& path, log_group_sink& groups,
                         const std::function<void(kept_item&)>& narrow) {
  constexpr std::uint64_t waiting_max = std::uint64_t{8} << 20U;
  record_spool records{path + "/records.part"};
  const auto keep = [&](std::vector<kept_item> items) {
    for (kept_item& each : items) {
      if (narrow) narrow(each);
      if (std::holds_alternative<kept_record>(each)) {
        if (disk_problem problem = records.add(std::move(each))) return problem;
      } else if (!std::holds_alternative<kept_epoch>(each)) {
        log.keep(each);
      }
    }
    return log.flush(waiting_max);
  };
  if (disk_problem problem = from.read(keep, groups)) return problem;
  return records.drain([&log](const std::vector<kept_item>& some) {
    for (const kept_item& each : some) log.keep(each);
    log.keep(kept_committed{std::get<kept_record>(some.back()).record.seq});
    return log.flush(waiting_max);
  });
}

}  // namespace

disk_problem restore_older_copy(backup_reader& from, const std::string& path, const chain_disk::meaning& meant,
                                std::uint64_t incarnation, log_group_sink& groups) {
  restored_log log;
  if (disk_problem problem = log.open(path, meant)) return problem;
  log.keep(kept_name{incarnation});
  if (disk_problem problem = copy_backup(from, log, path, groups, {})) return problem;
  // A backup has no branch points, so records of earlier epochs at other replicas may be of any branch.
  if (const std::uint64_t epoch = from.info().last.epoch; epoch != 0)
    log.keep(kept_branches{{{.epoch = epoch, .base = {}, .is_new_history = true}}});
  log.keep(kept_epoch{from.epoch()});
  return log.flush(0);
}

disk_problem restore_log(backup_reader& from, const std::string& path, const chain_disk::meaning& meant,
                         std::uint64_t incarnation, log_group_sink& groups,
                         const std::function<void(kept_item&)>& narrow) {
  restored_log log;
  if (disk_problem problem = log.open(path, meant)) return problem;
  log.keep(kept_name{incarnation});
  const auto filter = [&narrow](kept_item& each) {
    drop_chain_size(each);
    if (narrow) narrow(each);
  };
  if (disk_problem problem = copy_backup(from, log, path, groups, filter)) return problem;
  const std::uint64_t generation = generation_of(from.epoch()) + 1;
  if (generation > epoch_generation_max)
    return {errc::invalid_argument, "this chain was restored or forced too often: its versions are used up"};
  // The new chain takes its first epoch from the time in this incarnation.
  log.keep(kept_name{incarnation_of_restored(incarnation, from.epoch())});
  log.keep(kept_epoch{epoch_of_restored(generation)});
  return log.flush(0);
}

}  // namespace artillery::replication
