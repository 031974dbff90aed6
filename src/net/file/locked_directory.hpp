#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"

namespace artillery::net {

/// A directory with small files that are replaced as a whole. A lock reserves it for one object of one process.
/// A forked child does not hold the lock: see `process_lock`.
/// Implemented in linux_locked_directory.cpp; another system needs its own file.
///
/// The calls block until the disk has finished. Thread safety: one call at a time.
class locked_directory {
public:
  locked_directory() noexcept;
  locked_directory(locked_directory&& other) noexcept;
  locked_directory& operator=(locked_directory&& other) noexcept;
  ~locked_directory();

  /// Opens the directory at `path` and locks it. Creates it if it does not exist; its parent must exist. Fails with
  /// `std::errc::device_or_resource_busy` if another process, or another object in this process, has locked it. This
  /// includes processes on other machines that have mounted the directory.
  [[nodiscard]] std::error_code open(const std::string& path);
  /// Opens an existing directory, which may be read-only, and changes nothing in it. Fails as `open` does if the
  /// directory is locked. Until this object ends, `open` fails for others, but `open_to_read` does not.
  [[nodiscard]] std::error_code open_to_read(const std::string& path);
  /// Opens a directory for reading, without a lock. Another object of this process must hold the lock.
  [[nodiscard]] std::error_code open_unlocked(const std::string& path);
  [[nodiscard]] bool is_open() const noexcept { return locks_ != nullptr; }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  /// Returns the descriptor of the directory, for files that are not replaced as a whole.
  [[nodiscard]] int handle() const noexcept;

  /// Reads a whole file. Fails with `no_such_file_or_directory` if there is none, and with `file_too_large` if it has
  /// more than `size_max` bytes.
  [[nodiscard]] std::error_code read(const std::string& name, std::size_t size_max, std::vector<std::byte>& into) const;
  /// Replaces the contents of a file with `slices`, one after another. They are written to a new file, which replaces
  /// the old one once it is on the disk. On success the new contents are durable. After an error the file has the old
  /// contents or the new ones.
  [[nodiscard]] std::error_code replace(const std::string& name, std::span<const bytes> slices) const;

private:
  /// Name of the locked file in the directory. The file is empty, and is never removed.
  static constexpr const char* lock_name = "lock";

  struct locks;

  std::string path_;
  std::unique_ptr<locks> locks_;
};

}  // namespace artillery::net
