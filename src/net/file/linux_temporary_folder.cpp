#include "net/file/temporary_folder.hpp"

#include <sys/stat.h>
#include <cstdlib>
#include <filesystem>

#include "net/file/linux_file.hpp"

namespace artillery::net {

namespace {

constexpr const char* temporary_prefix = "artillery-snapshots-";
constexpr const char* temporary_content = "/temporary";

/// The content is created under the lock. So content without a lock shows that its process has exited.
void remove_abandoned_folders(const std::string& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator each{parent, error}, end; !error && each != end; each.increment(error)) {
    if (!each->path().filename().string().starts_with(temporary_prefix)) continue;
    const std::string path = each->path().string();
    struct stat about{};
    if (::lstat(path.c_str(), &about) != 0 || !S_ISDIR(about.st_mode) || about.st_uid != ::geteuid()) continue;
    std::error_code ignored;
    if (locked_directory lock; std::filesystem::exists(path + temporary_content, ignored) && !lock.open(path))
      std::filesystem::remove_all(path, ignored);
  }
}

}  // namespace

temporary_folder::~temporary_folder() {
  std::error_code ignored;
  if (lock_.is_open()) std::filesystem::remove_all(lock_.path(), ignored);
}

std::error_code temporary_folder::create(const std::string& parent) {
  remove_abandoned_folders(parent);
  std::string pattern = parent + '/' + temporary_prefix + "XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) return last_file_error();
  const std::error_code error = lock_.open(pattern);
  if (std::error_code ignored; error) std::filesystem::remove_all(pattern, ignored);
  return error;
}

std::string temporary_folder::path() const {
  return lock_.path() + temporary_content;
}

}  // namespace artillery::net
