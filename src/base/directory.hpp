#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"

namespace artillery::detail {

/// The files of a directory, real (`net/file/`) or simulated. The calls block until the disk has finished. A change
/// that fails may still take effect, as a whole or in part.
///
/// Thread safety: several threads may call a real one, but none may change a file that another one uses.
class directory {
public:
  directory(const directory&) = delete;
  directory& operator=(const directory&) = delete;
  virtual ~directory() = default;

  [[nodiscard]] virtual std::error_code list_names(std::vector<std::string>& into) = 0;
  [[nodiscard]] virtual std::error_code size_of(const std::string& name, std::uint64_t& size) = 0;
  /// Reads from `offset` on, until `into` is full or the file ends. Sets `count` to the number of bytes read.
  [[nodiscard]] virtual std::error_code read(const std::string& name, std::uint64_t offset, std::span<std::byte> into,
                                             std::size_t& count) = 0;
  /// Creates the file if necessary.
  [[nodiscard]] virtual std::error_code append(const std::string& name, bytes_view data) = 0;
  /// Never makes the file longer.
  [[nodiscard]] virtual std::error_code truncate(const std::string& name, std::uint64_t size) = 0;
  /// Makes the file and its name durable. After an error, another call may succeed although the data is not on the
  /// disk.
  [[nodiscard]] virtual std::error_code make_durable(const std::string& name) = 0;
  /// Is atomic and durable.
  [[nodiscard]] virtual std::error_code rename(const std::string& from, const std::string& to) = 0;
  /// Accepts a missing file.
  [[nodiscard]] virtual std::error_code remove_durably(const std::string& name) = 0;
  /// Returns the file's path, for messages.
  [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;

protected:
  directory() = default;
};

}  // namespace artillery::detail
