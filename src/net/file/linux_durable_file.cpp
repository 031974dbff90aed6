#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <vector>

#include "artillery/fail_point.hpp"
#include "net/file/atomic_file.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::net {
namespace {

constexpr mode_t file_mode = 0600;
constexpr mode_t own_directory_mode = 0700;

/// What a new file takes over from the one that it replaces.
enum class inherits : bool { owner, owner_and_mode };

/// Some file systems, such as those shared with a virtual machine's host, cannot sync a directory. That is no error.
std::error_code sync(int file) {
  const std::error_code error = call_whole([file] { return ::fsync(file); });
  if (!error) return {};
  struct stat about{};
  const bool is_directory = ::fstat(file, &about) == 0 && S_ISDIR(about.st_mode);
  return is_directory && error == std::errc::invalid_argument ? std::error_code{} : error;
}

/// Keeps a file readable for the users of the one that it replaces. Only root can give a file away; for other users, it
/// stays their own. Calls `fchown` only for a change, since filters of system calls often forbid it.
void keep_readers(int file, int directory, const std::string& replaced, inherits what) {
  struct stat before{};
  struct stat now{};
  if (::fstatat(directory, replaced.c_str(), &before, 0) != 0 || ::fstat(file, &now) != 0) return;
  const bool keeps_mode = what == inherits::owner_and_mode;
  const bool is_shared = keeps_mode && before.st_uid == 0;  // only root shares a private file with a group
  const bool differs = before.st_uid != now.st_uid || (is_shared && before.st_gid != now.st_gid);
  if (differs && (now.st_uid != 0 || ::fchown(file, before.st_uid, before.st_gid) != 0)) return;
  if (keeps_mode) static_cast<void>(::fchmod(file, before.st_mode & (is_shared ? 0740U : 0700U)));
}

/// Returns the current directory for a path without a slash.
std::string directory_of(const std::string& path) {
  const std::size_t end = path.find_last_not_of('/');
  const std::size_t slash = end == std::string::npos ? end : path.find_last_of('/', end);
  if (slash == std::string::npos) return path.starts_with('/') ? "/" : ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

std::error_code sync_parent(const std::string& path) {
  const open_file directory{::open(directory_of(path).c_str(), O_RDONLY | O_CLOEXEC)};
  // If this process may enter the directory but not read it, the directory existed before, and its owner is responsible
  // for it.
  if (directory.handle() < 0) return errno == EACCES ? std::error_code{} : last_file_error();
  return sync(directory.handle());
}

std::error_code replace(int directory, const std::string& name, std::span<const bytes> slices, inherits what) {
  atomic_file file{name, name + ".new", directory};
  if (const auto error = file.create()) return error;
  keep_readers(file.handle(), directory, name, what);
  for (const bytes& slice : slices) {
    if (const auto error = file.write(slice.view())) return error;
  }
  return file.commit();
}

std::error_code replace(const std::string& path, std::string_view contents, inherits what) {
  const open_file directory{::open(directory_of(path).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (directory.handle() < 0) return last_file_error();
  const std::array slices{bytes::over(as_bytes(contents), [] {})};  // no copy of a secret is left behind
  return replace(directory.handle(), path.substr(path.find_last_of('/') + 1), slices, what);
}

/// Best effort: the next call tries again. Zeros replace former contents, so that nobody takes these for a backup.
void fill_reserve(int directory, const std::string& reserve, const std::string& name) {
  constexpr std::array<std::byte, 4096> zeros{};
  const open_file file{::openat(directory, reserve.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, file_mode)};
  struct stat about{};
  if (::fstat(file.handle(), &about) != 0 || about.st_nlink != 1) return;
  if (about.st_size == std::ssize(zeros) && about.st_blocks != 0) return;
  keep_readers(file.handle(), directory, name, inherits::owner);
  static_cast<void>(write_all(file.handle(), zeros));
}

/// Returns whether the new contents are durable.
bool replace_by_reserve(int directory, const std::string& reserve, const std::string& name,
                        std::span<const bytes> slices) {
  const open_file file{::openat(directory, reserve.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC)};
  struct stat about{};
  if (::fstat(file.handle(), &about) != 0 || about.st_nlink != 1) return false;  // another link may be a backup
  // Until an earlier exchange is on the disk, a power failure can give the reserve its former name back.
  if (sync(directory)) return false;
  off_t size = 0;
  for (const bytes& slice : slices) {
    if (write_all(file.handle(), slice.view())) return false;
    size += static_cast<off_t>(slice.size());
  }
  if (::ftruncate(file.handle(), size) != 0 || sync(file.handle())) return false;
  constexpr unsigned exchange = 2;  // RENAME_EXCHANGE, which not every C library has
  return ::syscall(SYS_renameat2, directory, reserve.c_str(), directory, name.c_str(), exchange) == 0 &&
         !sync(directory);
}

}  // namespace

atomic_file::~atomic_file() {
  if (file_) ::unlinkat(directory_, temporary_.c_str(), 0);  // it may fill the disk
}

/// Always creates a new file: after a failed sync, another sync of the same file may succeed although the data is not
/// on the disk.
std::error_code atomic_file::create() {
  ::unlinkat(directory_, temporary_.c_str(), 0);
  ARTILLERY_FAIL_POINT("file.create", return last_file_error());
  file_ = file_descriptor{::openat(directory_, temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file_mode)};
  return file_ ? std::error_code{} : last_file_error();
}

std::error_code atomic_file::write(bytes_view data) const {
  ARTILLERY_FAIL_POINT("file.write", return last_file_error());
  ARTILLERY_TORN_WRITE("file.append", data.size(),
                       [&](std::size_t part) { static_cast<void>(write_all(handle(), data.first(part))); });
  return write_all(handle(), data);
}

std::error_code atomic_file::flush() const {
  ARTILLERY_FAIL_POINT("file.sync", return last_file_error());
  return sync(handle());
}

std::error_code atomic_file::commit() {
  if (const auto error = flush()) return error;
  ARTILLERY_FAIL_POINT("file.rename", return last_file_error());
  if (::renameat(directory_, temporary_.c_str(), directory_, name_.c_str()) != 0) return last_file_error();
  file_.reset();
  // The directory entry must be on the disk, too.
  ARTILLERY_FAIL_POINT("file.sync_directory", return last_file_error());
  return directory_ == AT_FDCWD ? sync_parent(name_) : sync(directory_);
}

std::error_code replace_file_with_reserve(int directory, const std::string& name, std::span<const bytes> slices) {
  const std::string reserve = name + ".reserve";
  const std::error_code error = replace_file(directory, name, slices);
  if (error && !(is_disk_full(error) && replace_by_reserve(directory, reserve, name, slices))) return error;
  fill_reserve(directory, reserve, name);
  return {};
}

std::error_code replace_file(int directory, const std::string& name, std::span<const bytes> slices) {
  return replace(directory, name, slices, inherits::owner);
}

std::error_code replace_file(const std::string& path, std::string_view contents) {
  return replace(path, contents, inherits::owner);
}

std::error_code replace_private_file(const std::string& path, std::string_view contents) {
  return replace(path, contents, inherits::owner_and_mode);
}

std::error_code read_file(int directory, const std::string& name, std::size_t size_max, std::vector<std::byte>& into) {
  ARTILLERY_FAIL_POINT("file.read", return last_file_error());
  const open_file file{::openat(directory, name.c_str(), O_RDONLY | O_CLOEXEC)};
  if (file.handle() < 0) return last_file_error();
  into.resize(size_max + 1);
  std::size_t size = 0;
  while (size < into.size()) {
    const ssize_t count = ::read(file.handle(), into.data() + size, into.size() - size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return last_file_error();
    if (count == 0) break;
    size += static_cast<std::size_t>(count);
  }
  if (size > size_max) return std::make_error_code(std::errc::file_too_large);
  into.resize(size);
  return {};
}

std::error_code read_file(const std::string& path, std::size_t size_max, std::vector<std::byte>& into) {
  return read_file(AT_FDCWD, path, size_max, into);
}

std::error_code sync_file(const std::string& path) {
  ARTILLERY_FAIL_POINT("file.sync_again", return last_file_error());
  const open_file file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (file.handle() < 0) return last_file_error();
  if (const auto error = sync(file.handle())) return error;
  return sync_parent(path);
}

std::error_code remove_file(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return last_file_error();
  return sync_parent(path);
}

std::error_code with_file_lock(const std::string& path, const std::function<std::error_code()>& work) {
  const open_file file{::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, file_mode)};
  if (file.handle() < 0) return last_file_error();
  if (const auto error = call_whole([&] { return ::flock(file.handle(), LOCK_EX); })) return error;
  const std::error_code result = work();
  ::flock(file.handle(), LOCK_UN);  // closing is not enough if a child process has the descriptor, too
  return result;
}

bool is_disk_full(std::error_code error) noexcept {
  const bool is_of_system = error.category() == std::system_category() || error.category() == std::generic_category();
  return error == std::errc::no_space_on_device || (is_of_system && error.value() == EDQUOT);
}

std::string_view danger_of_file_system(std::uint64_t type) noexcept {
  if (type == TMPFS_MAGIC || type == RAMFS_MAGIC)
    return "is in memory, not on a disk: a restart of the host removes the data in it. Use a directory on a disk";
  if (type == NFS_SUPER_MAGIC)
    return "is on NFS, which releases its lock after an outage, so a second process could damage the data. Use a local "
           "disk or a network block device";
  return {};
}

std::string_view danger_of_file_system(const std::string& path) noexcept {
  struct statfs about{};
  return ::statfs(path.c_str(), &about) == 0 ? danger_of_file_system(static_cast<std::uint32_t>(about.f_type)) : "";
}

std::error_code make_directories(const std::string& path) {
  std::error_code error;
  std::vector<std::filesystem::path> made;
  for (std::filesystem::path each = path; !each.empty() && !std::filesystem::exists(each, error);) {
    if (each.has_filename()) made.push_back(each);
    if (each == each.parent_path()) break;
    each = each.parent_path();
  }
  ARTILLERY_FAIL_POINT("directory.create", return last_file_error());
  if (!made.empty()) {
    if (made.size() > 1) std::filesystem::create_directories(made[1], error);
    static_cast<void>(::mkdir(path.c_str(), own_directory_mode));  // the next call reports an error
  }
  std::filesystem::create_directories(path, error);
  ARTILLERY_FAIL_POINT("directory.sync", return last_file_error());
  for (auto each = made.rbegin(); each != made.rend() && !error; ++each) error = sync_file(each->string());
  return error;
}

std::string_view remedy_for_disk(std::error_code error) noexcept {
  using std::errc;
  if (is_disk_full(error)) return "free space there (df), or inodes (df -i), or raise this user's quota";
  if (error == errc::too_many_files_open) return "this process is out of file descriptors: raise its limit (ulimit -n)";
  if (error == errc::too_many_files_open_in_system) return "this host is out of file descriptors: raise fs.file-max";
  if (error == errc::permission_denied || error == errc::operation_not_permitted)
    return "give this process the right to write there, also to the files in it: a start as another user, such as "
           "root, leaves files that belong to that user (chown -R)";
  if (error == errc::read_only_file_system) return "mount it so that it can be written to";
  if (error == errc::not_a_directory || error == errc::file_exists)
    return "name a directory, not a file, and not a symbolic link to something that does not exist";
  if (error == std::error_code{ESTALE, std::system_category()})
    return "the file was removed or replaced while it was in use: stop a node before you change its directory";
  if (error == errc::io_error) return "check the disk";
  if (error == errc::file_too_large) return "raise this process's limit on the size of files (ulimit -f)";
  return {};
}

}  // namespace artillery::net
