#pragma once

#include "tls/keys/key_text.hpp"

namespace artillery::tls {

/// Adds the changes of one agent to a key file that other agents change, too. `before`: this agent's keys when it wrote
/// or read the file last. `now`: its present keys. `in_file`: what the file has. The first key of the result is that of
/// the latest decision. Throws `key_error` if no file can have all these keys.
[[nodiscard]] key_list merge_keys(const key_list& before, const key_list& now, const key_list& in_file);

}  // namespace artillery::tls
