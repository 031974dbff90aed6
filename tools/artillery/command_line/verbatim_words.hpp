#pragma once

#include <CLI/App.hpp>
#include <optional>
#include <string>
#include <vector>

// CLI11 gives some words a meaning: it splits `[a,b]`, shortens `[[aa]]`, and ends a command at `++`. Which ones
// depends on its version. Keys, values and arguments of programs must stay as they are. So such a word gets a mark at
// its end before CLI11 sees it, and each option removes the mark again.

namespace tool {

/// Lets all options of `app` and of its commands remove the mark. An option whose type lists words, such as
/// `local|lan|wan`, also accepts them in capitals. Call it once, after the options are defined.
void keep_words_verbatim(CLI::App& app);

/// `word` for an option of such an app.
[[nodiscard]] std::string marked(std::string word);

/// Parses `words` with such an app, and calls `require_values` for each option.
void parse_marked(CLI::App& app, const std::vector<std::string>& words);

/// For a message of CLI11 that quotes words.
[[nodiscard]] std::string without_marks(std::string message);

/// Throws `CLI::ValidationError` for what an unset variable of a script leaves: an empty value, or the next option in
/// place of the value.
void require_values(CLI::Option& option);

/// Exempts an option from `require_values`.
CLI::Option* allow_any_text(CLI::Option* option);

/// Adds an option for which an empty text differs from none. Newer versions of CLI11 treat both alike.
CLI::Option* add_optional_text(CLI::App& app, const std::string& name, std::optional<std::string>& text,
                               const std::string& description);

}  // namespace tool
