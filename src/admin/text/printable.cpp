#include "admin/text/printable.hpp"
#include <algorithm>
#include "admin/text/byte_json.hpp"

namespace artillery::admin {

namespace {

bool is_continuation(char byte) noexcept {
  return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

/// Size in bytes of the character at `at`; 0 if it is not valid UTF-8.
std::size_t character_at(std::string_view text, std::size_t at) noexcept {
  std::size_t size = 1;
  while (size < 4 && at + size < text.size() && is_continuation(text[at + size])) ++size;
  return is_utf8(text.substr(at, size)) ? size : 0;
}

std::string escape(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  for (const char one : bytes) {
    const auto byte = static_cast<unsigned char>(one);
    out += {'\\', 'x', digits[byte >> 4U], digits[byte & 15U]};
  }
  return out;
}

}  // namespace

std::size_t columns_of(std::string_view text) noexcept {
  return static_cast<std::size_t>(
      std::count_if(text.begin(), text.end(), [](char byte) { return !is_continuation(byte); }));
}

std::string printable(std::string_view text, std::size_t columns_max) {
  std::string out;
  std::size_t columns = 0;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t size = character_at(text, at);
    const std::string_view character = text.substr(at, std::max<std::size_t>(size, 1));
    const bool plain = size > 0 && control_size(character) == 0;
    const std::string shown = plain ? std::string{character} : escape(character);
    const std::size_t width = plain ? 1 : shown.size();
    const bool is_last = at + character.size() == text.size();
    if (columns + width > columns_max - (is_last ? 0 : 1)) return out + "…";
    out += shown;
    columns += width;
    at += character.size();
  }
  return out;
}

}  // namespace artillery::admin
