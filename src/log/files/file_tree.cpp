#include "log/files/file_tree.hpp"

#include "log/snapshot/snapshot_file.hpp"

namespace artillery::replication::machines {

// NOLINTNEXTLINE(misc-no-recursion): the longest path limits the depth
void walk_tree(files& folder, const std::string& name, const tree_visitor& visit) {
  const file_facts facts = folder.examine(name);
  if (facts.what == file_facts::kind::folder) {
    const std::string prefix = name + '/';
    for (const std::string& each : folder.names_in(name)) walk_tree(folder, prefix + each, visit);
  }
  if (facts.what != file_facts::kind::missing) visit(name, facts);
}

void sync_files(files& folder, std::span<const std::string> names, const progress_hook& progress) {
  constexpr std::size_t single_syncs_max = 128;  // a shared flush also waits for the data of other programs
  if (names.size() > single_syncs_max && folder.try_sync_all(names)) return;
  for (const std::string& each : names) {
    progress();
    folder.sync(each);
  }
}

void remove_tree(files& folder, const std::string& name, const progress_hook& progress) {
  walk_tree(folder, name, [&](const std::string& each, const file_facts& /*facts*/) {
    if (progress) progress();
    folder.unlink(each);
  });
}

/// Evidence (durable): the snapshot's file is gone, or refers to another directory. While that file is damaged, all
/// directories stay until the snapshot is replaced or deleted.
std::string remove_obsolete(files& folder, std::span<const std::string> roots, const progress_hook& progress) {
  std::string problem;
  for (const std::string& each : roots) {
    try {
      remove_tree(folder, each, progress);
    } catch (const std::exception&) {
      problem = std::string{"an old snapshot stays on disk until the next start: "} + current_file_failure().what();
    }
  }
  return problem;
}

void remove_snapshot(files& folder, const std::string& name, const progress_hook& progress) {
  if (const auto found = find_snapshot(folder, name); found && found->info.has_files)
    remove_tree(folder, found->root, progress);
  folder.remove(name);
}

}  // namespace artillery::replication::machines
