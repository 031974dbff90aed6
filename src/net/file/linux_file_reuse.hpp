#pragma once

#include <cstdint>
#include <system_error>

namespace artillery::net {

/// Returns an error unless it is safe and useful to overwrite this file of the directory: see `log_files::reuse`.
/// Sets `size` to the file's size.
[[nodiscard]] std::error_code check_reusable(int directory, const char* name, std::uint64_t& size);

}  // namespace artillery::net
