#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "net/file/atomic_file.hpp"
#include "support/file_descriptor.hpp"

// All functions throw `failure` if a file cannot be read or written.
namespace tool {

/// A file, or standard input (`-`), that is read piece by piece.
class input_file {
public:
  explicit input_file(const std::string& file);

  /// Number of bytes that were unread when the file was opened. Known only for a regular file.
  [[nodiscard]] std::optional<std::uint64_t> size() const noexcept { return size_; }
  /// Returns the next `count` bytes, and fewer only at the end.
  [[nodiscard]] std::string read(std::size_t count);
  /// Returns all that is left. Fails if that is more than `size_max` bytes.
  [[nodiscard]] std::string read_all(std::size_t size_max);

private:
  std::string shown_;
  support::file_descriptor opened_;
  std::optional<std::uint64_t> size_;
  bool has_ended_ = false;
};

/// Reads a file, or standard input (`-`). Fails if it has more than `size_max` bytes.
[[nodiscard]] std::string read_content(const std::string& file, std::size_t size_max);

/// Writes a file under another name, and renames it when it is complete. Writes devices and pipes directly.
class output_file {
public:
  explicit output_file(const std::string& file);
  output_file(const output_file&) = delete;
  output_file& operator=(const output_file&) = delete;
  /// Removes what was written, unless `finish` has succeeded.
  ~output_file() = default;

  /// Becomes readable at a signal that would end the process before the destructor has run. -1 if that needs no care.
  [[nodiscard]] int interrupts() const noexcept { return interrupts_.number(); }
  void write(std::string_view content);
  void finish();

private:
  std::string shown_;
  support::file_descriptor interrupts_;
  support::file_descriptor opened_;  ///< a device or pipe
  std::optional<artillery::net::atomic_file> partial_;
};

}  // namespace tool
