#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "artillery/keys.hpp"

/// Makes and reads the keys for `node_config::keys`, and for the same option of each module. docs/operating/security.md
/// says what they protect. The component `artillery::tls` needs OpenSSL 3.
///
/// A key file has one key per line, and at most `cluster_keys::keys_max`. The first is in use, and a number after it is
/// `key_choice::number`. A key is 32 random bytes in base64 or hex, such as the output of `openssl rand -base64 32`.
/// A key whose bytes are all 0 is refused. Text after `#` is a comment. CRLF line endings and a byte order mark are
/// accepted.
///
/// All functions throw `key_error` if a file or a key cannot be used.
namespace artillery::tls {

/// Returns the contents of a key file with one new key.
[[nodiscard]] std::string generate_key();

/// Writes a new key file that only this user can read. Fails if the file exists.
void write_key_file(const std::string& path, std::string_view contents);

/// Returns the contents of a key file. Fails if other users can read the file, or if its contents are not valid.
[[nodiscard]] std::string read_key_file(const std::string& path);

/// Returns the keys in `contents`, which are the contents of a key file. Later changes are kept only in memory.
[[nodiscard]] std::shared_ptr<cluster_keys> make_keys(std::string_view contents);

/// Returns the keys in a key file. Later changes, such as `cluster_keys::install`, are also written to the file,
/// which drops its comments. Processes on one host can share a file: each preserves the others' changes.
[[nodiscard]] std::shared_ptr<cluster_keys> read_keys(const std::string& path);

}  // namespace artillery::tls
