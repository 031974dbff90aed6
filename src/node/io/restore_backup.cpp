// Restores a backup into the directory of a node that does not run.
#include <string>
#include <utility>

#include "artillery/node/backup.hpp"
#include "artillery/replication/slots.hpp"
#include "node/io/part_configs.hpp"
#include "node/io/restored_data.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/io/backups.hpp"

namespace artillery {
namespace {

replication::disk_problem refusal_of_part(std::uint64_t chain, const std::string& path) {
  const std::size_t count = replication::chain_share::of_number(chain).value_or(replication::chain_share{}).count;
  if (count == 1 && chain != replication::root_chain) return {};
  return {
      errc::invalid_argument,
      path + " is the backup of one shard; nothing was changed. Restore the directory with the files of all shards"};
}

}  // namespace

replication::backup_result restore_backup(const std::string& path, const std::string& directory,
                                          const replication::backup_progress& on_progress) {
  replication::backup_restorer backup{path, on_progress};
  const auto result = [&backup](replication::disk_problem problem) {
    return replication::backup_result{problem.code, std::move(problem.explanation), backup.info()};
  };
  if (replication::disk_problem problem = detail::refusal_to_restore(directory)) return result(std::move(problem));
  if (replication::disk_problem problem = backup.open()) return result(std::move(problem));
  if (replication::disk_problem problem = refusal_of_part(backup.info().chain, path)) return result(std::move(problem));
  return result(
      detail::restore_folder(directory, detail::restored_name, [&](const std::string& work, const node_id& node) {
        return backup.restore(work + detail::restored_name, detail::chain_of_nodes, {node, detail::draw_incarnation()});
      }));
}

}  // namespace artillery
