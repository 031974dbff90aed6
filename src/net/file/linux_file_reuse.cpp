#include "net/file/linux_file_reuse.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <csignal>

#include "net/file/linux_file.hpp"

namespace artillery::net {
namespace {

/// These file systems allocate new blocks for each write, and may have to read the old ones first.
bool copies_on_write(int file) noexcept {
  constexpr std::uint32_t btrfs = 0x9123'683e;
  constexpr std::uint32_t zfs = 0x2fc1'2fc1;
  constexpr std::uint32_t bcachefs = 0xca45'1a4e;
  struct statfs about{};
  if (::fstatfs(file, &about) != 0) return true;
  const auto type = static_cast<std::uint32_t>(about.f_type);
  return type == btrfs || type == zfs || type == bcachefs;
}

/// Linux grants a write lease only if the file is open nowhere else. If somebody opens it during the lease, this
/// process gets a signal. SIGIO would end it, whereas SIGURG is ignored by default.
bool is_open_only_here(int file) noexcept {
  return ::fcntl(file, F_SETSIG, SIGURG) == 0 && ::fcntl(file, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(file, F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

std::error_code check_reusable(int directory, const char* name, std::uint64_t& size) {
  const open_file file{::openat(directory, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat about{};
  if (file.handle() < 0 || ::fstat(file.handle(), &about) != 0) return last_file_error();
  if (about.st_nlink != 1) return std::make_error_code(std::errc::too_many_links);
  if (copies_on_write(file.handle())) return std::make_error_code(std::errc::not_supported);
  if (!is_open_only_here(file.handle())) return last_file_error();
  size = static_cast<std::uint64_t>(about.st_size);
  return {};
}

}  // namespace artillery::net
