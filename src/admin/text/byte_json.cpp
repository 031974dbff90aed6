#include "admin/text/byte_json.hpp"

#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>

namespace artillery::admin {

namespace {

constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::uint8_t byte_at(std::string_view text, std::size_t at) noexcept {
  return static_cast<std::uint8_t>(text[at]);
}

/// Form of a UTF-8 sequence, by its first byte: the number of bytes that follow, and the range of the first of them.
struct sequence {
  std::size_t following = 0;
  std::uint8_t low = 0x80;
  std::uint8_t high = 0xbf;
};

std::optional<sequence> sequence_of(std::uint8_t first) noexcept {
  if (first < 0x80) return sequence{};
  if (first >= 0xc2 && first <= 0xdf) return sequence{1};
  if (first == 0xe0) return sequence{2, 0xa0, 0xbf};
  if (first == 0xed) return sequence{2, 0x80, 0x9f};
  if (first >= 0xe1 && first <= 0xef) return sequence{2};
  if (first == 0xf0) return sequence{3, 0x90, 0xbf};
  if (first >= 0xf1 && first <= 0xf3) return sequence{3};
  if (first == 0xf4) return sequence{3, 0x80, 0x8f};
  return std::nullopt;
}

}  // namespace

bool is_utf8(std::string_view text) noexcept {
  for (std::size_t at = 0; at < text.size();) {
    auto expected = sequence_of(byte_at(text, at++));
    if (!expected || text.size() - at < expected->following) return false;
    for (std::size_t i = 0; i < expected->following; ++i, ++at) {
      const std::uint8_t low = i == 0 ? expected->low : 0x80;
      const std::uint8_t high = i == 0 ? expected->high : 0xbf;
      if (byte_at(text, at) < low || byte_at(text, at) > high) return false;
    }
  }
  return true;
}

std::string to_base64(std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const std::size_t count = std::min<std::size_t>(3, bytes.size() - at);
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 3; ++i) group = group << 8U | (i < count ? byte_at(bytes, at + i) : 0U);
    for (std::size_t i = 0; i < 4; ++i) out += i <= count ? alphabet[group >> (18 - 6 * i) & 63U] : '=';
  }
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  std::size_t padding = 0;
  while (padding < 2 && padding < text.size() && text[text.size() - 1 - padding] == '=') ++padding;
  std::string out;
  out.reserve(text.size() / 4 * 3);
  std::uint32_t group = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_padding = at >= text.size() - padding;
    const std::size_t digit = is_padding ? 0 : alphabet.find(text[at]);
    if (digit == std::string_view::npos) return std::nullopt;
    group = group << 6U | static_cast<std::uint32_t>(digit);
    if (at % 4 != 3) continue;
    for (std::size_t i = 0; i < 3; ++i) out += static_cast<char>(group >> (16 - 8 * i) & 255U);
    group = 0;
  }
  out.resize(out.size() - padding);
  // The bits cut off by padding must be zero; otherwise two texts would encode the same bytes.
  if (to_base64(out) != text) return std::nullopt;
  return out;
}

nlohmann::json bytes_to_json(std::string_view bytes) {
  if (is_utf8(bytes)) return std::string{bytes};
  return {{"base64", to_base64(bytes)}};
}

std::optional<std::string> bytes_from_json(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (!value.is_object() || value.size() != 1) return std::nullopt;
  const auto encoded = value.find("base64");
  if (encoded == value.end() || !encoded->is_string()) return std::nullopt;
  return from_base64(encoded->get_ref<const std::string&>());
}

std::size_t control_size(std::string_view text) noexcept {
  const std::uint8_t first = byte_at(text, 0);
  if (first < 0x20 || first == 0x7f) return 1;
  // U+0080 to U+009F, which some terminals treat like escape sequences.
  if (first == 0xc2) return text.size() >= 2 && byte_at(text, 1) < 0xa0 ? 2 : 0;
  if (first != 0xe2 || text.size() < 3) return 0;
  // U+202A to U+202E and U+2066 to U+2069 set the direction of all text that follows in the line.
  const std::uint8_t last = byte_at(text, 2);
  const bool sets_direction = (byte_at(text, 1) == 0x80 && last >= 0xaa && last <= 0xae) ||
                              (byte_at(text, 1) == 0x81 && last >= 0xa6 && last <= 0xa9);
  return sets_direction ? 3 : 0;
}

std::string to_json_text(const nlohmann::json& value, int indent) {
  std::string text = value.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace);
  // The library has escaped the characters below U+0020 in strings.
  std::string escaped;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t size = byte_at(text, at) < 0x7f ? 0 : control_size(std::string_view{text}.substr(at));
    if (size == 0) continue;
    const std::string quoted = nlohmann::json(text.substr(at, size)).dump(-1, ' ', true);
    escaped.append(text, copied, at - copied).append(quoted, 1, quoted.size() - 2);
    copied = at + size;
  }
  if (copied == 0) return text;
  return escaped + text.substr(copied);
}

std::string to_line(const nlohmann::json& value) {
  return to_json_text(value, -1);
}

}  // namespace artillery::admin
