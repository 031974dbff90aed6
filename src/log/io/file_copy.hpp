#pragma once

#include <cstdint>
#include <filesystem>

// The files of a database, as `snapshot_context::copy_directory` copies them.

namespace artillery::replication::machines {

enum class linked_files : std::uint8_t { count, are_free };

/// Returns the disk space of all files below a directory, without their holes. Files may come and go meanwhile.
[[nodiscard]] std::uint64_t space_of_directory(const std::filesystem::path& path,
                                               linked_files linked = linked_files::count);

}  // namespace artillery::replication::machines
