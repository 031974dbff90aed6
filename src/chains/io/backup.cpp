#include "artillery/chains/backup.hpp"

#include <filesystem>
#include <fstream>

#include "chains/backup/restore_plan.hpp"
#include "chains/backup/share_filter.hpp"
#include "chains/io/chains_driver.hpp"
#include "chains/io/chains_folder.hpp"
#include "log/io/stored_files.hpp"
#include "node/io/chains_module.hpp"
#include "node/io/part_configs.hpp"
#include "node/io/restored_data.hpp"
#include "replication/storage/io/backup_reader.hpp"
#include "replication/storage/io/backup_restore.hpp"

namespace artillery::chains {

namespace {

using replication::backup_progress;
using replication::backup_reader;
using replication::disk_problem;

template <class Target>
void back_up_chain(const call_detail::chains_at& at, std::size_t chain, Target to, call_detail::backup_done done) {
  if (at == nullptr) return done(errc::invalid_configuration, {});
  const auto own = at->replica_of(chain);
  const replication::role role = own == nullptr ? replication::role::none : own->status().role;
  if (role == replication::role::none || role == replication::role::learner)
    return std::static_pointer_cast<chains_driver>(at)->fetch_backup(chain, std::move(to), std::move(done));
  detail::start_backup(detail::replica_access::of(*own), std::move(to), std::move(done));
}

/// Reads the beginning of each file.
disk_problem open_all(const std::vector<std::string>& paths, std::vector<backup_source>& into) {
  for (const std::string& each : paths) {
    std::error_code ignored;
    if (std::filesystem::is_other(each, ignored))
      return {errc::invalid_argument, each + " is no regular file, but it is read several times. Save it as a file"};
    backup_reader file{each, {}};
    if (disk_problem problem = file.open()) return problem;
    into.push_back({each, file.info(), file.mark()});
  }
  std::string problem = arrange(into);
  return problem.empty() ? disk_problem{} : disk_problem{errc::invalid_argument, std::move(problem)};
}

disk_problem reopen(backup_reader& file, const backup_source& source) {
  if (disk_problem problem = file.open()) return problem;
  if (file.mark() == source.mark) return {};
  return {errc::invalid_argument, source.path + " was replaced while it was read. Try again when the backup has ended"};
}

disk_problem read_whole(backup_source& source, share_filter* for_filter, const backup_progress& on_progress) {
  backup_reader file{source.path, on_progress};
  if (disk_problem problem = reopen(file, source)) return problem;
  replication::machines::backup_importer groups;
  disk_problem problem = file.read(
      [for_filter](const std::vector<replication::kept_item>& items) {
        for (const replication::kept_item& each : items) {
          if (for_filter != nullptr) for_filter->study(each);
        }
        return disk_problem{};
      },
      groups);
  source.info = file.info();
  return problem;
}

disk_problem restore_chain(std::vector<backup_source>& files, replication::chain_share share, const std::string& path,
                           const node_id& node, const backup_progress& on_progress) {
  backup_source& source = files[share.index * files.size() / share.count];
  share_filter filter{share};
  if (share.count != files.size()) {
    if (disk_problem problem = read_whole(source, &filter, on_progress)) return problem;
  }
  backup_reader file{source.path, on_progress};
  if (disk_problem problem = reopen(file, source)) return problem;
  replication::machines::backup_importer groups{path};
  disk_problem problem =
      replication::restore_log(file, path, {share.number(), node}, detail::draw_incarnation(), groups,
                               [&filter](replication::kept_item& each) { filter.narrow(each); });
  source.info = file.info();
  if (problem || source.info.log_index == 0) return problem;
  return {
      errc::invalid_argument,
      source.path +
          " has a replicated log, which needs one chain with its own voters. Restore it without a number of shards"};
}

backup_set set_of(disk_problem problem, const std::vector<backup_source>& files) {
  backup_set made{problem.code, std::move(problem.explanation)};
  for (const backup_source& each : files) made.files.push_back(each.info);
  return made;
}

}  // namespace

void call_detail::start_backup(const chains_at& at, std::size_t chain, replication::backup_sink to, backup_done done) {
  back_up_chain(at, chain, std::move(to), std::move(done));
}

void call_detail::start_backup_file(const chains_at& at, std::size_t chain, std::string path, backup_done done) {
  back_up_chain(at, chain, std::move(path), std::move(done));
}

stored_chains find_stored_chains(const std::string& directory) {
  stored_chains found;
  std::ifstream layout{directory + "/chains/layout"};
  std::string word;
  if (!(layout >> word >> word >> word >> found.count) || found.count > replication::chains_max) return {};
  const chains_folder folder{directory, found.count, true};
  for (std::size_t chain = 0; chain < found.count; ++chain) {
    std::error_code unknown;
    if (std::filesystem::exists(folder.path_of(chain), unknown) || unknown)
      found.folders[chain] = folder.path_of(chain);
  }
  return found;
}

backup_set check_backups(const std::vector<std::string>& files, const backup_progress& on_progress) {
  std::vector<backup_source> sources;
  disk_problem problem = open_all(files, sources);
  for (backup_source& each : sources) {
    if (!problem) problem = read_whole(each, nullptr, on_progress);
  }
  return set_of(std::move(problem), sources);
}

backup_set restore_backups(const std::vector<std::string>& files, const std::string& directory,
                           const restore_config& how, const backup_progress& on_progress) {
  std::vector<backup_source> sources;
  if (disk_problem problem = open_all(files, sources)) return set_of(std::move(problem), sources);
  const restore_config wanted{how.count == 0 ? sources.size() : how.count, how.part, how.parts};
  if (std::string problem = problem_of(wanted, sources.size()); !problem.empty())
    return set_of({errc::invalid_argument, std::move(problem)}, sources);
  const std::vector<std::size_t> chains = chains_of_part(wanted);
  const auto write = [&](const std::string& work, const node_id& node) {
    const chains_folder folder{work, wanted.count, true};
    if (const auto error = folder.store_backup(mark_of(sources)))
      return disk_problem{error, "the directory " + directory + " cannot be used: " + error.message()};
    for (const std::size_t each : chains) {
      disk_problem problem = restore_chain(sources, {each, wanted.count}, folder.path_of(each), node, on_progress);
      if (problem) return problem;
    }
    return disk_problem{};
  };
  disk_problem problem = detail::restore_folder(directory, "/chains", write);
  backup_set made = set_of(std::move(problem), sources);
  made.count = wanted.count;
  if (!made.error) made.restored = chains;
  return made;
}

}  // namespace artillery::chains
