#include "config/settings.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cstdint>
#include <system_error>
#include <utility>

#include "byte_json.hpp"
#include "output/table.hpp"
#include "support/file_descriptor.hpp"

namespace tool::config {

namespace {

constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
constexpr std::string_view quote_marks = "\"'`";

/// What word processors and web pages put in place of quotes and spaces.
constexpr std::array<std::string_view, 9> typographic_marks{"\u2018", "\u2019", "\u201C", "\u201D", "\u201E",
                                                            "\u00A0", "\u202F", "\u200B", "\uFEFF"};

/// Returns the text with `\n` at the end of each line, also of the last one.
std::string with_plain_line_ends(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r') {
      plain += text[i];
    } else if (text.substr(i + 1, 1) != "\n") {
      plain += '\n';
    }
  }
  return plain + '\n';
}

void append_utf8(std::string& to, std::uint32_t code) {
  const unsigned following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  constexpr std::array<std::uint32_t, 4> first_bits{0, 0xC0, 0xE0, 0xF0};
  to += static_cast<char>(first_bits.at(following) | (code >> (6 * following)));
  for (unsigned i = following; i-- > 0;) to += static_cast<char>(0x80U | ((code >> (6 * i)) & 0x3FU));
}

class settings_parser {
public:
  /// `text` is empty or ends with a newline.
  settings_parser(std::string_view text, const std::string& path) : rest_{text}, path_{path} {}

  std::vector<setting> parse() {
    std::vector<setting> all;
    for (; !rest_.empty(); next_line()) {
      if (rest_.starts_with(byte_order_mark)) rest_.remove_prefix(byte_order_mark.size());  // also of a joined file
      if (is_at_line_end()) continue;
      if (take('[')) {
        section();
      } else {
        all.push_back(assignment());
      }
    }
    return all;
  }

private:
  [[noreturn]] void refuse(const std::string& problem) const { throw mistake(path_, line_, problem); }

  /// The rest of the line in quotes, for a message.
  [[nodiscard]] std::string found() const {
    constexpr std::size_t columns_max = 40;
    return '\'' + output::printable(rest_.substr(0, rest_.find('\n')), columns_max) + '\'';
  }

  bool take(char wanted) {
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string take_until(std::string_view ends) {
    std::string taken{rest_.substr(0, rest_.find_first_of(ends))};
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size())); }

  /// Skips blanks. Returns true if at most a comment follows.
  bool is_at_line_end() {
    skip_blanks();
    return rest_.empty() || rest_.front() == '\n' || rest_.front() == '#' || rest_.front() == ';';
  }

  void next_line() {
    take_until("\n");
    take('\n');
    ++line_;
  }

  void section() {
    skip_blanks();
    std::string name = take_until("] \t\n");
    std::transform(name.begin(), name.end(), name.begin(), [](unsigned char one) { return std::tolower(one); });
    skip_blanks();
    if (name != "agent" && name != "default")
      refuse("there is no section '" + name + "': write all settings without a section, or under [agent]");
    if (!take(']') || !is_at_line_end()) refuse("expected [" + name + "] alone on its line");
  }

  setting assignment() {
    const std::string whole = found();
    setting made;
    made.line = line_;
    made.name = is_at_quote() ? quoted() : plain_word("=: \t\n#");
    if (constexpr std::string_view prefix = "agent."; made.name.starts_with(prefix)) made.name.erase(0, prefix.size());
    made.is_alone = is_at_line_end();
    if (made.name.empty() || (!made.is_alone && !take('='))) refuse("expected name = value, but found " + whole);
    if (made.is_alone) {
      made.values.push_back({"true", line_});
      return made;
    }
    if (is_at_line_end()) refuse(made.name + " has no value: write one after the =, or remove the line");
    made.has_brackets = take('[');
    if (made.has_brackets) {
      list(made);
      return made;
    }
    do {
      made.values.push_back(value(", \t\n"));
      skip_blanks();
      take(',');
    } while (!is_at_line_end());
    return made;
  }

  void list(setting& made) {
    for (bool is_separated = true;;) {
      while (!rest_.empty() && is_at_line_end()) next_line();
      if (take(']')) break;
      if (rest_.empty() || !is_separated) {
        throw mistake(path_, made.line,
                      "the list of " + made.name + " lacks a comma or its ]" +
                          (rest_.empty() ? "" : " before " + found() + " in line " + std::to_string(line_)));
      }
      made.values.push_back(value(",] \t\n"));
      while (!rest_.empty() && is_at_line_end()) next_line();
      is_separated = take(',');
    }
    if (!is_at_line_end())
      refuse("unexpected " + found() + " after a list. An IPv6 address needs quotes: \"[::1]:7946\"");
  }

  [[nodiscard]] bool is_at_quote() const { return quote_marks.find(rest_.front()) != std::string_view::npos; }

  setting_value value(std::string_view ends) {
    if (rest_.starts_with('{')) refuse("expected a value or a list, such as [\"a=1\", \"b=2\"], but found " + found());
    const bool has_quotes = is_at_quote();
    std::string text = has_quotes ? quoted() : plain_word(ends);
    if (!has_quotes && text.empty()) refuse("expected a value, but found " + found());
    if (!has_quotes && text.find_first_of("\"'`#[") != std::string::npos)
      refuse("write quotes around all of " + text + ". A comment needs a space before its #");
    if (has_quotes && ends.find(rest_.front()) == std::string_view::npos && !is_at_line_end())
      refuse("unexpected " + found() + " after a quote. Write \\\" for a quote within \"…\"");
    if (!is_utf8(text)) refuse("the value '" + text + "' is not UTF-8: save the file as UTF-8");
    return {std::move(text), line_};
  }

  std::string plain_word(std::string_view ends) {
    std::string word = take_until(ends);
    for (const std::string_view mark : typographic_marks) {
      if (word.find(mark) != std::string::npos)
        refuse("'" + word + "' has a typographic quote or space: type it again with \" and plain spaces");
    }
    return word;
  }

  std::string quoted() {
    const char mark = rest_.front();
    if (rest_.starts_with(std::string(3, mark))) refuse("triple quotes are not supported: write the value on one line");
    take(mark);
    std::string text;
    while (!take(mark)) {
      if (rest_.starts_with('\n')) refuse(std::string{"the quote "} + mark + " does not end in this line");
      if (mark == '"' && take('\\')) {
        escape(text);
      } else {
        text += rest_.front();
        rest_.remove_prefix(1);
      }
    }
    return text;
  }

  void escape(std::string& to) {
    constexpr std::string_view names = "\"\\nrt";
    constexpr std::string_view meanings = "\"\\\n\r\t";
    if (const std::size_t at = names.find(rest_.front()); at != std::string_view::npos) {
      to += meanings[at];
      return rest_.remove_prefix(1);
    }
    const std::size_t size = rest_.starts_with('u') ? 4 : rest_.starts_with('U') ? 8 : 0;
    const std::string_view digits = rest_.substr(1, size);
    std::uint32_t code = 0;
    const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), code, 16).ptr;
    if (end != digits.data() + digits.size() || code == 0 || code > 0x10FFFF)
      refuse("unknown escape before " + found() + ": write \\\\ for a backslash, or use '…' around the value");
    append_utf8(to, code);
    rest_.remove_prefix(1 + size);
  }

  std::string_view rest_;
  const std::string& path_;
  std::size_t line_ = 1;
};

}  // namespace

failure mistake(const std::string& path, std::size_t line, const std::string& problem) {
  constexpr std::size_t columns_max = 1000;
  const std::string place = line == 0 ? path : path + ':' + std::to_string(line);
  return {exit_code::wrong_use, output::printable(place + ": " + problem, columns_max)};
}

std::vector<setting> parse_settings(std::string_view text, const std::string& path) {
  if (text.find('\0') != std::string_view::npos)
    throw mistake(path, 0, "the file is UTF-16, or no text at all: save it as UTF-8");
  const std::string plain = with_plain_line_ends(text);
  return settings_parser{plain, path}.parse();
}

std::vector<setting> read_settings(const std::string& path) {
  const auto unreadable = [&path] {
    return mistake(path, 0, "cannot read the configuration file: " + std::generic_category().message(errno));
  };
  // A pipe would block the agent, and be empty at a reload.
  const support::file_descriptor file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
  struct stat about{};
  if (!file || ::fstat(file.number(), &about) != 0) throw unreadable();
  if (!S_ISREG(about.st_mode)) throw mistake(path, 0, "expected a regular file, not a directory, pipe or device");
  std::string text;
  std::array<char, 4096> piece{};
  for (ssize_t size = 0; (size = ::read(file.number(), piece.data(), piece.size())) != 0;) {
    if (size < 0 && errno != EINTR) throw unreadable();
    if (size > 0) text.append(piece.data(), static_cast<std::size_t>(size));
    if (text.size() > file_size_max) throw mistake(path, 0, "a configuration file has at most 1 MiB");
  }
  return parse_settings(text, path);
}

}  // namespace tool::config
