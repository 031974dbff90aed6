#include "chains/backup/restore_plan.hpp"

#include <algorithm>
#include <tuple>

#include "artillery/replication/slots.hpp"
#include "base/state_hash.hpp"

namespace artillery::chains {

namespace {

using replication::chain_share;

/// A replica without a node may give its only chain any number.
chain_share share_of(const backup_source& file) noexcept {
  return chain_share::of_number(file.info.chain).value_or(chain_share{});
}

std::string explain_missing(const std::vector<backup_source>& files, std::size_t count) {
  constexpr std::size_t named_max = 20;
  std::string names;
  std::size_t missing = 0;
  for (std::size_t chain = 0; chain < count; ++chain) {
    const bool has_file =
        std::ranges::any_of(files, [chain](const auto& each) { return share_of(each).index == chain; });
    if (!has_file && ++missing <= named_max) names += (missing == 1 ? "" : ", ") + std::to_string(chain);
  }
  if (missing > named_max) names += " and " + std::to_string(missing - named_max) + " more";
  return "the backup is of " + std::to_string(count) + " shards, but lacks the " +
         (missing == 1 ? "file of shard " : "files of the shards ") + names +
         ". Collect all files in one directory, or take a new backup with `artillery backup DIR`";
}

}  // namespace

std::string arrange(std::vector<backup_source>& files) {
  if (files.empty()) return "there is no backup file. `artillery backup DIR` writes one for each shard";
  std::ranges::sort(files, {}, [](const backup_source& each) { return std::tie(each.info.chain, each.path); });
  const backup_source* named = &files.front();  // the backup of a directory names no cluster
  const backup_source* before = nullptr;
  for (const backup_source& each : files) {
    if (each.info.chain == replication::root_chain)
      return each.path + " is a backup of a root, which must never be restored. Use only the files of the shards";
    if (named->info.cluster.empty()) named = &each;
    const bool is_foreign = !each.info.cluster.empty() && each.info.cluster != named->info.cluster;
    if (is_foreign || share_of(each).count != share_of(files.front()).count) {
      return (is_foreign ? named->path : files.front().path) + " and " + each.path +
             " are backups of different clusters. Keep each backup in a directory of its own";
    }
    if (before != nullptr && share_of(*before) == share_of(each))
      return before->path + " and " + each.path + " are backups of the same shard. Remove the older one";
    before = &each;
  }
  const std::size_t count = share_of(files.front()).count;
  return files.size() == count ? "" : explain_missing(files, count);
}

std::string problem_of(const restore_config& how, std::size_t before) {
  if (how.count % before != 0 || how.count > replication::chains_max) {
    return "the backup is of " + std::to_string(before) + (before == 1 ? " shard" : " shards") +
           ", so the new number must be a multiple of that, and at most 1024; " + std::to_string(how.count) + " is not";
  }
  const std::size_t parts_min = (how.count + replicas_per_node_max - 1) / replicas_per_node_max;
  if (how.parts < parts_min || how.parts > how.count) {
    return "a node bootstraps 1 to 16 shards, so " + std::to_string(how.count) + " shards need " +
           std::to_string(parts_min) + " to " + std::to_string(how.count) +
           " parts. Restore each part at another node (artillery restore --part 1/" + std::to_string(parts_min) + ')';
  }
  if (how.part == 0 || how.part > how.parts) return "the part must be from 1 to " + std::to_string(how.parts);
  return {};
}

std::vector<std::size_t> chains_of_part(const restore_config& how) {
  std::vector<std::size_t> chains;
  for (std::size_t each = 0; each < how.count; ++each) {
    if (each * how.parts / how.count + 1 == how.part) chains.push_back(each);
  }
  return chains;
}

std::uint64_t mark_of(const std::vector<backup_source>& arranged) noexcept {
  detail::state_hash all;
  for (const backup_source& each : arranged) all.add(each.mark);
  return all.value() | 1U;
}

}  // namespace artillery::chains
