#pragma once

#include <optional>
#include <string>
#include <system_error>

#include "artillery/membership/types.hpp"

// The file `tags` in the agent's directory (docs/internals/storage-format.md). Both calls block until the disk has
// finished.
namespace tool::agent {

/// The tags of an agent, and those of its configuration at the same time. They differ by the changes at run time.
struct tag_record {
  artillery::membership::tag_map configured;
  artillery::membership::tag_map current;
};

/// Returns nothing if there is no file. Throws `std::exception` if it cannot be used.
[[nodiscard]] std::optional<tag_record> read_tag_file(const std::string& directory);
/// Replaces the file atomically and durably. Removes it if the record has no changes.
[[nodiscard]] std::error_code write_tag_file(const std::string& directory, const tag_record& record);

}  // namespace tool::agent
