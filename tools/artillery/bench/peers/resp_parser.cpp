#include "bench/peers/resp_parser.hpp"

#include <charconv>
#include <utility>

namespace tool::bench {
namespace {

constexpr char null_element = '_';

}  // namespace

resp_parser::outcome resp_parser::parse(std::string_view& input) {
  for (; missing_ != 0; --missing_) {
    if (const outcome result = parse_element(input); result != outcome::complete) return result;
  }
  reply_ = {};
  parts_.clear();
  for (const element& each : elements_) {
    const std::string_view text = input.substr(each.offset, each.size);
    parts_.push_back(text);
    if (each.type == null_element) ++reply_.nulls;
    if (each.type == '-' && reply_.error.empty()) reply_.error = text.empty() ? "ERR" : text;
  }
  reply_.parts = parts_;
  elements_.clear();
  missing_ = 1;
  input.remove_prefix(std::exchange(offset_, 0));
  return outcome::complete;
}

resp_parser::outcome resp_parser::parse_element(std::string_view input) {
  if (offset_ > reply_size_max) return outcome::too_large;
  if (offset_ == input.size()) return outcome::incomplete;
  const char type = input[offset_];
  const bool is_sized = type == '$' || type == '*';
  if (!is_sized && type != '+' && type != '-' && type != ':') return outcome::malformed;
  const std::string_view line = input.substr(offset_ + 1, line_size_max);
  const std::size_t size = line.find("\r\n");
  if (size == std::string_view::npos) return line.size() < line_size_max ? outcome::incomplete : outcome::too_large;
  const std::size_t next = offset_ + 1 + size + 2;
  if (is_sized) return parse_sized(input, type, line.substr(0, size), next);
  elements_.push_back({type, offset_ + 1, size});
  offset_ = next;
  return outcome::complete;
}

/// Parses a bulk string or the start of an array. `content` is the offset after the line with the length.
resp_parser::outcome resp_parser::parse_sized(std::string_view input, char type, std::string_view length,
                                              std::size_t content) {
  if (length == "-1") {
    elements_.push_back({null_element, content, 0});
    offset_ = content;
    return outcome::complete;
  }
  std::size_t size = 0;
  const auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), size);
  if (error != std::errc{} || end != length.data() + length.size()) return outcome::malformed;
  if (size > reply_size_max || content + size > reply_size_max) return outcome::too_large;
  if (type == '*') {
    if (elements_.size() + missing_ - 1 + size > parts_max) return outcome::too_large;
    missing_ += size;
    offset_ = content;
    return outcome::complete;
  }
  if (input.size() < content + size + 2) return outcome::incomplete;
  if (input.substr(content + size, 2) != "\r\n") return outcome::malformed;
  elements_.push_back({type, content, size});
  offset_ = content + size + 2;
  return outcome::complete;
}

}  // namespace tool::bench
