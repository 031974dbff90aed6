#include "bench/properties.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

namespace tool::bench {

namespace {

constexpr std::string_view property_blanks = " \t\f\r";

std::string_view skip_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(property_blanks), text.size()));
}

std::string trim_blanks(std::string_view text) {
  return std::string{skip_blanks(text.substr(0, text.find_last_not_of(property_blanks) + 1))};
}

/// Removes the first line from `text`, and returns it without its indentation and its LF, CR or CRLF.
std::string_view take_property_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  if (text.starts_with('\r')) text.remove_prefix(1);
  if (text.starts_with('\n')) text.remove_prefix(1);
  return skip_blanks(line);
}

/// Whether the line ends with an odd number of backslashes.
bool is_continued(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

/// Removes what follows a backslash from `text`, and returns the character that it stands for.
char take_escape(std::string_view& text) {
  const char letter = text.front();
  text.remove_prefix(1);
  if (letter == 'u' && text.size() >= 4) {
    unsigned code = 0;
    const char* const begin = text.data();
    const char* const end = begin + 4;
    if (std::from_chars(begin, end, code, 16).ptr != end || code > 0x7f) return letter;
    text.remove_prefix(4);
    return static_cast<char>(code);
  }
  const std::size_t control = std::string_view{"tnrf"}.find(letter);
  return control == std::string_view::npos ? letter : std::string_view{"\t\n\r\f"}[control];
}

/// Removes all before the first unescaped character of `ends` from `text`, and returns it decoded.
std::string take_unescaped(std::string_view& text, std::string_view ends) {
  std::string plain;
  while (!text.empty() && ends.find(text.front()) == std::string_view::npos) {
    const char next = text.front();
    text.remove_prefix(1);
    plain += next == '\\' && !text.empty() ? take_escape(text) : next;
  }
  return plain;
}

void add_property(std::string_view line, std::string origin, properties& into) {
  std::string name = take_unescaped(line, "=: \t\f");
  line = skip_blanks(line);
  if (line.starts_with('=') || line.starts_with(':')) line.remove_prefix(1);
  into[std::move(name)] = {trim_blanks(take_unescaped(line, "")), std::move(origin)};
}

}  // namespace

void read_properties(std::string_view text, const std::string& file, properties& into) {
  if (text.find('\0') != std::string_view::npos)
    throw std::invalid_argument{file + " is binary or UTF-16: expected a text file in UTF-8 or ASCII"};
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view line = take_property_line(text);
    if (line.starts_with('#') || line.starts_with('!')) continue;
    const std::size_t first = number;
    std::string joined;
    for (; is_continued(line); ++number) {
      joined += line.substr(0, line.size() - 1);
      line = take_property_line(text);
    }
    joined += line;
    if (!joined.empty()) add_property(joined, file + ':' + std::to_string(first), into);
  }
}

void read_assignment(std::string_view text, properties& into) {
  const std::size_t sign = text.find('=');
  if (sign == 0 || sign == std::string_view::npos)
    throw std::invalid_argument{"-p: invalid value '" + std::string{text} +
                                "': expected NAME=VALUE. For a file, use -P"};
  into[trim_blanks(text.substr(0, sign))] = {trim_blanks(text.substr(sign + 1)), "-p"};
}

}  // namespace tool::bench
