#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "artillery/replication/disk_state_machine.hpp"

namespace artillery::replication::machines {

/// L6: the files of a snapshot whose content the engine supplies. Each has an empty file of the same name on the disk,
/// so the rest of the log lists, reads and deletes it like any other one. Any thread may call these functions.
class streamed_files {
public:
  /// Throws.
  virtual void add(const std::string& name, std::unique_ptr<streamed_file> content) = 0;
  /// Returns nothing for an ordinary file.
  [[nodiscard]] virtual std::optional<std::uint64_t> size_of(const std::string& name) = 0;
  /// Returns nothing for an ordinary file. Throws `errc::damaged_data` if the engine no longer supplies the bytes.
  [[nodiscard]] virtual std::optional<std::size_t> read(const std::string& name, std::uint64_t offset,
                                                        std::span<std::byte> into) = 0;
  virtual void remove(const std::string& name) = 0;

protected:
  streamed_files() = default;
  streamed_files(const streamed_files&) = default;
  streamed_files& operator=(const streamed_files&) = default;
  ~streamed_files() = default;
};

}  // namespace artillery::replication::machines
