#include "redis/reply_writer.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace tool::redis {
namespace {

template <class Number>
void append_number(std::string& out, Number value) {
  std::array<char, 24> digits;  // NOLINT(*-member-init): written before it is read
  const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  out.append(digits.data(), static_cast<std::size_t>(end - digits.data()));
}

}  // namespace

reply_writer& reply_writer::simple(std::string_view text) {
  ((out_ += '+') += text) += "\r\n";
  return *this;
}

reply_writer& reply_writer::error(std::string_view text) {
  const std::size_t begin = out_.size() + 1;
  (out_ += '-') += text;
  std::replace_if(
      out_.begin() + static_cast<std::ptrdiff_t>(begin), out_.end(), [](char c) { return c == '\r' || c == '\n'; },
      ' ');
  out_ += "\r\n";
  return *this;
}

reply_writer& reply_writer::number(std::int64_t value) {
  append_number(out_ += ':', value);
  out_ += "\r\n";
  return *this;
}

reply_writer& reply_writer::text(std::string_view value) {
  head('$', value.size());
  (out_ += value) += "\r\n";
  return *this;
}

reply_writer& reply_writer::plain_text(std::string_view value) {
  if (spoken_ == protocol::resp2) return text(value);
  constexpr std::string_view kind = "txt:";
  head('=', kind.size() + value.size());
  ((out_ += kind) += value) += "\r\n";
  return *this;
}

reply_writer& reply_writer::none() {
  out_ += spoken_ == protocol::resp2 ? "$-1\r\n" : "_\r\n";
  return *this;
}

reply_writer& reply_writer::list(std::size_t count) {
  return head('*', count);
}

reply_writer& reply_writer::no_list() {
  out_ += spoken_ == protocol::resp2 ? "*-1\r\n" : "_\r\n";
  return *this;
}

reply_writer& reply_writer::push(std::size_t count) {
  return head(spoken_ == protocol::resp2 ? '*' : '>', count);
}

reply_writer& reply_writer::encoded(std::string_view replies) {
  out_ += replies;
  return *this;
}

reply_writer& reply_writer::map(std::size_t count) {
  return spoken_ == protocol::resp2 ? head('*', 2 * count) : head('%', count);
}

reply_writer& reply_writer::head(char kind, std::size_t count) {
  append_number(out_ += kind, count);
  out_ += "\r\n";
  return *this;
}

}  // namespace tool::redis
