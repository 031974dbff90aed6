#pragma once

#include <cstddef>
#include <string>
#include <system_error>
#include <vector>

// A corpus: runs that failed once. A line has the options that select the run, and after `#` the violation.

namespace artillery::sim::running {

struct corpus_entry {
  std::vector<std::string> words;
  std::string found;
  std::size_t number = 0;  ///< of the line
};

/// Reads all lines that have options.
[[nodiscard]] std::error_code read_corpus_entries(const std::string& file, std::vector<corpus_entry>& into);
[[nodiscard]] std::string corpus_line_of(const std::string& options, const std::string& found);
/// Creates the file if it does not exist.
[[nodiscard]] std::error_code append_corpus_line(const std::string& file, const std::string& line);

}  // namespace artillery::sim::running
