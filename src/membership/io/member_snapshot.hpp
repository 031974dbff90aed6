#pragma once

#include <string>
#include <system_error>
#include <vector>

#include "artillery/endpoint.hpp"

namespace artillery::membership {

// The addresses of a cluster's members, stored in a small text file. With it, a node that starts again finds the
// cluster without any other seed.

/// Reads the snapshot. Errors: `std::errc::no_such_file_or_directory`; `errc::damaged_data` (truncated, edited, or not
/// a snapshot); `errc::newer_format`; `errc::foreign_data` (of another cluster); errors of the system. On an error
/// `into` stays unchanged.
[[nodiscard]] std::error_code read_snapshot(const std::string& path, const std::string& cluster,
                                            std::vector<endpoint>& into);
/// Replaces the file durably: a reader sees either the old file or the new one, complete, also after a power failure.
/// Blocks until the disk has finished.
[[nodiscard]] std::error_code write_snapshot(const std::string& path, const std::string& cluster,
                                             const std::vector<endpoint>& members);

}  // namespace artillery::membership
