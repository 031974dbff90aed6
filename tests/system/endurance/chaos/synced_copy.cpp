#include "synced_copy.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace chaos {
namespace {

/// A copy that is wrong would make a correct process look guilty.
[[noreturn]] void give_up(const char* what) {
  std::perror(what);
  std::abort();
}

std::string path_of(const std::string& copies, const char* kind, ino_t inode) {
  return copies + '/' + kind + '-' + std::to_string(inode);
}

}  // namespace

off_t copy_file(int file, off_t offset, const std::string& copies) {
  struct stat about{};
  ::fstat(file, &about);
  const std::string open_file = "/proc/self/fd/" + std::to_string(file);
  // While there is another link to the file, the file system gives its inode to no other one. A file system in memory,
  // which is another device, never does.
  const int linked =
      ::linkat(AT_FDCWD, open_file.c_str(), AT_FDCWD, path_of(copies, "link", about.st_ino).c_str(), AT_SYMLINK_FOLLOW);
  if (linked != 0 && errno != EEXIST && errno != EXDEV && errno != ENOENT) give_up("link to a synced file");
  // The process may have opened the file for writing only.
  const int from = ::open(open_file.c_str(), O_RDONLY | O_CLOEXEC);
  const int to = ::open(path_of(copies, "file", about.st_ino).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (from < 0 || to < 0) give_up("copy of a synced file");
  std::array<char, std::size_t{64} << 10U> piece;
  ssize_t size = 0;
  for (; (size = ::pread(from, piece.data(), piece.size(), offset)) > 0; offset += size) {
    if (::pwrite(to, piece.data(), static_cast<std::size_t>(size), offset) != size) give_up("copy of a synced file");
  }
  if (size < 0 || ::ftruncate(to, offset) != 0) give_up("copy of a synced file");
  ::close(from);
  ::close(to);
  return offset;
}

void copy_folder(int folder, const std::string& copies) {
  struct stat about{};
  ::fstat(folder, &about);
  const std::string path = path_of(copies, "folder", about.st_ino);
  std::ofstream list{path + ".new"};
  DIR* const entries = ::fdopendir(::openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (entries == nullptr) give_up("copy of a synced folder");
  while (const dirent* const entry = ::readdir(entries)) {
    const std::string name = entry->d_name;
    if (name == "." || name == ".." || (entry->d_type != DT_REG && entry->d_type != DT_DIR)) continue;
    list << entry->d_ino << (entry->d_type == DT_DIR ? " folder " : " file ") << name << '\n';
  }
  ::closedir(entries);
  list.close();
  if (!list || std::rename((path + ".new").c_str(), path.c_str()) != 0) give_up("copy of a synced folder");
}

}  // namespace chaos
