#pragma once

#include <functional>
#include <string>
#include <system_error>

#include "tls/keys/key_text.hpp"
#include "tls/secrets.hpp"

namespace artillery::tls {

/// Reads a key file. Throws `key_error` if it is not a regular file that only its owner can read.
[[nodiscard]] wiped_text read_private_file(const std::string& path);

/// Replaces the contents of a key file by what `change` returns. Agents of one machine may share the file, so `change`
/// gets its present contents, or null if they cannot be used. No other agent changes the file meanwhile. Throws what
/// `change` throws; the file is then as it was.
[[nodiscard]] std::error_code change_shared_file(const std::string& path,
                                                 const std::function<key_list(const key_list* present)>& change);

/// Throws `key_error` if this process cannot read a file, or if the file is private and others than its owner may use
/// it. `name`: how the error names the file.
void require_readable(const std::string& name, const std::string& path, bool is_private);

/// How errors name a key file.
[[nodiscard]] std::string name_of_file(const std::string& path);

}  // namespace artillery::tls
