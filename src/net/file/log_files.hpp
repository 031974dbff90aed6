#pragma once

#include <memory>
#include <string>
#include <system_error>

#include "base/log_files.hpp"

namespace artillery::net {

using log_files = artillery::detail::log_files;

/// Locks the directory at `path`, and creates it if it does not exist. Fails as `locked_directory::open` does.
/// Implemented in linux_log_files.cpp; another system needs its own file.
[[nodiscard]] std::error_code open_log_files(const std::string& path, std::unique_ptr<log_files>& into);
/// Opens a directory only for `list` and `read`, and changes nothing in it. Fails as `locked_directory::open_to_read`
/// does.
[[nodiscard]] std::error_code open_log_files_to_read(const std::string& path, std::unique_ptr<log_files>& into);
/// Opens a directory that this process has locked, only for `list` and `read` on another thread.
[[nodiscard]] std::error_code open_own_log_files(const std::string& path, std::unique_ptr<log_files>& into);

}  // namespace artillery::net
