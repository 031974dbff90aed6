#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace tool {

/// Returns the name that was probably meant by `word`, which is none of `names`. Empty if no name is similar.
[[nodiscard]] std::string similar_name(std::string_view word, const std::vector<std::string>& names);

}  // namespace tool
