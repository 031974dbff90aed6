#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <utility>

#include "artillery/fail_point.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_file.hpp"
#include "net/file/locked_directory.hpp"
#include "net/host/forks.hpp"

namespace artillery::net {
namespace {

constexpr mode_t directory_mode = 0700;  // the files contain the users' data

}  // namespace

struct locked_directory::locks {
  /// flock on the directory, since commit 27cdf93 takes only this lock.
  process_lock directory;
  /// An fcntl lock on a file. NFS passes it to the server, so it excludes other machines, and also processes on the
  /// server itself, which flock would not. NFS requires a regular file that is open for writing. The lock belongs to
  /// the open file description, so it excludes other objects in this process, and closing another descriptor of the
  /// file does not release it.
  process_lock file;
};

locked_directory::locked_directory() noexcept = default;
locked_directory::locked_directory(locked_directory&& other) noexcept = default;
locked_directory& locked_directory::operator=(locked_directory&& other) noexcept = default;
locked_directory::~locked_directory() = default;

int locked_directory::handle() const noexcept {
  return is_open() ? locks_->directory.number() : -1;
}

std::error_code locked_directory::open(const std::string& path) {
  ARTILLERY_FAIL_POINT("directory.open", return last_file_error());
  if (::mkdir(path.c_str(), directory_mode) != 0 && errno != EEXIST) return last_file_error();
  locked_directory opened;
  if (const auto error = opened.open_unlocked(path)) return error;
  auto& [directory, file] = *opened.locks_;
  if (const auto error = directory.try_lock(process_lock::kind::exclusive)) return error;
  ARTILLERY_FAIL_POINT("directory.lock", return last_file_error());
  if (const auto error = file.open(directory.number(), lock_name, O_RDWR | O_CREAT)) return error;
  if (const auto error = file.try_lock(process_lock::kind::write)) return error;
  // If the directory's own entry were lost, its files would be lost, too.
  if (const auto error = sync_file(path)) return error;
  *this = std::move(opened);
  return {};
}

std::error_code locked_directory::open_to_read(const std::string& path) {
  locked_directory opened;
  if (const auto error = opened.open_unlocked(path)) return error;
  auto& [directory, file] = *opened.locks_;
  // A copy may lack the locked file, or be on a file system without locks. No process writes to such a directory.
  const std::error_code busy = std::make_error_code(std::errc::device_or_resource_busy);
  if (directory.try_lock(process_lock::kind::shared) == busy) return busy;
  if (!file.open(directory.number(), lock_name, O_RDONLY) && file.try_lock(process_lock::kind::read) == busy)
    return busy;
  *this = std::move(opened);
  return {};
}

std::error_code locked_directory::open_unlocked(const std::string& path) {
  auto opened = std::make_unique<locks>();
  if (const auto error = opened->directory.open(AT_FDCWD, path, O_RDONLY | O_DIRECTORY)) return error;
  path_ = path;
  locks_ = std::move(opened);
  return {};
}

std::error_code locked_directory::read(const std::string& name, std::size_t size_max,
                                       std::vector<std::byte>& into) const {
  return read_file(handle(), name, size_max, into);
}

std::error_code locked_directory::replace(const std::string& name, std::span<const bytes> slices) const {
  return replace_file(handle(), name, slices);
}

}  // namespace artillery::net
