#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"

namespace artillery::detail {

struct file_facts {
  enum class kind : std::uint8_t { missing, file, folder, other };

  kind what = kind::missing;
  std::uint64_t size = 0;
  bool is_linked = false;        ///< it has another hard link
  std::uint64_t stamp = 0;       ///< changes when the file is written
  std::uint64_t hole_bytes = 0;  ///< an estimate: a file system may also compress
};

/// The files of a directory, real (`net/file/`) or simulated. The calls block until the disk has finished. A change
/// that fails may still take effect, as a whole or in part. A name may be a path into a subfolder. Such a name is
/// durable only after `make_durable` of each folder on that path.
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
  /// Like `append`, but blocks of zeros may become holes.
  [[nodiscard]] virtual std::error_code append_sparsely(const std::string& name, bytes_view data) {
    return append(name, data);
  }
  /// Never makes the file longer. It also frees the space that the file system has allocated beyond the end.
  [[nodiscard]] virtual std::error_code truncate(const std::string& name, std::uint64_t size) = 0;
  /// Makes the file and its name durable. After an error, another call may succeed although the data is not on the
  /// disk.
  [[nodiscard]] virtual std::error_code make_durable(const std::string& name) = 0;
  /// Like `make_durable` of each file, with one flush of the whole disk. `std::errc::not_supported`: nothing was done.
  [[nodiscard]] virtual std::error_code make_all_durable(std::span<const std::string> /*names*/) {
    return std::make_error_code(std::errc::not_supported);
  }
  /// Is atomic and durable.
  [[nodiscard]] virtual std::error_code rename(const std::string& from, const std::string& to) = 0;
  /// Accepts a missing file.
  [[nodiscard]] virtual std::error_code remove_durably(const std::string& name) = 0;
  /// Does not follow a symbolic link. Accepts a missing file.
  [[nodiscard]] virtual std::error_code examine(const std::string& name, file_facts& into) = 0;
  /// Returns the bytes that a file shares with others through reflinks, or 0 if the system cannot tell. It takes
  /// milliseconds for a fragmented file.
  [[nodiscard]] virtual std::uint64_t shared_bytes(const std::string& /*name*/) { return 0; }
  /// Lists the names in a subfolder, without its path.
  [[nodiscard]] virtual std::error_code list_folder(const std::string& name, std::vector<std::string>& into) = 0;
  /// Accepts an existing name.
  [[nodiscard]] virtual std::error_code make_folder(const std::string& name) = 0;
  /// Adds a hard link, without a sync. Not every file system has them.
  [[nodiscard]] virtual bool try_link(const std::string& /*from*/, const std::string& /*to*/) { return false; }
  /// Removes the name of a file or an empty folder, without a sync.
  [[nodiscard]] virtual std::error_code unlink(const std::string& name) = 0;
  /// Starts to write the bytes before `end` to the disk, and waits for all but the last `pending_max` of them. That
  /// keeps a later sync short, but makes nothing durable.
  [[nodiscard]] virtual std::error_code write_back(const std::string& name, std::uint64_t end,
                                                   std::uint64_t pending_max) = 0;
  /// Returns the bytes that are free on the disk, if the system reports them. A quota may allow fewer.
  [[nodiscard]] virtual std::optional<std::uint64_t> free_space() = 0;
  /// Returns the file's path, for messages. Other code can open a path within a subfolder.
  [[nodiscard]] virtual std::string path_of(const std::string& name) const = 0;

protected:
  directory() = default;
};

}  // namespace artillery::detail
