#include "net/file/linux_directory.hpp"

#include <dirent.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <span>
#include <string_view>

#include "artillery/fail_point.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::net {

namespace {

/// Less is not worth a system call.
constexpr off_t notable_space = off_t{1} << 20U;

bool has_space_beyond_end(int folder, const std::string& name) {
  struct stat about{};
  return ::fstatat(folder, name.c_str(), &about, 0) == 0 && about.st_blocks * S_BLKSIZE > about.st_size + notable_space;
}

}  // namespace

std::error_code linux_directory::list_names(std::vector<std::string>& into) {
  return list_folder(".", into);
}

std::error_code linux_directory::list_folder(const std::string& name, std::vector<std::string>& into) {
  into.clear();
  if (const auto error = create_directory()) return error;
  ARTILLERY_FAIL_POINT("directory.list", return last_file_error());
  const int handle = open(name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);  // has a position of its own
  if (handle < 0) return last_file_error();
  const std::unique_ptr<DIR, int (*)(DIR*)> entries{::fdopendir(handle), ::closedir};
  if (entries == nullptr) {
    const open_file closes{handle};
    return last_file_error();
  }
  for (errno = 0; const dirent* const entry = ::readdir(entries.get()); errno = 0) {
    if (const std::string_view found = entry->d_name; found != "." && found != "..") into.emplace_back(found);
  }
  return errno == 0 ? std::error_code{} : last_file_error();
}

std::error_code linux_directory::size_of(const std::string& name, std::uint64_t& size) {
  struct stat about{};
  if (::fstatat(handle_, relative(name).c_str(), &about, 0) != 0) return last_file_error();
  size = static_cast<std::uint64_t>(about.st_size);
  return {};
}

std::error_code linux_directory::read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                                      std::size_t& count) {
  count = 0;
  ARTILLERY_FAIL_POINT("directory.read", return last_file_error());
  const open_file file{open(name, O_RDONLY)};
  if (file.handle() < 0) return last_file_error();
  if (const auto error = read_at(file.handle(), offset, into, count)) return error;
  // A file that was removed meanwhile may have been shortened: see `log_files::remove_gradually`.
  struct stat about{};
  const bool is_removed = count < into.size() && ::fstat(file.handle(), &about) == 0 && about.st_nlink == 0;
  return is_removed ? std::make_error_code(std::errc::no_such_file_or_directory) : std::error_code{};
}

std::error_code linux_directory::append(const std::string& name, bytes_view data) {
  if (const auto error = create_directory()) return error;
  ARTILLERY_FAIL_POINT("directory.write", return last_file_error());
  const open_file file{open(name, O_WRONLY | O_CREAT)};
  const off_t end = file.handle() < 0 ? -1 : ::lseek(file.handle(), 0, SEEK_END);
  if (end < 0) return last_file_error();
  if (end == 0) ++name_changes_;
  ARTILLERY_TORN_WRITE("directory.append", data.size(),
                       [&](std::size_t part) { static_cast<void>(write_all(file.handle(), data.first(part))); });
  return write_all(file.handle(), data);
}

std::error_code linux_directory::append_sparsely(const std::string& name, bytes_view data) {
  static constexpr std::array<std::byte, 4096> zeros{};
  if (const auto error = append(name, {})) return error;
  ARTILLERY_FAIL_POINT("directory.write", return last_file_error());
  const open_file file{open(name, O_WRONLY)};
  const off_t start = file.handle() < 0 ? -1 : ::lseek(file.handle(), 0, SEEK_END);
  if (start < 0) return last_file_error();
  const auto block_at = [&](std::size_t at) {
    const std::size_t rest = zeros.size() - (static_cast<std::size_t>(start) + at) % zeros.size();
    return data.subspan(at, std::min(rest, data.size() - at));
  };
  const auto is_hole = [](bytes_view block) { return std::memcmp(block.data(), zeros.data(), block.size()) == 0; };
  for (std::size_t from = 0, to = 0; from < data.size(); from = to) {
    const bool skips = is_hole(block_at(from));
    while (to < data.size() && is_hole(block_at(to)) == skips) to += block_at(to).size();
    if (skips) continue;
    std::uint64_t offset = static_cast<std::uint64_t>(start) + from;
    if (const auto error = write_at(file.handle(), offset, std::array{data.subspan(from, to - from)})) return error;
  }
  return call_whole([&] { return ::ftruncate(file.handle(), start + std::ssize(data)); });
}

std::error_code linux_directory::truncate(const std::string& name, std::uint64_t size) {
  ARTILLERY_FAIL_POINT("directory.truncate", return last_file_error());
  std::uint64_t before = 0;
  if (const auto error = size_of(name, before); error || before < size) return error;
  if (before == size && !has_space_beyond_end(handle_, relative(name))) return {};
  const open_file file{open(name, O_WRONLY)};
  if (file.handle() < 0) return last_file_error();
  return call_whole([&] { return ::ftruncate(file.handle(), static_cast<off_t>(size)); });
}

std::error_code linux_directory::make_durable(const std::string& name) {
  ARTILLERY_FAIL_POINT("directory.sync_file", return last_file_error());
  const open_file file{open(name, O_RDONLY)};
  if (file.handle() < 0) return last_file_error();
  if (const auto error = call_whole([&] { return ::fdatasync(file.handle()); })) return error;
  return sync_names();
}

std::error_code linux_directory::make_all_durable(std::span<const std::string> names) {
  // ext4, XFS and Btrfs. Elsewhere, such as in FUSE, syncfs may return before the data is durable.
  constexpr std::array<std::uint32_t, 3> trusted{0xef53, 0x58465342, 0x9123683e};
  const open_file own{open(".", O_RDONLY | O_DIRECTORY)};
  struct statfs about{};
  // An error of syncfs may concern any file on the disk.
  if (own.handle() < 0 || ::fstatfs(own.handle(), &about) != 0 ||
      std::ranges::count(trusted, static_cast<std::uint32_t>(about.f_type)) == 0 || ::syncfs(own.handle()) != 0)
    return std::make_error_code(std::errc::not_supported);
  // Before Linux 5.8, syncfs reports no error. These calls do, and have nothing left to write.
  for (const std::string& each : names) {
    if (const auto error = write_back(each, INT64_MAX, 0)) return error;
  }
  return make_durable(".");
}

std::error_code linux_directory::rename(const std::string& from, const std::string& to) {
  ARTILLERY_FAIL_POINT("directory.rename", return last_file_error());
  if (::renameat(handle_, relative(from).c_str(), handle_, relative(to).c_str()) != 0) return last_file_error();
  ++name_changes_;
  return sync_names();
}

std::error_code linux_directory::remove_durably(const std::string& name) {
  if (const auto error = create_directory()) return error;
  ARTILLERY_FAIL_POINT("directory.remove", return last_file_error());
  if (::unlinkat(handle_, relative(name).c_str(), 0) == 0)
    ++name_changes_;
  else if (errno != ENOENT)
    return last_file_error();
  return sync_names();
}

std::error_code linux_directory::examine(const std::string& name, artillery::detail::file_facts& into) {
  using kind = artillery::detail::file_facts::kind;
  into = {};
  struct stat about{};
  if (::fstatat(handle_, relative(name).c_str(), &about, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT || errno == ENOTDIR ? std::error_code{} : last_file_error();
  into.what = S_ISDIR(about.st_mode) ? kind::folder : kind::other;
  if (!S_ISREG(about.st_mode)) return {};
  const std::uint64_t written_at = static_cast<std::uint64_t>(about.st_mtim.tv_sec) * 1'000'000'000U +
                                   static_cast<std::uint64_t>(about.st_mtim.tv_nsec);
  into = {kind::file, static_cast<std::uint64_t>(about.st_size), about.st_nlink > 1, written_at ^ about.st_ino};
  into.hole_bytes = static_cast<std::uint64_t>(std::max<off_t>(about.st_size - about.st_blocks * S_BLKSIZE, 0));
  return {};
}

std::uint64_t linux_directory::shared_bytes(const std::string& name) {
  const open_file file{open(name, O_RDONLY)};
  constexpr std::uint32_t at_once = 128;
  alignas(fiemap) std::array<std::byte, sizeof(fiemap) + at_once * sizeof(fiemap_extent)> memory{};
  fiemap& map = *reinterpret_cast<fiemap*>(memory.data());
  map.fm_extent_count = at_once;
  std::uint64_t shared = 0;
  for (std::uint64_t next = 0;;) {
    map.fm_start = next;
    map.fm_length = FIEMAP_MAX_OFFSET;
    if (::ioctl(file.handle(), FS_IOC_FIEMAP, &map) != 0 || map.fm_mapped_extents == 0) return shared;
    for (const fiemap_extent& each : std::span{&map.fm_extents[0], map.fm_mapped_extents}) {
      if ((each.fe_flags & FIEMAP_EXTENT_SHARED) != 0) shared += each.fe_length;
      next = each.fe_logical + each.fe_length;
    }
  }
}

std::error_code linux_directory::make_folder(const std::string& name) {
  if (const auto error = create_directory()) return error;
  ARTILLERY_FAIL_POINT("directory.write", return last_file_error());
  if (::mkdirat(handle_, relative(name).c_str(), 0700) != 0 && errno != EEXIST) return last_file_error();
  ++name_changes_;
  return {};
}

bool linux_directory::try_link(const std::string& from, const std::string& to) {
  return ::linkat(handle_, relative(from).c_str(), handle_, relative(to).c_str(), 0) == 0;
}

std::error_code linux_directory::unlink(const std::string& name) {
  ARTILLERY_FAIL_POINT("directory.remove", return last_file_error());
  const std::string path = relative(name);
  if (::unlinkat(handle_, path.c_str(), 0) == 0) return {};
  return errno == EISDIR && ::unlinkat(handle_, path.c_str(), AT_REMOVEDIR) == 0 ? std::error_code{}
                                                                                 : last_file_error();
}

std::error_code linux_directory::write_back(const std::string& name, std::uint64_t end, std::uint64_t pending_max) {
  const open_file file{open(name, O_RDONLY)};
  if (file.handle() < 0) return last_file_error();
  const auto up_to = [&](std::uint64_t length, unsigned flags) {
    return call_whole([&] { return ::sync_file_range(file.handle(), 0, static_cast<off_t>(length), flags); });
  };
  std::error_code error = up_to(end, SYNC_FILE_RANGE_WRITE);
  if (!error && end > pending_max) {
    error = up_to(end - pending_max, SYNC_FILE_RANGE_WAIT_BEFORE);
    // A large file would displace the application's data from the page cache. A linked file is such data.
    if (struct stat about{}; ::fstat(file.handle(), &about) == 0 && about.st_nlink == 1)
      static_cast<void>(::posix_fadvise(file.handle(), 0, static_cast<off_t>(end - pending_max), POSIX_FADV_DONTNEED));
  }
  // Some sandboxes lack the call. Any other error counts, since a later sync may not report it again.
  const bool is_unavailable = error == std::errc::function_not_supported || error == std::errc::operation_not_permitted;
  return is_unavailable ? std::error_code{} : error;
}

std::optional<std::uint64_t> linux_directory::free_space() {
  struct statvfs about{};
  if (::statvfs(path_.c_str(), &about) != 0 || about.f_blocks == 0) return std::nullopt;
  return std::uint64_t{about.f_bavail} * about.f_frsize;
}

int linux_directory::open(const std::string& name, int flags) const {
  return ::openat(handle_, relative(name).c_str(), flags | O_CLOEXEC, 0600);
}

std::error_code linux_directory::create_directory() {
  if (exists_) return {};
  if (const auto error = make_directories(path_)) return error;
  exists_ = true;
  return {};
}

/// If two threads overtake each other, that costs only another sync.
std::error_code linux_directory::sync_names() {
  const std::uint64_t changes = name_changes_;
  if (synced_changes_ >= changes) return {};
  ARTILLERY_FAIL_POINT("directory.sync_names", return last_file_error());
  if (const auto error = sync_file(path_)) return error;
  synced_changes_ = changes;
  return {};
}

}  // namespace artillery::net
