#include "base/dns/dns_name.hpp"

#include <algorithm>

namespace artillery {
namespace {

/// Length bytes are at most 63, so this changes only letters.
constexpr unsigned char folded(char c) noexcept {
  return static_cast<unsigned char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

std::strong_ordering compare(std::string_view a, std::string_view b) noexcept {
  return std::lexicographical_compare_three_way(a.begin(), a.end(), b.begin(), b.end(),
                                                [](char x, char y) { return folded(x) <=> folded(y); });
}

}  // namespace

std::optional<dns_name> dns_name::of(std::initializer_list<std::string_view> labels) {
  dns_name name;
  for (const std::string_view label : labels)
    if (!name.append(label)) return std::nullopt;
  return name;
}

std::optional<dns_name> dns_name::parse(std::string_view text) {
  dns_name name;
  std::string label;
  if (text.ends_with('.') && !text.ends_with("\\.")) text.remove_suffix(1);
  if (text.empty()) return name;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '.') {
      if (!name.append(label)) return std::nullopt;
      label.clear();
      continue;
    }
    if (text[i] == '\\') ++i;
    if (i == text.size()) return std::nullopt;
    label += text[i];
  }
  if (!name.append(label)) return std::nullopt;
  return name;
}

bool dns_name::append(std::string_view label) {
  if (label.empty() || label.size() > label_max || wire_.size() + label.size() + 2 > size_max) return false;
  wire_ += static_cast<char>(label.size());
  wire_ += label;
  return true;
}

bool dns_name::append(const dns_name& rest) {
  if (wire_.size() + rest.wire_.size() + 1 > size_max) return false;
  wire_ += rest.wire_;
  return true;
}

std::vector<std::string_view> dns_name::labels() const {
  std::vector<std::string_view> all;
  for (std::string_view rest = wire_; !rest.empty();) {
    const auto length = std::size_t{static_cast<unsigned char>(rest.front())};
    all.push_back(rest.substr(1, length));
    rest.remove_prefix(1 + length);
  }
  return all;
}

std::string_view dns_name::first() const noexcept {
  if (wire_.empty()) return {};
  return std::string_view{wire_}.substr(1, static_cast<std::size_t>(wire_.front()));
}

dns_name dns_name::parent() const {
  dns_name rest;
  if (!wire_.empty()) rest.wire_ = wire_.substr(1 + static_cast<std::size_t>(wire_.front()));
  return rest;
}

bool dns_name::ends_with(const dns_name& suffix) const noexcept {
  std::string_view rest = wire_;
  while (rest.size() > suffix.wire_.size())
    rest.remove_prefix(1 + std::size_t{static_cast<unsigned char>(rest.front())});
  return compare(rest, suffix.wire_) == std::strong_ordering::equal;
}

bool operator==(const dns_name& a, const dns_name& b) noexcept {
  return compare(a.wire_, b.wire_) == std::strong_ordering::equal;
}

std::strong_ordering operator<=>(const dns_name& a, const dns_name& b) noexcept {
  return compare(a.wire_, b.wire_);
}

std::string to_string(const dns_name& name) {
  std::string text;
  for (const std::string_view label : name.labels()) {
    if (!text.empty()) text += '.';
    for (const char c : label) {
      if (c == '.' || c == '\\') text += '\\';
      text += c;
    }
  }
  return text.empty() ? "." : text;
}

}  // namespace artillery
