#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "artillery/keys.hpp"

/// Keys, if this program was built with OpenSSL. Otherwise all functions throw `failure`, which says what is missing.
/// They also throw `failure` if a file or a key cannot be used.
namespace tool {

/// Whether this program was built with OpenSSL.
[[nodiscard]] bool can_use_keys() noexcept;

/// Returns the keys in a key file; null if `path` is empty.
[[nodiscard]] std::shared_ptr<artillery::cluster_keys> read_keys(const std::string& path);

/// Returns the contents of a key file with a new key.
[[nodiscard]] std::string generate_key();
void write_key_file(const std::string& path, std::string_view contents);
/// Returns the contents of a key file after checking them; `-`: of standard input.
[[nodiscard]] std::string read_key_file(const std::string& path);
/// Returns the keys in the contents of a key file.
[[nodiscard]] std::shared_ptr<artillery::cluster_keys> make_keys(std::string_view contents);

}  // namespace tool
