#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>
#include <vector>

// CLI11 gives some words a meaning: it splits `[a,b]`, shortens `[[aa]]`, and ends a command at `++`. Which ones
// depends on its version. Keys, values and arguments of programs must stay as they are. So such a word gets a mark at
// its end before CLI11 sees it, and each option removes the mark again.

namespace tool {

/// Lets all options of `app` and of its commands remove the mark. Call it once, after they are defined.
void keep_words_verbatim(CLI::App& app);

/// `word` for an option of such an app.
[[nodiscard]] std::string marked(std::string word);

/// Parses `words` with such an app.
void parse_marked(CLI::App& app, const std::vector<std::string>& words);

/// For a message of CLI11 that quotes words.
[[nodiscard]] std::string without_marks(std::string message);

/// Adds an option for which an empty text differs from none. Newer versions of CLI11 treat both alike.
CLI::Option* add_optional_text(CLI::App& app, const std::string& name, std::optional<std::string>& text,
                               const std::string& description);

}  // namespace tool
