#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/replication/backup.hpp"
#include "net/file/atomic_file.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication {

namespace {

bool is_same_file(int file, const std::string& path) {
  struct stat opened{};
  struct stat named{};
  return ::fstat(file, &opened) == 0 && ::lstat(path.c_str(), &named) == 0 && opened.st_dev == named.st_dev &&
         opened.st_ino == named.st_ino;
}

/// Some file systems have no locks. A file there counts as free.
bool is_locked_by_another(int file) noexcept {
  return ::flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/// Removes what a killed backup, or anybody else, has left under the name of the incomplete file. Reusing it would keep
/// its owner, its mode and its other links.
std::error_code remove_leftover(const std::string& part) {
  const auto unless_gone = [] { return errno == ENOENT ? std::error_code{} : net::last_file_error(); };
  const auto remove = [&] { return ::unlink(part.c_str()) == 0 ? std::error_code{} : unless_gone(); };
  struct stat about{};
  if (::lstat(part.c_str(), &about) != 0) return unless_gone();
  if (!S_ISREG(about.st_mode)) return remove();
  const net::open_file file{::open(part.c_str(), O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  if (file.handle() < 0) return unless_gone();
  if (is_locked_by_another(file.handle())) return errc::already_running;
  return is_same_file(file.handle(), part) ? remove() : std::error_code{};
}

}  // namespace

backup_file::backup_file(std::string path) : path_{std::move(path)} {}

backup_file::~backup_file() {
  give_up();
}

/// Removes the incomplete file. Its name goes before its lock.
void backup_file::give_up() noexcept {
  is_over_ = true;
  if (file_ < 0) return;
  ::unlink(part_.c_str());
  ::close(file_);
  file_ = -1;
}

/// Creates the incomplete file, and locks it against other backups to the same path.
std::error_code backup_file::open() {
  // Unlike `canonical`, `stat` fails at a link that the system protects users from, such as another user's in /tmp.
  struct stat old{};
  if (::stat(path_.c_str(), &old) == 0) {
    if (!S_ISREG(old.st_mode))
      return std::make_error_code(S_ISDIR(old.st_mode) ? std::errc::is_a_directory
                                                       : std::errc::operation_not_supported);
    std::error_code is_gone;
    if (const auto target = std::filesystem::canonical(path_, is_gone); !is_gone) path_ = target;
  }
  part_ = path_ + ".part";
  constexpr int attempts_max = 8;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    if (const auto error = remove_leftover(part_)) return error;
    const int file = ::open(part_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0 && errno == EEXIST) continue;
    if (file < 0) return net::last_file_error();
    if (!is_locked_by_another(file) && is_same_file(file, part_)) {
      file_ = file;
      return {};
    }
    ::close(file);  // another backup has taken it for a leftover
  }
  return errc::already_running;
}

std::error_code backup_file::append(bytes_view piece) {
  if (file_ < 0) {
    if (const auto error = open()) return error;
  }
  return net::write_all(file_, piece);
}

std::error_code backup_file::write(bytes_view piece) {
  if (is_over_) return std::make_error_code(std::errc::bad_file_descriptor);
  const std::error_code error = append(piece);
  if (error) give_up();
  return error;
}

/// After an error, another sync of the file could succeed although the data is not on the disk.
std::error_code backup_file::finish() {
  if (file_ < 0) return std::make_error_code(std::errc::bad_file_descriptor);
  is_over_ = true;
  return net::atomic_file{path_, part_, net::file_descriptor{std::exchange(file_, -1)}}.commit();
}

}  // namespace artillery::replication
