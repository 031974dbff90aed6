#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <system_error>

namespace artillery::replication {

/// What is wrong with a replica's directory or its disk, and what the user can do.
struct disk_problem {
  std::error_code code;
  std::string explanation;
  /// The explanation without a remedy, if the files can be moved away.
  std::string cause = {};

  explicit operator bool() const noexcept { return static_cast<bool>(code); }
};

/// Reason why a log is not read. In none of these cases is anything changed.
enum class log_fault : std::uint8_t { not_a_log, damaged, missing, newer_format, other_chain, other_node };

/// `place`: the file, and where in it if that is known.
[[nodiscard]] disk_problem describe(log_fault fault, std::string_view place);
/// The log in the directory at `path` was not read to its end, since nobody waits for it any more.
[[nodiscard]] disk_problem cancelled_reading(const std::string& path);

}  // namespace artillery::replication
