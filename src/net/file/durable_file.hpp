#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"

// Small files that survive a power failure. A file is replaced as a whole: a reader sees the old contents or the new
// ones. All calls block until the disk has finished. Only the owner can read a new file. If root replaces a file, it
// keeps its owner.

namespace artillery::net {

/// Replaces the contents of the file `name` with `slices`, one after another. `directory` is the descriptor of an open
/// directory. The data is written to a new file, which is synced and renamed over the old one; then the directory is
/// synced. After an error the file has the old contents or the new ones, and a power failure may still leave either.
/// The call can be repeated.
[[nodiscard]] std::error_code replace_file(int directory, const std::string& name, std::span<const bytes> slices);
/// The same by path. The directory must exist.
[[nodiscard]] std::error_code replace_file(const std::string& path, std::string_view contents);
/// The same for a secret. It also keeps the rights of its owner, and those of its group to read it if root owns it.
[[nodiscard]] std::error_code replace_private_file(const std::string& path, std::string_view contents);

/// Like `replace_file`, but also on a full disk. It keeps the file `name.reserve`. If there is no space for a new file,
/// the reserve is overwritten, and the two exchange their names, so no block is freed or allocated. That needs contents
/// of at most one block, and a file system that overwrites in place and can exchange names.
[[nodiscard]] std::error_code replace_file_with_reserve(int directory, const std::string& name,
                                                        std::span<const bytes> slices);

/// Reads a whole file in the open directory `directory`. Fails with `no_such_file_or_directory` if there is none, and
/// with `file_too_large` if it has more than `size_max` bytes.
[[nodiscard]] std::error_code read_file(int directory, const std::string& name, std::size_t size_max,
                                        std::vector<std::byte>& into);
/// The same by path.
[[nodiscard]] std::error_code read_file(const std::string& path, std::size_t size_max, std::vector<std::byte>& into);

/// Syncs a file and its directory entry. Call it for a file that an earlier process wrote, before you send anything
/// that relies on it: a file that can be read may still be in memory only.
[[nodiscard]] std::error_code sync_file(const std::string& path);

/// Removes a file durably, if it exists.
[[nodiscard]] std::error_code remove_file(const std::string& path);

/// Waits for an exclusive lock on the file `path`, and calls `work` while it holds it. That excludes other threads and
/// processes. The file is created empty if it does not exist. It need not survive a power failure.
[[nodiscard]] std::error_code with_file_lock(const std::string& path, const std::function<std::error_code()>& work);

/// Returns whether the disk is full, or this user's quota on it.
[[nodiscard]] bool is_disk_full(std::error_code error) noexcept;

/// Returns what to do about a disk error. Empty if the error explains itself.
[[nodiscard]] std::string_view remedy_for_disk(std::error_code error) noexcept;

/// Returns why the file system of this path can lose data, and what to do: "is in memory, …". Empty for all others.
[[nodiscard]] std::string_view danger_of_file_system(const std::string& path) noexcept;
/// Likewise for a `statfs::f_type`.
[[nodiscard]] std::string_view danger_of_file_system(std::uint64_t type) noexcept;

/// Creates a directory and its missing parents, so that they survive a power failure. Only this user can enter the
/// directory, if it is new.
[[nodiscard]] std::error_code make_directories(const std::string& path);

}  // namespace artillery::net
