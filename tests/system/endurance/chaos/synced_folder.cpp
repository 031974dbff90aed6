#include "synced_folder.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <system_error>
#include <utility>

#include "support/file_descriptor.hpp"
#include "synced_copy.hpp"
#include "system_failure.hpp"

namespace chaos {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t sector = 512;

/// Returns nothing if there is no such file.
std::string contents_of(const std::string& path) {
  std::error_code none;
  const std::uintmax_t size = fs::file_size(path, none);
  if (none) return {};
  std::string contents(static_cast<std::size_t>(size), '\0');
  std::ifstream in{path, std::ios::binary};
  in.read(contents.data(), static_cast<std::streamsize>(contents.size()));
  return contents;
}

ino_t inode_of(const std::string& path) {
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0) demo::throw_system_error("cannot read " + path);
  return about.st_ino;
}

support::file_descriptor opened(const std::string& path) {
  support::file_descriptor file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file) demo::throw_system_error("cannot open " + path);
  return file;
}

void copy_folders(const std::string& folder, const std::string& copies) {
  copy_folder(opened(folder).number(), copies);
  for (const auto& entry : fs::directory_iterator{folder}) {
    if (entry.is_directory()) copy_folders(entry.path(), copies);
  }
}

/// The paths of all files by inode.
std::map<ino_t, std::string> files_in(const std::string& folder) {
  std::map<ino_t, std::string> paths;
  for (const auto& entry : fs::recursive_directory_iterator{folder}) {
    if (entry.is_regular_file()) paths.emplace(inode_of(entry.path()), entry.path());
  }
  return paths;
}

/// What is on a disk after a power cut.
struct remains {
  std::vector<std::string> folders;  ///< parents first
  std::map<std::string, std::string> files;
};

/// Adds what is left of a folder. `written`: the paths of the files before the power cut.
void collect(ino_t folder, const std::string& name, const std::string& copies,
             const std::map<ino_t, std::string>& written, artillery::detail::random& random, remains& into) {
  std::ifstream list{copies + "/folder-" + std::to_string(folder)};
  ino_t inode = 0;
  std::string kind;
  std::string entry;
  while (list >> inode >> kind && std::getline(list.ignore(), entry)) {
    const std::string path = name + '/' + entry;
    if (kind == "folder") {
      into.folders.push_back(path);
      collect(inode, path, copies, written, random, into);
    } else if (entry != synced_folder::filler) {
      const std::string number = std::to_string(inode);
      const std::string synced = contents_of(copies + "/file-" + number);
      // A file that was replaced or removed is still linked, if that is possible.
      const auto current = written.find(inode);
      const std::string place = current == written.end() ? copies + "/link-" + number : current->second;
      into.files[path] = after_power_cut(synced, fs::exists(place) ? contents_of(place) : synced, random);
    }
  }
}

}  // namespace

std::string after_power_cut(const std::string& synced, const std::string& written, artillery::detail::random& random) {
  const std::uint64_t draw = random.below(3);
  if (draw == 0) return synced;
  if (draw == 1) return written;
  const auto [least, most] = std::minmax({synced.size(), written.size()});
  std::string left(random.between(least, most), '\0');  // a sector that neither has stays zero
  for (std::size_t at = 0; at < left.size(); at += sector) {
    const std::string& from = random.chance(1, 2) ? synced : written;
    if (at < from.size()) from.copy(left.data() + at, std::min(sector, left.size() - at), at);
  }
  return left;
}

synced_folder::synced_folder(std::string folder, std::string copies)
    : folder_{std::move(folder)}, copies_{std::move(copies)} {
  fs::create_directories(folder_);
  fs::create_directories(copies_);
  copy_all();
}

std::vector<std::string> synced_folder::environment() const {
  return {"LD_PRELOAD=" PRELOADED_DISK, "DISK_FOLDER=" + folder_, "DISK_COPIES=" + copies_};
}

void synced_folder::lose_unsynced(artillery::detail::random& random) const {
  // A file system stores changes of folders now and then, all of them at once.
  if (random.chance(1, 2)) copy_folders(folder_, copies_);
  remains left;
  collect(inode_of(folder_), "", copies_, files_in(folder_), random, left);
  for (const auto& entry : fs::directory_iterator{folder_}) fs::remove_all(entry);
  for (const std::string& path : left.folders) fs::create_directory(folder_ + path);
  for (const auto& [path, contents] : left.files) std::ofstream{folder_ + path, std::ios::binary} << contents;
  copy_all();
}

void synced_folder::remove(const std::string& path) const {
  fs::remove_all(path);
  copy_folder(opened(fs::path{path}.parent_path()).number(), copies_);
}

void synced_folder::copy_all() const {
  for (const auto& entry : fs::directory_iterator{copies_}) fs::remove(entry);
  copy_folders(folder_, copies_);
  for (const auto& file : files_in(folder_)) copy_file(opened(file.second).number(), 0, copies_);
}

}  // namespace chaos
