#include "redis/request_reader.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <string>

namespace tool::redis {
namespace {

constexpr std::string_view line_end = "\r\n";

}  // namespace

std::span<char> request_reader::room() {
  // If the last read filled the buffer, the client sends more at once than fits.
  if (end_ == buffer_.size() && end_ < buffer_kept_max) buffer_.resize(4 * end_);
  if (first_ == end_) {
    first_ = at_ = end_ = 0;
    // A connection that once sent something large does not keep the memory.
    if (buffer_.capacity() > buffer_kept_max) buffer_ = std::vector<char>(buffer_size_min);
  }
  if (end_ == buffer_.size() && first_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + first_, end_ - first_);
    at_ -= first_;
    end_ -= first_;
    first_ = 0;
  }
  if (end_ == buffer_.size()) buffer_.resize(std::max(buffer_size_min, 2 * buffer_.size()));
  return std::span{buffer_}.subspan(end_);
}

request_reader::outcome request_reader::next() {
  do {
    while (missing_ == 0) {
      forget_request();
      if (at_ == end_) return outcome::incomplete;
      if (buffer_[at_] != '*') {
        if (const auto line = take_line()) return *line;
      } else if (!begin_request()) {
        return outcome::incomplete;
      }
    }
    while (missing_ != 0) {
      const bool was_too_large = is_too_large_;
      const bool is_taken = take_argument();
      if (is_too_large_ && !was_too_large) return outcome::too_large;
      if (!is_taken) return outcome::incomplete;
    }
  } while (is_too_large_);
  return finish_request();
}

void request_reader::forget_request() noexcept {
  first_ = at_;
  places_.clear();
  request_.clear();
  is_too_large_ = false;
}

/// Reads the number of arguments. Like Redis, ignores requests without any.
bool request_reader::begin_request() {
  const auto count = take_number("multibulk");
  if (!count) return false;
  if (*count > static_cast<std::int64_t>(arguments_max)) throw protocol_error{"invalid multibulk length"};
  missing_ = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  return true;
}

/// Reads the line that begins at `at_`: a kind of one character, and a number. Returns nothing if it is incomplete.
std::optional<std::int64_t> request_reader::take_number(const char* name) {
  constexpr std::size_t size_max = 32;
  const std::string_view rest{buffer_.data() + at_, std::min(end_ - at_, size_max + line_end.size())};
  // Almost all numbers are a few digits.
  constexpr std::size_t short_size_max = 8;
  std::int64_t value = 0;
  std::size_t size = 1;
  for (; size < std::min(rest.size(), short_size_max) && rest[size] >= '0' && rest[size] <= '9'; ++size)
    value = 10 * value + (rest[size] - '0');
  if (size > 1 && size + 1 < rest.size() && rest[size] == '\r' && rest[size + 1] == '\n') {
    at_ += size + line_end.size();
    return value;
  }
  size = rest.find(line_end);
  if (size == std::string_view::npos && rest.size() == size_max + line_end.size())
    throw protocol_error{"invalid " + std::string{name} + " length"};
  if (size == std::string_view::npos) return std::nullopt;
  const auto [end, fault] = std::from_chars(rest.data() + 1, rest.data() + size, value);
  if (fault != std::errc{} || end != rest.data() + size)
    throw protocol_error{"invalid " + std::string{name} + " length"};
  at_ += size + line_end.size();
  return value;
}

bool request_reader::take_argument() {
  if (!size_) {
    if (at_ == end_) return false;
    if (buffer_[at_] != '$') throw protocol_error{std::string{"expected '$', got '"} + buffer_[at_] + "'"};
    const auto size = take_number("bulk");
    if (!size) return false;
    if (*size < 0 || *size > announced_size_max) throw protocol_error{"invalid bulk length"};
    size_ = static_cast<std::size_t>(*size);
    if (*size_ > allowed_.argument_size_max || at_ - first_ > allowed_.request_size_max - *size_) is_too_large_ = true;
  }
  if (is_too_large_) return skip_argument();
  if (end_ - at_ < *size_ + line_end.size()) return false;
  if (std::string_view{buffer_.data() + at_ + *size_, line_end.size()} != line_end)
    throw protocol_error{"an argument is longer than its announced length"};
  places_.emplace_back(at_ - first_, *size_);
  at_ += *size_ + line_end.size();
  size_.reset();
  --missing_;
  return true;
}

/// Drops what has arrived of an argument. `size_` becomes what is still missing of it.
bool request_reader::skip_argument() noexcept {
  const std::size_t arrived = end_ - at_;
  const std::size_t whole = *size_ + line_end.size();
  // The line end is dropped in one piece, so that `size_` needs no sign.
  const std::size_t dropped = arrived >= whole ? whole : std::min(arrived, *size_);
  at_ += dropped;
  first_ = at_;
  places_.clear();
  if (dropped < whole) {
    *size_ -= dropped;
    return false;
  }
  size_.reset();
  --missing_;
  return true;
}

request_reader::outcome request_reader::finish_request() {
  for (const auto& [offset, size] : places_) request_.emplace_back(buffer_.data() + first_ + offset, size);
  return outcome::whole;
}

/// Returns nothing if the line has no words.
std::optional<request_reader::outcome> request_reader::take_line() {
  const std::string_view rest{buffer_.data() + at_, end_ - at_};
  const std::size_t size = rest.find('\n');
  if (std::min(size, rest.size()) > line_size_max) throw protocol_error{"too big inline request"};
  if (size == std::string_view::npos) return outcome::incomplete;
  const std::span line = std::span{buffer_}.subspan(at_, size);
  at_ += size + 1;
  if (!split_line(line, request_)) throw protocol_error{"unbalanced quotes in request"};
  return request_.empty() ? std::nullopt : std::optional{outcome::whole};
}

namespace {

bool is_space(char c) noexcept {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n' || c == '\v' || c == '\f';
}

std::optional<char> hex_byte(const char* digits, const char* end) noexcept {
  unsigned value = 0;
  if (end - digits < 2 || std::from_chars(digits, digits + 2, value, 16).ptr != digits + 2) return std::nullopt;
  return static_cast<char>(value);
}

char escaped(char c) noexcept {
  switch (c) {
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    case 'b': return '\b';
    case 'a': return '\a';
    default: return c;
  }
}

/// Reads the rest of a word in quotes, and writes it to `to`. Returns null if the quotes are not closed, or if
/// something follows them.
const char* take_quoted(const char* from, const char* end, char quote, char*& to) noexcept {
  for (; from != end && *from != quote; ++from) {
    if (*from != '\\' || from + 1 == end) {
      *to++ = *from;
    } else if (quote == '\'') {
      if (from[1] == quote) ++from;
      *to++ = *from;
    } else if (const auto byte = from[1] == 'x' ? hex_byte(from + 2, end) : std::nullopt) {
      *to++ = *byte;
      from += 3;
    } else {
      *to++ = escaped(*++from);
    }
  }
  const bool is_closed = from != end && (from + 1 == end || is_space(from[1]));
  return is_closed ? from + 1 : nullptr;
}

}  // namespace

bool split_line(std::span<char> line, arguments& words) {
  const char* from = line.data();
  const char* const end = from + line.size();
  char* to = line.data();  // never after `from`
  for (;;) {
    while (from != end && is_space(*from)) ++from;
    if (from == end) return true;
    const char* const word = to;
    while (from != end && !is_space(*from)) {
      if (*from != '"' && *from != '\'') {
        *to++ = *from++;
        continue;
      }
      const char quote = *from++;
      from = take_quoted(from, end, quote, to);
      if (from == nullptr) return false;
    }
    words.emplace_back(word, static_cast<std::size_t>(to - word));
  }
}

}  // namespace tool::redis
