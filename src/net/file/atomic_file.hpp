#pragma once

#include <fcntl.h>

#include <string>
#include <system_error>
#include <utility>

#include "artillery/bytes.hpp"
#include "net/file/file_descriptor.hpp"

namespace artillery::net {

/// Writes a file under a temporary name, syncs it, and renames it. A reader sees the old contents or all new ones, also
/// after a power failure. Do not use the object after an error. Implemented in linux_durable_file.cpp.
class atomic_file {
public:
  /// The names are those of files in the open `directory`, or else paths.
  atomic_file(std::string name, std::string temporary, int directory = AT_FDCWD) noexcept
      : name_{std::move(name)}, temporary_{std::move(temporary)}, directory_{directory} {}
  /// Takes over a temporary file that the caller has created.
  atomic_file(std::string name, std::string temporary, file_descriptor created) noexcept
      : name_{std::move(name)}, temporary_{std::move(temporary)}, file_{std::move(created)} {}
  atomic_file(const atomic_file&) = delete;
  atomic_file& operator=(const atomic_file&) = delete;
  /// Removes the temporary file, before it closes it.
  ~atomic_file();

  /// Creates the temporary file, in place of a leftover. Only the owner can read it.
  [[nodiscard]] std::error_code create();
  /// Returns its descriptor.
  [[nodiscard]] int handle() const noexcept { return file_.number(); }
  [[nodiscard]] std::error_code write(bytes_view data) const;
  /// Optional. It shortens the last sync of a large file, which would stall other users of the disk.
  [[nodiscard]] std::error_code flush() const;
  /// After an error, the name has the old contents or the new ones.
  [[nodiscard]] std::error_code commit();

private:
  std::string name_;
  std::string temporary_;
  int directory_ = AT_FDCWD;
  file_descriptor file_;  // open while the temporary name exists
};

}  // namespace artillery::net
