#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "artillery/fail_point.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_file.hpp"
#include "net/file/locked_directory.hpp"

namespace artillery::net {
namespace {

constexpr mode_t directory_mode = 0700;  // the files contain the users' data
constexpr mode_t lock_mode = 0600;       // whoever can open the file can lock it

std::error_code lock_error() noexcept {
  const bool is_taken = errno == EWOULDBLOCK || errno == EACCES;
  return is_taken ? std::make_error_code(std::errc::device_or_resource_busy) : last_file_error();
}

/// Locks or unlocks a whole file for the open file description.
int set_lock(int file, short type) noexcept {
  struct flock whole{};
  whole.l_type = type;
  whole.l_whence = SEEK_SET;
  return ::fcntl(file, F_OFD_SETLK, &whole);
}

}  // namespace

locked_directory::~locked_directory() {
  // Closing would not release the locks while a child process has the descriptors, too. But if this is the child, the
  // parent still needs them.
  const bool is_owner = owner_ == ::getpid();
  if (lock_ >= 0) {
    if (is_owner) set_lock(lock_, F_UNLCK);
    ::close(lock_);
  }
  if (handle_ >= 0) {
    if (is_owner) ::flock(handle_, LOCK_UN);
    ::close(handle_);
  }
}

/// Takes two locks:
/// - An fcntl lock on a file. NFS passes it to the server, so it excludes other machines, and also processes on the
///   server itself, which flock would not. NFS requires a regular file that is open for writing. The lock belongs to
///   the open file description, so it excludes other objects in this process, and closing another descriptor of the
///   file does not release it.
/// - flock on the directory, since commit 27cdf93 takes only this lock.
std::error_code locked_directory::lock() {
  if (::flock(handle_, LOCK_EX | LOCK_NB) != 0) return lock_error();
  ARTILLERY_FAIL_POINT("directory.lock", return last_file_error());
  lock_ = ::openat(handle_, lock_name, O_RDWR | O_CREAT | O_CLOEXEC, lock_mode);
  if (lock_ < 0) return last_file_error();
  return set_lock(lock_, F_WRLCK) == 0 ? std::error_code{} : lock_error();
}

std::error_code locked_directory::open(const std::string& path) {
  ARTILLERY_FAIL_POINT("directory.open", return last_file_error());
  if (::mkdir(path.c_str(), directory_mode) != 0 && errno != EEXIST) return last_file_error();
  locked_directory opened;
  opened.handle_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (opened.handle_ < 0) return last_file_error();
  opened.owner_ = ::getpid();
  if (const auto error = opened.lock()) return error;
  // If the directory's own entry were lost, its files would be lost, too.
  if (const auto error = sync_file(path)) return error;
  opened.path_ = path;
  *this = std::move(opened);
  return {};
}

std::error_code locked_directory::open_to_read(const std::string& path) {
  locked_directory opened;
  opened.handle_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (opened.handle_ < 0) return last_file_error();
  opened.owner_ = ::getpid();
  // A copy may lack the locked file, or be on a file system without locks. No process writes to such a directory.
  if (::flock(opened.handle_, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) return lock_error();
  opened.lock_ = ::openat(opened.handle_, lock_name, O_RDONLY | O_CLOEXEC);
  if (opened.lock_ >= 0 && set_lock(opened.lock_, F_RDLCK) != 0 && lock_error() == std::errc::device_or_resource_busy)
    return lock_error();
  opened.path_ = path;
  *this = std::move(opened);
  return {};
}

std::error_code locked_directory::open_unlocked(const std::string& path) {
  locked_directory opened;
  opened.handle_ = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (opened.handle_ < 0) return last_file_error();
  opened.path_ = path;
  *this = std::move(opened);
  return {};
}

std::error_code locked_directory::read(const std::string& name, std::size_t size_max,
                                       std::vector<std::byte>& into) const {
  return read_file(handle_, name, size_max, into);
}

std::error_code locked_directory::replace(const std::string& name, std::span<const bytes> slices) const {
  return replace_file(handle_, name, slices);
}

}  // namespace artillery::net
