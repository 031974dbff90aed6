#include "log/io/file_copy.hpp"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

#include "artillery/replication/disk_state_machine.hpp"
#include "log/files/file_format.hpp"
#include "log/files/file_tree.hpp"
#include "net/file/linux_file.hpp"

namespace artillery::replication::machines {

namespace {

/// FICLONE of <linux/fs.h>, which conflicts with <sys/mount.h> in some versions of glibc.
constexpr unsigned long clone_file_request = _IOW(0x94, 9, int);

/// Returns the next range from `from` on that is no hole; an empty one at the end. Not every file system can tell.
std::pair<std::uint64_t, std::uint64_t> next_data_range(int file, std::uint64_t from, std::uint64_t size) noexcept {
  const off_t begin = ::lseek(file, static_cast<off_t>(from), SEEK_DATA);
  if (begin < 0) return {errno == ENXIO ? size : from, size};
  const off_t end = ::lseek(file, begin, SEEK_HOLE);
  return {static_cast<std::uint64_t>(begin), end <= begin ? size : std::min(static_cast<std::uint64_t>(end), size)};
}

/// A reflink shares the blocks of both files until one is written. Otherwise the copy keeps the holes.
void copy_file_in_pieces(const std::filesystem::path& from, const std::filesystem::path& to,
                         snapshot_context& context) {
  const net::open_file source{::open(from.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat about{};
  if (source.handle() < 0 || ::fstat(source.handle(), &about) != 0)
    throw_file_error(net::last_file_error(), "open", from);
  const net::open_file copy{::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, about.st_mode & 0777U)};
  if (copy.handle() < 0) throw_file_error(net::last_file_error(), "create", to);
  if (::ioctl(copy.handle(), clone_file_request, source.handle()) == 0) return;

  const auto size = static_cast<std::uint64_t>(about.st_size);
  std::vector<std::byte> buffer(static_cast<std::size_t>(std::min<std::uint64_t>(size, pass_chunk_size)));
  std::size_t unsynced = 0;
  for (std::uint64_t offset = 0, end = 0; offset < size; context.report_progress()) {
    if (offset >= end) std::tie(offset, end) = next_data_range(source.handle(), offset, size);
    if (offset >= end) break;
    const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(buffer.size(), end - offset));
    std::size_t count = 0;
    throw_file_error(net::read_at(source.handle(), offset, std::span{buffer}.first(wanted), count), "read", from);
    if (count != wanted) throw_file_error(std::make_error_code(std::errc::io_error), "read the shrinking file", from);
    throw_file_error(net::write_at(copy.handle(), offset, std::array{bytes_view{buffer.data(), count}}), "write", to);
    unsynced += count;
    // One large flush at the end would stall the chain's log on the same disk.
    if (unsynced < unsynced_bytes_max) continue;
    throw_file_error(net::call_whole([&] { return ::fdatasync(copy.handle()); }), "sync", to);
    unsynced = 0;
  }
  throw_file_error(net::call_whole([&] { return ::ftruncate(copy.handle(), about.st_size); }), "write", to);
}

}  // namespace

std::uint64_t space_of_directory(const std::filesystem::path& path, linked_files linked) {
  std::uint64_t sum = 0;
  std::error_code is_gone;
  for (std::filesystem::recursive_directory_iterator each{path, is_gone}, end; each != end; each.increment(is_gone)) {
    struct stat about{};
    if (::lstat(each->path().c_str(), &about) == 0 && (linked == linked_files::count || about.st_nlink == 1))
      sum += static_cast<std::uint64_t>(std::min<off_t>(about.st_size, about.st_blocks * S_BLKSIZE));
  }
  return sum;
}

}  // namespace artillery::replication::machines

namespace artillery::replication {

void snapshot_context::copy_directory(const std::filesystem::path& from, const std::filesystem::path& to,
                                      std::initializer_list<std::string_view> immutable) {
  const std::size_t prefix_size = (from / "").native().size();
  for (const std::filesystem::directory_entry& each : std::filesystem::recursive_directory_iterator{from}) {
    report_progress();
    const std::filesystem::path copy = to / each.path().native().substr(prefix_size);
    if (each.is_symlink() || (!each.is_directory() && !each.is_regular_file())) {
      throw std::system_error{std::make_error_code(std::errc::not_supported),
                              each.path().string() + " is a symbolic link or a special file. Move it elsewhere"};
    }
    const bool is_immutable = std::ranges::count(immutable, each.path().extension().native()) != 0;
    if (each.is_directory())
      std::filesystem::create_directory(copy);
    else if (!(is_immutable || gives_away(each.path())) || ::link(each.path().c_str(), copy.c_str()) != 0)
      machines::copy_file_in_pieces(each.path(), copy, *this);
  }
}

}  // namespace artillery::replication
