#pragma once

#include <string_view>

// embed_page.cmake defines both, from the files in page/.

namespace artillery::admin::http {

/// The live page, with its style and script.
[[nodiscard]] std::string_view page_text() noexcept;
/// The Content-Security-Policy that allows this style and script, and no others.
[[nodiscard]] std::string_view page_policy() noexcept;

}  // namespace artillery::admin::http
