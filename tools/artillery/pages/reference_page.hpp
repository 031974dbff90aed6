#pragma once

#include <CLI/App.hpp>
#include <string>

namespace tool::pages {

/// Returns the sections of docs/reference/commands.md, in Markdown. tools/site/reference.py adds the introduction.
[[nodiscard]] std::string reference_page(const CLI::App& program);

}  // namespace tool::pages
