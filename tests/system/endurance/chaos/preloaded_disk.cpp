// Preloaded into a process, so that a test can cut its power: copies what the process syncs in a folder
// (synced_copy.hpp).
//   LD_PRELOAD=…/libpreloaded_disk.so DISK_FOLDER=<absolute path> DISK_COPIES=<folder elsewhere for the copies>
// If DISK_DELAY_FILE is set, each sync takes two milliseconds, as on a disk, plus the milliseconds in that file.
// Without DISK_COPIES, the disk only delays.
#include <dlfcn.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <cstdlib>
#include <fstream>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "synced_copy.hpp"

namespace {

constexpr std::chrono::milliseconds sync_time{2};

struct disk {
  std::string folder;  ///< with a slash at its end; empty: none
  std::string copies;
  std::string delay_file;  ///< empty: syncs take no time
  std::mutex mutex;
  std::map<ino_t, off_t> copied;  ///< up to which offset the copy of a file is current
};

/// Never destroyed: threads may write until the process has ended.
disk& the_disk() {
  static disk* const made = [] {
    auto* const one = new disk;
    const char* const folder = std::getenv("DISK_FOLDER");
    const char* const copies = std::getenv("DISK_COPIES");
    if (folder != nullptr) {
      one->folder = std::string{folder} + '/';
      if (copies != nullptr) one->copies = copies;
      if (const char* const file = std::getenv("DISK_DELAY_FILE")) one->delay_file = file;
    }
    return one;
  }();
  return *made;
}

bool is_on_disk(int file, struct stat& about) {
  if (::fstat(file, &about) != 0 || !(S_ISREG(about.st_mode) || S_ISDIR(about.st_mode))) return false;
  std::array<char, PATH_MAX> target{};
  const ssize_t size = ::readlink(("/proc/self/fd/" + std::to_string(file)).c_str(), target.data(), target.size() - 1);
  const std::string& folder = the_disk().folder;
  const std::string path = std::string{target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))} + '/';
  return !folder.empty() && path.starts_with(folder);
}

void changed(int file, off_t offset) {
  struct stat about{};
  if (!is_on_disk(file, about)) return;
  const std::lock_guard lock{the_disk().mutex};
  off_t& copied = the_disk().copied[about.st_ino];
  copied = std::min(copied, offset);
}

/// Reads the file repeatedly, so that a disk that hangs can recover.
void take_time(const std::string& delay_file) {
  std::this_thread::sleep_for(sync_time);
  const auto began = std::chrono::steady_clock::now();
  while (true) {
    std::chrono::milliseconds::rep delay = 0;
    std::ifstream{delay_file} >> delay;
    if (std::chrono::steady_clock::now() - began >= std::chrono::milliseconds{delay}) return;
    std::this_thread::sleep_for(sync_time);
  }
}

/// `really`: the system's call. In the folder it is left out, since the copy is what counts.
int synced(int file, int (*really)(int)) {
  struct stat about{};
  if (!is_on_disk(file, about)) return really(file);
  disk& on = the_disk();
  if (!on.delay_file.empty()) take_time(on.delay_file);
  if (on.copies.empty()) return really(file);
  const std::lock_guard lock{on.mutex};
  if (S_ISDIR(about.st_mode)) {
    chaos::copy_folder(file, on.copies);
  } else {
    off_t& copied = on.copied[about.st_ino];
    copied = chaos::copy_file(file, copied, on.copies);
  }
  return 0;
}

template <class Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

/// After a write at the position of the descriptor.
ssize_t wrote(int file, ssize_t size) {
  if (size > 0) changed(file, ::lseek(file, 0, SEEK_CUR) - size);
  return size;
}

}  // namespace

extern "C" {

int fsync(int file) {
  static auto* const real = next<int(int)>("fsync");
  return synced(file, real);
}
int fdatasync(int file) {
  static auto* const real = next<int(int)>("fdatasync");
  return synced(file, real);
}
ssize_t write(int file, const void* data, size_t size) {
  static auto* const real = next<ssize_t(int, const void*, size_t)>("write");
  return wrote(file, real(file, data, size));
}
ssize_t writev(int file, const iovec* pieces, int count) {
  static auto* const real = next<ssize_t(int, const iovec*, int)>("writev");
  return wrote(file, real(file, pieces, count));
}
ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, const void*, size_t, off_t)>("pwrite");
  const ssize_t written = real(file, data, size, offset);
  changed(file, offset);
  return written;
}
ssize_t pwritev(int file, const iovec* pieces, int count, off_t offset) {
  static auto* const real = next<ssize_t(int, const iovec*, int, off_t)>("pwritev");
  const ssize_t written = real(file, pieces, count, offset);
  changed(file, offset);
  return written;
}
int ftruncate(int file, off_t size) noexcept {
  static auto* const real = next<int(int, off_t)>("ftruncate");
  const int result = real(file, size);
  changed(file, size);
  return result;
}
}
