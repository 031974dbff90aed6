#pragma once

#include <array>
#include <string_view>

namespace artillery::admin {

/// Names of `transaction::test::kind` in the control protocol.
inline constexpr std::array<std::string_view, 3> test_words{"absent", "present", "version"};
/// Names of `change::kind`. The first five are those of `transaction::operation::kind`.
inline constexpr std::array<std::string_view, 6> change_words{"put", "del", "add", "append", "set_expiry", "expire"};

}  // namespace artillery::admin
