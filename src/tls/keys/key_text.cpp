#include "tls/keys/key_text.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <optional>

#include "artillery/keys.hpp"

namespace artillery::tls {
namespace {

constexpr std::string_view spaces = " \t\r\v\f";
constexpr std::string_view heading =
    "# Keys of an artillery cluster. Keep them secret: who has one can join, read and write. The first is in use.\n";
constexpr std::string_view remedy =
    ". Copy the file again from a host where it works, or make a new one: artillery key generate FILE";

/// Windows programs may write each character as two bytes, and begin files with a byte order mark.
std::string plain_text(std::string_view text) {
  constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
  if (text.starts_with(utf8_mark)) text.remove_prefix(utf8_mark.size());
  const bool is_wide = text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff");
  if (is_wide) text.remove_prefix(2);
  std::string plain;
  plain.reserve(text.size());
  std::copy_if(text.begin(), text.end(), std::back_inserter(plain), [&](char c) { return !is_wide || c != '\0'; });
  if (plain.find('\n') == std::string::npos) std::replace(plain.begin(), plain.end(), '\r', '\n');
  return plain;
}

/// Removes and returns the text before the first of `separators`; all of it if there is none.
std::string_view next_part(std::string_view& text, std::string_view separators) {
  const std::size_t end = std::min(text.find_first_of(separators), text.size());
  const std::string_view part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

std::string_view trimmed(std::string_view text) {
  const std::size_t begin = std::min(text.find_first_not_of(spaces), text.size());
  text.remove_prefix(begin);
  return text.substr(0, text.find_last_not_of(spaces) + 1);
}

std::optional<std::vector<std::byte>> from_hex(std::string_view text) {
  std::vector<std::byte> bytes;
  bytes.reserve(text.size() / 2);  // no copy is left behind
  for (std::size_t at = 0; at + 1 < text.size(); at += 2) {
    std::uint8_t value = 0;
    const auto [end, error] = std::from_chars(text.data() + at, text.data() + at + 2, value, 16);
    if (error != std::errc{} || end != text.data() + at + 2) return std::nullopt;
    bytes.push_back(std::byte{value});
  }
  return bytes;
}

/// With or without padding, also in the variant for file names and addresses.
std::optional<std::vector<std::byte>> from_base64(std::string_view text) {
  constexpr std::string_view others = "+/-_";
  const std::string_view digits = text.substr(0, text.find_last_not_of('=') + 1);
  const auto is_digit = [&](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           others.find(c) != std::string_view::npos;
  };
  const std::size_t last_group = digits.size() % 4;
  if (text.size() - digits.size() > 2 || last_group == 1 || !std::all_of(digits.begin(), digits.end(), is_digit))
    return std::nullopt;
  wiped_text copy{std::string{}};
  std::string& padded = copy.text;
  padded.reserve(text.size() + 3);  // first, since a larger string would leave a copy of the key behind
  padded = digits;
  std::replace(padded.begin(), padded.end(), '-', '+');
  std::replace(padded.begin(), padded.end(), '_', '/');
  const std::size_t padding = (4 - last_group) % 4;
  padded.append(padding, '=');
  std::vector<std::byte> bytes(padded.size() / 4 * 3);
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(padded.data()), static_cast<int>(padded.size()));
  if (size < 0) return std::nullopt;
  bytes.resize(static_cast<std::size_t>(size) - padding);
  return bytes;
}

cluster_key parse_key(std::string_view text, const std::string& where) {
  // 32 bytes in base64 have an odd number of digits, or `=` at the end.
  auto bytes = text.size() % 2 == 0 ? from_hex(text) : std::nullopt;
  if (!bytes) bytes = from_base64(text);
  if (!bytes) throw key_error{where + " is not a key: expected 32 bytes in base64 or hex" + std::string{remedy}};
  if (bytes->size() != secret_size) {
    const std::string size = std::to_string(bytes->size());
    wipe(*bytes);
    throw key_error{where + " has a key of " + size + " bytes: expected 32" + std::string{remedy}};
  }
  secret value{};
  std::copy(bytes->begin(), bytes->end(), value.begin());
  wipe(*bytes);
  if (value == secret{})
    throw key_error{
        where +
        " has a key that anybody can guess: all its bytes are 0. Make another one: artillery key generate FILE"};
  const cluster_key made{value};
  wipe(value);
  return made;
}

/// The number after the first key. Anything else there was not written by this library.
std::uint32_t parse_choice(std::string_view text, const std::string& where) {
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size())
    throw key_error{where + " has more than a key: expected one key a line, and # before a comment" +
                    std::string{remedy}};
  return number;
}

void add_key(key_list& list, const cluster_key& key, const std::string& where) {
  const auto same =
      std::find_if(list.keys.begin(), list.keys.end(), [&](const auto& one) { return one.id() == key.id(); });
  if (same == list.keys.end()) {
    list.keys.push_back(key);
  } else if (same->value() != key.value()) {
    throw key_error{where + " has a key with the same id as one before. Make another one: artillery key generate FILE"};
  }
}

}  // namespace

key_list parse_keys(std::string_view text, const std::string& name) {
  wiped_text plain{plain_text(text)};
  if (plain.text.find("-----BEGIN ") != std::string::npos)
    throw key_error{
        name +
        " has a certificate or a private key in PEM format: expected a cluster key. Make one: artillery key "
        "generate FILE. Only programs can use certificates, with artillery::use_certificates"};
  key_list list;
  std::string_view rest = plain.text;
  for (int number = 1; !rest.empty(); ++number) {
    std::string_view line = next_part(rest, "\n");
    const std::string where = "line " + std::to_string(number) + " of " + name;
    line = trimmed(next_part(line, "#"));
    if (line.empty()) continue;
    const std::string_view key = next_part(line, spaces);
    add_key(list, parse_key(key, where), where);
    const std::string_view more = trimmed(line);
    if (!more.empty()) {
      const std::uint32_t choice = parse_choice(more, where);
      if (list.keys.size() == 1) list.choice = choice;
    }
  }
  if (list.keys.empty()) throw key_error{name + " has no key" + std::string{remedy}};
  if (list.keys.size() > cluster_keys::keys_max)
    throw key_error{name + " has " + std::to_string(list.keys.size()) + " keys: expected at most " +
                    std::to_string(cluster_keys::keys_max) + ". Remove the lines of keys that are not used any more"};
  return list;
}

std::string to_text(const key_list& list) {
  constexpr std::size_t line_size_max = 64;
  std::string text;
  text.reserve(heading.size() + line_size_max * list.keys.size());  // no copy is left behind
  text += heading;
  for (const cluster_key& key : list.keys) {
    std::array<unsigned char, 4 * ((secret_size + 2) / 3) + 1> encoded{};
    const int size = EVP_EncodeBlock(encoded.data(), reinterpret_cast<const unsigned char*>(key.value().data()),
                                     static_cast<int>(secret_size));
    text.append(reinterpret_cast<const char*>(encoded.data()), static_cast<std::size_t>(size));
    if (&key == &list.keys.front() && list.choice != 0) text += ' ' + std::to_string(list.choice);
    text += '\n';
  }
  return text;
}

}  // namespace artillery::tls
