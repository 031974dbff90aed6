#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "base/directory.hpp"

namespace artillery::detail {

/// A directory with what a write-ahead log needs in addition: an open file that grows at its end, a reserve, and
/// folders for saved data. Only one object can use it at a time. Thread safety: one call at a time.
class log_files : public virtual directory {
public:
  struct file {
    std::string name;
    std::uint64_t size = 0;
  };

  /// Creates a file in a new folder, durably.
  using file_creator = std::function<std::error_code(const std::string& name, std::span<const bytes> contents)>;
  using folder_filler = std::function<std::error_code(const file_creator& create)>;

  /// Lists the regular files of the directory.
  [[nodiscard]] virtual std::error_code list(std::vector<file>& into) = 0;

  /// Creates a file with these contents, durably: after a power failure, it exists as a whole or not at all. `write`,
  /// `cut` and `sync` refer to this file from now on. After an error, the call can be repeated.
  [[nodiscard]] virtual std::error_code create(const std::string& name, std::span<const bytes> contents) = 0;
  /// Makes `write`, `cut` and `sync` refer to an existing file.
  [[nodiscard]] virtual std::error_code use(const std::string& name) = 0;
  /// Like `use`, for a file that is overwritten from its start, and may be renamed meanwhile. What follows the last
  /// write is cut off when the file is closed. Fails if the file has another name, if it may be open elsewhere, or if
  /// the file system does not overwrite in place.
  [[nodiscard]] virtual std::error_code reuse(const std::string& name) = 0;
  /// Writes the pieces one after another, from `offset` on.
  [[nodiscard]] virtual std::error_code write(std::uint64_t offset, std::span<const bytes_view> pieces) = 0;
  /// Removes what is after the first `size` bytes.
  [[nodiscard]] virtual std::error_code cut(std::uint64_t size) = 0;
  /// After this has failed, do not call it again for the same file: it may succeed although the data is not on the
  /// disk.
  [[nodiscard]] virtual std::error_code sync() = 0;

  /// A power failure may bring the file back.
  [[nodiscard]] virtual std::error_code remove(const std::string& name) = 0;
  /// Moves files into a new folder of the directory, durably. Sets `folder` to its name, which begins with `prefix`.
  [[nodiscard]] virtual std::error_code set_aside(std::span<const std::string> names, const std::string& prefix,
                                                  std::string& folder) = 0;
  /// Makes a folder of the directory with these files, durably: after a power failure, it exists as a whole or not at
  /// all. The files stay where they are. Only the last of them may be written afterwards. A folder that already exists
  /// is only synced. After an error, the call can be repeated. `add_more` may be empty; it adds further files.
  [[nodiscard]] virtual std::error_code save_in_folder(std::span<const std::string> names, const std::string& folder,
                                                       const folder_filler& add_more) = 0;
  /// Removes such a folder. It loses its name before it loses a file.
  [[nodiscard]] virtual std::error_code remove_folder(const std::string& folder) = 0;
  /// Creates a file as `create` does, but `write`, `cut` and `sync` refer to the same file as before.
  [[nodiscard]] virtual std::error_code create_beside(const std::string& name, std::span<const bytes> contents) = 0;

  /// Sets the size of a file that only occupies space. It is not synced. After an error, it has its former size.
  [[nodiscard]] virtual std::error_code reserve(std::uint64_t size) = 0;
  /// Returns the space that this file occupies.
  [[nodiscard]] virtual std::uint64_t reserved() = 0;

  /// Like `remove`, but the file's space may stay in use until `free_some` has freed it. Freeing a large file at once
  /// can hold up all syncs on its disk for a tenth of a second.
  [[nodiscard]] virtual std::error_code remove_gradually(const std::string& name) { return remove(name); }
  /// Frees this many bytes of that space. Returns false if none was left.
  virtual bool free_some(std::uint64_t /*size*/) { return false; }
};

}  // namespace artillery::detail
