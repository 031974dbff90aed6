#include "system/process_memory.hpp"

#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>

namespace tool {

namespace {

/// A mounted hierarchy of cgroups that may limit memory.
struct cgroup_mount {
  std::string group;  // that appears at `path`; empty for the top one
  std::string path;
  bool is_v2 = false;
};

bool lists_memory(const std::string& controllers) {
  return (',' + controllers + ',').find(",memory,") != std::string::npos;
}

/// mountinfo writes spaces and backslashes as octal numbers.
std::string mount_path(std::string text) {
  for (std::size_t at = text.find('\\'); at < text.size() && text.size() - at >= 4; at = text.find('\\', at + 1)) {
    unsigned code = 0;
    std::from_chars(text.data() + at + 1, text.data() + at + 4, code, 8);
    text.replace(at, 4, 1, static_cast<char>(code));
  }
  return text == "/" ? std::string{} : text;
}

std::vector<cgroup_mount> cgroup_mounts(const std::string& root) {
  std::vector<cgroup_mount> found;
  std::ifstream file{root + "/proc/self/mountinfo"};
  for (std::string line; std::getline(file, line);) {
    std::istringstream text{line};
    const std::vector<std::string> words{std::istream_iterator<std::string>{text},
                                         std::istream_iterator<std::string>{}};
    if (words.size() < 10) continue;
    const std::string& type = words[words.size() - 3];
    if (type == "cgroup2" || (type == "cgroup" && lists_memory(words.back())))
      found.push_back({mount_path(words[3]), mount_path(words[4]), type == "cgroup2"});
  }
  return found;
}

/// Returns this process's group, relative to the mount. Nothing if the mount does not show it.
std::optional<std::string> own_cgroup(const cgroup_mount& in, const std::string& root) {
  std::ifstream file{root + "/proc/self/cgroup"};
  std::string number;
  std::string controllers;
  std::string group;
  while (std::getline(file, number, ':') && std::getline(file, controllers, ':') && std::getline(file, group)) {
    if (in.is_v2 ? !controllers.empty() : !lists_memory(controllers)) continue;
    if (group == "/") group.clear();
    if ((group + '/').starts_with(in.group + '/') && !group.starts_with("/..")) return group.substr(in.group.size());
  }
  return std::nullopt;
}

void lower_limit(memory_limit& limit, std::uint64_t bytes, const std::string& source) {
  constexpr std::uint64_t unlimited = std::uint64_t{1} << 62U;
  if (bytes != 0 && bytes < std::min(limit.bytes, unlimited)) limit = {bytes, source};
}

/// Reads the first word of the file, or the one after `label`.
void lower_by_file(memory_limit& limit, const std::string& path, const std::string& label = {}) {
  std::ifstream file{path};
  std::string word;
  while (word != label && file >> word) continue;
  if (!(file >> word)) return;
  std::uint64_t bytes = 0;
  if (std::from_chars(word.data(), word.data() + word.size(), bytes).ptr == word.data() + word.size())
    lower_limit(limit, bytes, "the cgroup's " + path);
}

memory_limit memory_rlimit() {
  constexpr std::uint64_t code_bytes = std::uint64_t{96} << 20U;
  memory_limit lowest;
  rlimit set{};
  if (::getrlimit(RLIMIT_DATA, &set) == 0) lower_limit(lowest, set.rlim_cur, "ulimit -d");
  if (::getrlimit(RLIMIT_AS, &set) == 0 && set.rlim_cur != RLIM_INFINITY)
    lower_limit(lowest, set.rlim_cur - std::min<std::uint64_t>(code_bytes, set.rlim_cur / 2),
                "ulimit -v, less the code");
  return lowest;
}

}  // namespace

std::optional<memory_limit> cgroup_memory_limit(const std::string& root) {
  memory_limit lowest;
  for (const cgroup_mount& mount : cgroup_mounts(root)) {
    for (std::optional<std::string> group = own_cgroup(mount, root); group; group->resize(group->rfind('/'))) {
      const std::string folder = root + mount.path + *group;
      if (mount.is_v2) {
        lower_by_file(lowest, folder + "/memory.max");
        lower_by_file(lowest, folder + "/memory.high");  // above it, the kernel stalls the process
      } else {
        lower_by_file(lowest, folder + "/memory.limit_in_bytes");
      }
      if (!group->empty()) continue;
      // Version 1 also shows the limit of the ancestors outside a container.
      if (!mount.is_v2) lower_by_file(lowest, folder + "/memory.stat", "hierarchical_memory_limit");
      break;
    }
  }
  return lowest.source.empty() ? std::nullopt : std::optional{lowest};
}

memory_limit process_memory_limit() {
  memory_limit lowest = memory_rlimit();
  if (const auto of_group = cgroup_memory_limit()) lower_limit(lowest, of_group->bytes, of_group->source);
  if (const long pages = ::sysconf(_SC_PHYS_PAGES); pages > 0)
    lower_limit(lowest, static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)),
                "the host's RAM");
  return lowest;
}

void reserve_little_under_rlimit() {
#if defined(__GLIBC__)
  if (memory_rlimit().source.empty()) return;
  constexpr std::size_t stack_bytes = std::size_t{512} << 10U;
  ::mallopt(M_ARENA_MAX, 1);  // NOLINT(concurrency-mt-unsafe): there is only one thread yet
  pthread_attr_t small{};
  if (::pthread_attr_init(&small) != 0) return;
  if (::pthread_attr_setstacksize(&small, stack_bytes) == 0) ::pthread_setattr_default_np(&small);
  ::pthread_attr_destroy(&small);
#endif
}

}  // namespace tool
