#include "sim/runner/corpus_file.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

namespace artillery::sim::running {

namespace {

std::string trimmed(const std::string& text) {
  const std::size_t begin = text.find_first_not_of(" \r");
  return begin == std::string::npos ? std::string{} : text.substr(begin, text.find_last_not_of(" \r") + 1 - begin);
}

std::error_code error_of_stream() {
  return {errno == 0 ? EIO : errno, std::generic_category()};
}

/// Whether an editor has left the last line without its end.
bool lacks_newline(const std::string& file) {
  std::ifstream stream{file};
  char last = '\n';
  return stream.seekg(-1, std::ios::end).get(last) && last != '\n';
}

}  // namespace

std::error_code read_corpus_entries(const std::string& file, std::vector<corpus_entry>& into) {
  errno = 0;
  std::ifstream stream{file};
  if (!stream) return error_of_stream();
  errno = 0;
  std::size_t number = 0;
  for (std::string text; std::getline(stream, text);) {
    const std::size_t sign = text.find('#');
    std::istringstream words{text.substr(0, sign)};
    corpus_entry entry{{std::istream_iterator<std::string>{words}, {}}, {}, ++number};
    if (sign != std::string::npos) entry.found = trimmed(text.substr(sign + 1));
    if (!entry.words.empty()) into.push_back(std::move(entry));
    errno = 0;
  }
  // libc++ reports a failed read as the end of the file.
  return stream.bad() || errno != 0 ? error_of_stream() : std::error_code{};
}

std::string corpus_line_of(const std::string& options, const std::string& found) {
  std::string comment = found;
  std::replace(comment.begin(), comment.end(), '\n', ' ');
  return options + "  # " + comment;
}

std::error_code append_corpus_line(const std::string& file, const std::string& line) {
  const std::string text = (lacks_newline(file) ? "\n" : "") + line + "\n";
  errno = 0;
  std::ofstream stream{file, std::ios::app};
  stream << text << std::flush;
  return stream ? std::error_code{} : error_of_stream();
}

}  // namespace artillery::sim::running
