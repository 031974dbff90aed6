#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "artillery/fail_point.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_directory.hpp"
#include "net/file/linux_file.hpp"
#include "net/file/linux_file_reuse.hpp"
#include "net/file/locked_directory.hpp"
#include "net/file/log_files.hpp"

namespace artillery::net {
namespace {

constexpr mode_t folder_mode = 0700;
constexpr mode_t reserve_mode = 0600;
constexpr const char* reserve_name = "reserve";
/// An empty file. It holds an inode for the file with which a compaction begins.
constexpr const char* spare_name = "reserve-inode";

/// Small writes go into space that was filled with zeroes before. The system then need not sync the size and the layout
/// of the file with each of them, which takes longer than the data. For larger writes, the zeroes would cost more.
constexpr std::size_t prepared_size = std::size_t{256} << 10U;
constexpr std::size_t small_write_max = std::size_t{32} << 10U;
constexpr std::array<std::byte, 4096> zero_block{};

/// A file of up to this size is freed at once.
constexpr std::uint64_t small_file_max = std::uint64_t{512} << 10U;

class linux_log_files final : public log_files, public linux_directory {
public:
  explicit linux_log_files(locked_directory locked)
      : linux_directory{locked.path(), locked.handle()}, directory_{std::move(locked)} {}
  linux_log_files(const linux_log_files&) = delete;
  linux_log_files& operator=(const linux_log_files&) = delete;
  ~linux_log_files() override { close(); }

  /// Returns an error if this process may not write one of the files.
  [[nodiscard]] std::error_code check_rights();

  std::error_code list(std::vector<file>& into) override;
  std::error_code create(const std::string& name, std::span<const bytes> contents) override;
  std::error_code use(const std::string& name) override;
  std::error_code reuse(const std::string& name) override;
  std::error_code write(std::uint64_t offset, std::span<const bytes_view> pieces) override;
  std::error_code cut(std::uint64_t size) override;
  std::error_code sync() override;
  std::error_code remove(const std::string& name) override;
  std::error_code set_aside(std::span<const std::string> names, const std::string& prefix,
                            std::string& folder) override;
  std::error_code save_in_folder(std::span<const std::string> names, const std::string& folder,
                                 const folder_filler& add_more) override;
  std::error_code remove_folder(const std::string& folder) override;
  std::error_code create_beside(const std::string& name, std::span<const bytes> contents) override {
    return directory_.replace(name, contents);
  }
  std::optional<std::uint64_t> free_space() override;
  std::error_code reserve(std::uint64_t size) override;
  std::uint64_t reserved() override;
  std::error_code remove_gradually(const std::string& name) override;
  bool free_some(std::uint64_t size) override;

private:
  void close() noexcept {
    if (file_ < 0) return;
    // If this fails, zeroes remain, which readers take for the end of the log.
    if (written_ < prepared_) static_cast<void>(::ftruncate(file_, static_cast<off_t>(written_)));
    ::close(file_);
    file_ = -1;
    prepared_ = 0;
    written_ = 0;
    old_from_.reset();
  }
  /// An error is ignored: the next removal frees an inode, and tries again.
  void keep_spare() const noexcept {
    const open_file spare{
        ::openat(directory_.handle(), spare_name, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, reserve_mode)};
  }
  void free_rest() {
    if (!removed_) return;
    removed_.reset();
    unfreed_ = 0;
    if (reserved() != 0) keep_spare();  // only now is the inode free
  }
  void prepare();
  [[nodiscard]] std::error_code overwrite(std::uint64_t& offset, std::span<const bytes_view> pieces);
  [[nodiscard]] std::error_code copy(const std::string& name, int folder);
  [[nodiscard]] std::error_code fill_folder(std::span<const std::string> names, const std::string& folder,
                                            const folder_filler& add_more);

  locked_directory directory_;
  int file_ = -1;
  std::uint64_t written_ = 0;              // end of the last write
  std::uint64_t prepared_ = 0;             // end of the zeroes or old contents after it; 0: there were none yet
  std::optional<std::uint64_t> old_from_;  // in a reused file: the first block that was not overwritten
  std::optional<open_file> removed_;       // has no name any more
  std::uint64_t unfreed_ = 0;              // its size
};

std::error_code linux_log_files::list(std::vector<file>& into) {
  into.clear();
  std::vector<std::string> names;
  if (const auto error = list_names(names)) return error;
  for (std::string& name : names) {
    struct stat about{};
    if (::fstatat(directory_.handle(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;  // an operator has just removed saved data
      return last_file_error();
    }
    if (S_ISREG(about.st_mode)) into.push_back({std::move(name), static_cast<std::uint64_t>(about.st_size)});
  }
  return {};
}

std::error_code linux_log_files::check_rights() {
  std::vector<file> all;
  if (const auto error = list(all)) return error;
  for (const file& each : all) {
    if (!each.name.starts_with("log-")) continue;  // other files are never written again
    if (::faccessat(directory_.handle(), each.name.c_str(), W_OK, AT_EACCESS) != 0) return last_file_error();
  }
  return {};
}

std::error_code linux_log_files::create(const std::string& name, std::span<const bytes> contents) {
  close();
  ARTILLERY_FAIL_POINT("log.create", return last_file_error());
  std::error_code error = directory_.replace(name, contents);
  if (is_disk_full(error) && ::unlinkat(directory_.handle(), spare_name, 0) == 0)
    error = directory_.replace(name, contents);
  return error ? error : use(name);
}

std::error_code linux_log_files::use(const std::string& name) {
  close();
  ARTILLERY_FAIL_POINT("log.open", return last_file_error());
  file_ = ::openat(directory_.handle(), name.c_str(), O_WRONLY | O_CLOEXEC);
  return file_ < 0 ? last_file_error() : std::error_code{};
}

std::error_code linux_log_files::reuse(const std::string& name) {
  std::uint64_t size = 0;
  if (const auto error = check_reusable(directory_.handle(), name.c_str(), size)) return error;
  if (const auto error = use(name)) return error;
  prepared_ = size;
  old_from_ = 0;
  static_cast<void>(::posix_fadvise(file_, 0, 0, POSIX_FADV_DONTNEED));  // it may have large pages: see `prepare`
  return {};
}

/// Like `write_at`, for a reused file. Fills the last block with zeroes, so that the system need not read it first.
std::error_code linux_log_files::overwrite(std::uint64_t& offset, std::span<const bytes_view> pieces) {
  std::uint64_t end = offset;
  for (const bytes_view each : pieces) end += each.size();
  const auto padding = static_cast<std::size_t>((zero_block.size() - end % zero_block.size()) % zero_block.size());
  if (end <= old_from_ || end + padding > prepared_) return write_at(file_, offset, pieces);
  std::vector<bytes_view> padded{pieces.begin(), pieces.end()};
  if (padding != 0) padded.emplace_back(zero_block.data(), padding);
  if (const auto error = write_at(file_, offset, padded)) return error;
  old_from_ = std::exchange(offset, end);
  return {};
}

/// An error is ignored: without zeroes, writes only take longer.
void linux_log_files::prepare() {
  // One large write would make one large page in the cache, all blocks of which each sync would then examine.
  for (prepared_ = written_; prepared_ < written_ + prepared_size;) {
    const auto size = static_cast<std::size_t>(zero_block.size() - prepared_ % zero_block.size());
    const ssize_t count = ::pwrite(file_, zero_block.data(), size, static_cast<off_t>(prepared_));
    if (count > 0) prepared_ += static_cast<std::uint64_t>(count);
    if (std::cmp_not_equal(count, size)) return;
  }
}

std::error_code linux_log_files::write(std::uint64_t offset, std::span<const bytes_view> pieces) {
  const std::uint64_t began = offset;
  ARTILLERY_FAIL_POINT("log.write", return last_file_error());
  if (!pieces.empty()) {
    ARTILLERY_TORN_WRITE("log.append", pieces.front().size(), [&](std::size_t part) {
      static_cast<void>(::pwrite(file_, pieces.front().data(), part, static_cast<off_t>(offset)));
    });
  }
  if (const auto error = old_from_ ? overwrite(offset, pieces) : write_at(file_, offset, pieces)) return error;
  written_ = offset;
  if (written_ > prepared_ && written_ - began <= small_write_max) prepare();
  return {};
}

std::error_code linux_log_files::cut(std::uint64_t size) {
  ARTILLERY_FAIL_POINT("log.cut", return last_file_error());
  if (const auto error = call_whole([&] { return ::ftruncate(file_, static_cast<off_t>(size)); })) return error;
  written_ = written_ == 0 ? size : std::min(written_, size);
  prepared_ = size;
  return {};
}

std::error_code linux_log_files::sync() {
  ARTILLERY_FAIL_POINT("log.sync", return last_file_error());
  if (const auto error = call_whole([this] { return ::fdatasync(file_); })) return error;
  // A file that was removed or replaced still takes writes, but no later process finds them.
#ifdef STATX_NLINK
  // `fstat` also reads the file's times. Newer kernels then update them at the next write, which slows each sync.
  struct statx links{};
  if (::statx(file_, "", AT_EMPTY_PATH, STATX_NLINK, &links) == 0 && links.stx_nlink > 0) return {};
#endif
  struct stat about{};
  if (::fstat(file_, &about) != 0) return last_file_error();
  return about.st_nlink == 0 ? std::error_code{ESTALE, std::system_category()} : std::error_code{};
}

std::error_code linux_log_files::remove(const std::string& name) {
  ARTILLERY_FAIL_POINT("log.remove", return last_file_error());
  if (::unlinkat(directory_.handle(), name.c_str(), 0) != 0 && errno != ENOENT) return last_file_error();
  if (reserved() != 0) keep_spare();
  return {};
}

/// The space of a file without a name remains while it is open. The shortened file must never have a name: neither
/// another link, nor one that a power failure brings back.
std::error_code linux_log_files::remove_gradually(const std::string& name) {
  free_rest();
  const int handle =
      removed_.emplace(::openat(directory_.handle(), name.c_str(), O_WRONLY | O_NOFOLLOW | O_CLOEXEC)).handle();
  const std::error_code error = remove(name);
  struct stat about{};
  const bool is_gradual = !error && ::fstat(handle, &about) == 0 && about.st_nlink == 0 &&
                          std::cmp_greater(about.st_size, small_file_max) && ::fsync(directory_.handle()) == 0;
  if (is_gradual) {
    unfreed_ = static_cast<std::uint64_t>(about.st_size);
  } else {
    free_rest();
  }
  return error;
}

bool linux_log_files::free_some(std::uint64_t size) {
  if (!removed_) return false;
  constexpr std::uint64_t block_size = 4096;  // a cut within a block would write it
  unfreed_ = (unfreed_ - std::min(unfreed_, size)) / block_size * block_size;
  if (unfreed_ == 0 || ::ftruncate(removed_->handle(), static_cast<off_t>(unfreed_)) != 0) free_rest();
  return true;
}

std::error_code linux_log_files::set_aside(std::span<const std::string> names, const std::string& prefix,
                                           std::string& folder) {
  ARTILLERY_FAIL_POINT("log.set_aside", return last_file_error());
  for (unsigned number = 1;; ++number) {
    folder = prefix + std::to_string(number);
    if (::mkdirat(directory_.handle(), folder.c_str(), folder_mode) == 0) break;
    if (errno != EEXIST) return last_file_error();
  }
  const open_file into{::openat(directory_.handle(), folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (into.handle() < 0) return last_file_error();
  for (const std::string& name : names) {
    ARTILLERY_FAIL_POINT("log.move", return last_file_error());
    if (::renameat(directory_.handle(), name.c_str(), into.handle(), name.c_str()) != 0) return last_file_error();
  }
  ARTILLERY_FAIL_POINT("log.sync_folder", return last_file_error());
  const std::string path = directory_.path() + "/" + folder;
  return sync_file(path);  // the folder, and the directory that it is in
}

/// The file is in memory as a whole, as it is when a log is read.
std::error_code linux_log_files::copy(const std::string& name, int folder) {
  struct stat about{};
  if (::fstatat(directory_.handle(), name.c_str(), &about, 0) != 0) return last_file_error();
  const auto size = static_cast<std::size_t>(about.st_size);
  bytes_buffer content{size};
  std::size_t count = 0;
  if (const auto error = read(name, 0, {content.data(), size}, count)) return error;
  const std::array slices{std::move(content).freeze(count)};
  return replace_file(folder, name, slices);
}

/// The last file is copied, since later writes would also change a link to it. That syncs the folder, too.
std::error_code linux_log_files::fill_folder(std::span<const std::string> names, const std::string& folder,
                                             const folder_filler& add_more) {
  ARTILLERY_FAIL_POINT("aside.create", return last_file_error());
  if (::mkdirat(directory_.handle(), folder.c_str(), folder_mode) != 0) return last_file_error();
  const open_file into{::openat(directory_.handle(), folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (into.handle() < 0) return last_file_error();
  for (const std::string& name : names) {
    ARTILLERY_FAIL_POINT("aside.add", return last_file_error());
    const bool is_linked =
        &name != &names.back() && ::linkat(directory_.handle(), name.c_str(), into.handle(), name.c_str(), 0) == 0;
    if (const auto error = is_linked ? std::error_code{} : copy(name, into.handle())) return error;
  }
  if (!add_more) return {};
  return add_more([&into](const std::string& name, std::span<const bytes> contents) {
    return replace_file(into.handle(), name, contents);
  });
}

std::error_code linux_log_files::save_in_folder(std::span<const std::string> names, const std::string& folder,
                                                const folder_filler& add_more) {
  const std::string path = directory_.path() + "/" + folder;
  if (::faccessat(directory_.handle(), folder.c_str(), F_OK, 0) == 0) return sync_file(path);
  const std::string fresh = folder + ".new";
  std::error_code ignored;
  ARTILLERY_FAIL_POINT("aside.clear");
  std::filesystem::remove_all(path + ".new", ignored);  // of an attempt that was interrupted
  std::error_code error = fill_folder(names, fresh, add_more);
  ARTILLERY_FAIL_POINT("aside.rename");
  if (!error && ::renameat(directory_.handle(), fresh.c_str(), directory_.handle(), folder.c_str()) != 0)
    error = last_file_error();
  if (error) {
    std::filesystem::remove_all(path + ".new", ignored);  // it may fill the disk
    return error;
  }
  ARTILLERY_FAIL_POINT("aside.sync", return last_file_error());
  return sync_file(path);
}

std::error_code linux_log_files::remove_folder(const std::string& folder) {
  const std::string path = directory_.path() + "/" + folder;
  std::error_code error;
  std::filesystem::rename(path, path + ".new", error);
  if (!error) error = sync_file(path + ".new");
  if (!error) std::filesystem::remove_all(path + ".new", error);
  return error;
}

std::optional<std::uint64_t> linux_log_files::free_space() {
  struct statvfs about{};
  if (::fstatvfs(directory_.handle(), &about) != 0 || about.f_blocks == 0) return std::nullopt;
  return std::uint64_t{about.f_bavail} * about.f_frsize + unfreed_;
}

std::error_code linux_log_files::reserve(std::uint64_t size) {
  ARTILLERY_FAIL_POINT("log.reserve", return last_file_error());
  // Above this limit, the system would end the process with a signal.
  if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) == 0 && size > limit.rlim_cur)
    return std::make_error_code(std::errc::file_too_large);
  const open_file kept{
      ::openat(directory_.handle(), reserve_name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, reserve_mode)};
  if (kept.handle() < 0) return last_file_error();
  keep_spare();
  const auto cut_to = [&](std::uint64_t end) {
    return call_whole([&] { return ::ftruncate(kept.handle(), static_cast<off_t>(end)); });
  };
  const std::uint64_t before = reserved();
  if (size <= before) return cut_to(size);
  free_rest();  // it counts as free
  // Not `posix_fallocate`, which writes every block if the file system cannot allocate.
  const std::error_code error = call_whole([&] { return ::fallocate(kept.handle(), 0, 0, static_cast<off_t>(size)); });
  if (error) static_cast<void>(cut_to(before));
  return error;
}

/// In a directory that was copied, the file may have a size but no blocks.
std::uint64_t linux_log_files::reserved() {
  constexpr std::uint64_t block_size = 512;
  struct stat about{};
  if (::fstatat(directory_.handle(), reserve_name, &about, AT_SYMLINK_NOFOLLOW) != 0) return 0;
  return std::min(static_cast<std::uint64_t>(about.st_size), static_cast<std::uint64_t>(about.st_blocks) * block_size);
}

}  // namespace

std::error_code open_log_files(const std::string& path, std::unique_ptr<log_files>& into) {
  locked_directory directory;
  if (const auto error = directory.open(path)) return error;
  auto opened = std::make_unique<linux_log_files>(std::move(directory));
  // Otherwise the replica would serve until its first write.
  if (const auto error = opened->check_rights()) return error;
  into = std::move(opened);
  return {};
}

std::error_code open_log_files_to_read(const std::string& path, std::unique_ptr<log_files>& into) {
  locked_directory directory;
  if (const auto error = directory.open_to_read(path)) return error;
  into = std::make_unique<linux_log_files>(std::move(directory));
  return {};
}

std::error_code open_own_log_files(const std::string& path, std::unique_ptr<log_files>& into) {
  locked_directory directory;
  if (const auto error = directory.open_unlocked(path)) return error;
  into = std::make_unique<linux_log_files>(std::move(directory));
  return {};
}

}  // namespace artillery::net
