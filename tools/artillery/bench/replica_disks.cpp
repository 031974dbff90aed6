#include "bench/replica_disks.hpp"

#include <linux/magic.h>
#include <sys/statfs.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>

namespace tool::bench {

void replica_disks::add_survey(const nlohmann::json& status) {
  // With a table of chains, `figures` describes the root, which holds no objects.
  const bool has_table = status.contains("chains");
  const nlohmann::json nodes =
      has_table ? status.at("chains").at("nodes") : status.value("figures", nlohmann::json::array());
  for (const nlohmann::json& node : nodes) {
    if (node.contains("disk_bytes") && node.value("answered", true))
      has_log_[node.at("id").get<std::string>()] = node.at("disk_bytes").get<std::uint64_t>() != 0;
  }
}

std::string replica_disks::describe(std::span<const chain> chains, system_description& system) const {
  system.is_durable = false;
  system.synced_replicas.reset();
  if (!system.memory_file_system.empty())
    return ", but the agent's data is on a " + system.memory_file_system + ", where fsync does nothing";
  std::size_t fewest = system.replicas;
  bool has_unknown = false;
  bool has_memory = false;
  for (const chain& nodes : chains) {
    std::size_t synced = 0;
    for (const std::string& id : nodes) {
      const auto found = has_log_.find(id);
      if (found == has_log_.end())
        has_unknown = true;
      else if (found->second)
        ++synced;
      else
        has_memory = true;
    }
    fewest = std::min(fewest, synced);
  }
  if (!has_unknown) system.synced_replicas = fewest;
  system.is_durable = !has_unknown && !has_memory;
  if (system.is_durable) return " after fsync";
  const std::string count = (has_unknown || chains.size() > 1 ? "at least " : "") + std::to_string(fewest);
  if (!has_unknown) return ", after fsync by " + count + " of them and from memory by the rest";
  return fewest == 0 ? ", and it is unknown how many call fsync"
                     : ", after fsync by " + count + " of them; for the rest, that is unknown";
}

std::string memory_file_system_of(int pid) {
  namespace fs = std::filesystem;
  // The descriptors lead to the files even if the agent has a mount namespace of its own.
  std::error_code error;
  for (fs::directory_iterator each{"/proc/" + std::to_string(pid) + "/fd", error}; each != fs::directory_iterator{};
       each.increment(error)) {
    if (!fs::read_symlink(each->path(), error).filename().string().starts_with("log-")) continue;
    struct statfs about{};
    if (::statfs(each->path().c_str(), &about) != 0) continue;
    if (about.f_type == TMPFS_MAGIC) return "tmpfs";
    if (about.f_type == RAMFS_MAGIC) return "ramfs";
  }
  return {};
}

}  // namespace tool::bench
