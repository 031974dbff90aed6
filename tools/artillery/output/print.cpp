#include "output/print.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <system_error>

#include "byte_json.hpp"
#include "exit_code.hpp"
#include "output/event_text.hpp"
#include "output/table.hpp"

namespace tool::output {

namespace {

std::string indented(const nlohmann::json& value) {
  return to_json_text(value, 2) + '\n';
}

std::string printable_lines(std::string_view text) {
  std::string lines;
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1))
    lines += printable(text.substr(0, end)) + '\n';
  return lines + printable(text);
}

}  // namespace

void write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR) {
      throw failure{exit_code::failed, "cannot write to standard output: " + std::generic_category().message(errno)};
    }
  }
}

void print_to_error(std::string_view lines) {
  std::fputs(printable_lines(lines).c_str(), stderr);
}

void print_message(std::string_view text) {
  print_to_error("artillery: " + printable(text) + '\n');
}

void print(output_format format, const nlohmann::json& value, std::string_view text) {
  switch (format) {
    case output_format::table:
    case output_format::prometheus: return write(printable_lines(text));
    case output_format::json: return write(indented(value));
    case output_format::jsonl: return write(to_line(value) + '\n');
  }
}

void print_rows(output_format format, const nlohmann::json& rows, std::string_view text) {
  if (format != output_format::jsonl) return print(format, rows, text);
  std::string lines;
  for (const nlohmann::json& row : rows) lines += to_line(row) + '\n';
  write(lines);
}

void print_event(output_format format, const nlohmann::json& event) {
  write((format == output_format::table ? event_text(event) : to_line(event)) + '\n');
}

}  // namespace tool::output
