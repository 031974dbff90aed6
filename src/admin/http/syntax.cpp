#include "admin/http/syntax.hpp"
#include <algorithm>
#include "admin/text/notation.hpp"

namespace artillery::admin::http {

namespace {

/// Removes the text up to `separator`, or all of it, from `rest`. Returns it without the separator.
std::string_view take_until(std::string_view& rest, std::string_view separator) {
  const std::string_view first = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), first.size() + separator.size()));
  return first;
}

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

bool has_line_end(std::string_view text) {
  return text.find_first_of("\r\n") != std::string_view::npos;
}

std::optional<request> parse_request_line(std::string_view line) {
  if (has_line_end(line)) return std::nullopt;
  const std::string_view method = take_until(line, " ");
  std::string_view target = take_until(line, " ");
  if (method.empty() || target.empty() || (line != "HTTP/1.1" && line != "HTTP/1.0")) return std::nullopt;
  // By default, HAProxy checks health with OPTIONS.
  request asked{.path = std::string{take_until(target, "?")},
                .reads = method == "GET" || method == "HEAD" || method == "OPTIONS",
                .is_last = line != "HTTP/1.1",
                .omits_body = method == "HEAD"};
  while (!target.empty()) {
    std::string_view parameter = take_until(target, "&");
    if (take_until(parameter, "=") == "after") asked.after = parameter;
  }
  return asked;
}

/// Returns false if the header is invalid.
bool parse_header(std::string_view line, request& into) {
  if (has_line_end(line) || line.find(':') == std::string_view::npos) return false;
  const std::string_view name = take_until(line, ":");
  std::string_view value = without_blanks(line);
  if (name.empty() || name != without_blanks(name)) return false;
  if (is_spelling_of(name, "host")) {
    if (!into.host.empty()) return false;
    into.host = value;
  }
  // A body is never read, so the next request could not be found.
  if (is_spelling_of(name, "transfer-encoding") || (is_spelling_of(name, "content-length") && value != "0"))
    into.is_last = true;
  while (is_spelling_of(name, "connection") && !value.empty()) {
    if (is_spelling_of(without_blanks(take_until(value, ",")), "close")) into.is_last = true;
  }
  return true;
}

const char* reason_phrase(int status) {
  switch (status) {
    case 200: return "OK";
    case 400: return "Bad Request";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 431: return "Request Header Fields Too Large";
    case 503: return "Service Unavailable";
    default: return "";
  }
}

}  // namespace

std::optional<request> parse_request(std::string_view head) {
  if (!head.ends_with("\r\n\r\n")) return std::nullopt;
  head.remove_suffix(2);
  std::optional<request> asked = parse_request_line(take_until(head, "\r\n"));
  while (asked && !head.empty()) {
    if (!parse_header(take_until(head, "\r\n"), *asked)) return std::nullopt;
  }
  return asked;
}

std::string encode_response(const request& asked, const response& answer, std::string_view policy) {
  std::string text = "HTTP/1.1 " + std::to_string(answer.status) + ' ' + reason_phrase(answer.status) + "\r\n";
  const auto add = [&text](std::string_view name, std::string_view value) {
    text.append(name).append(": ").append(value).append("\r\n");
  };
  add("Accept-Ranges", "none");
  if (answer.status == 405) add("Allow", "GET, HEAD, OPTIONS");
  add("Cache-Control", "no-store");
  asked.is_last ? add("Connection", "close") : add("Keep-Alive", "timeout=" + std::to_string(client_timeout_seconds));
  add("Content-Length", std::to_string(answer.body.size()));
  add("Content-Security-Policy", policy);
  add("Content-Type", answer.type);
  add("Cross-Origin-Resource-Policy", "same-origin");
  add("X-Content-Type-Options", "nosniff");
  text += "\r\n";
  if (!asked.omits_body) text += answer.body;
  return text;
}

}  // namespace artillery::admin::http
