#pragma once

#include <compare>
#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace artillery {

/// A domain name. Names are compared without regard to the case of ASCII letters, but keep it (RFC 6762, section 16).
/// A label may contain any bytes, also dots and spaces.
class dns_name {
public:
  static constexpr std::size_t label_max = 63;
  /// Maximum size on the wire, with a length byte for each label and the final zero.
  static constexpr std::size_t size_max = 255;

  /// The root: a name without labels.
  dns_name() = default;
  /// Returns nothing if a label is empty or too long, or if the name is too long.
  [[nodiscard]] static std::optional<dns_name> of(std::initializer_list<std::string_view> labels);
  /// Parses a name such as `_http._tcp.local`. A dot within a label is written `\.`, a backslash `\\`.
  [[nodiscard]] static std::optional<dns_name> parse(std::string_view text);

  /// Appends a label at the end, nearest to the root. Returns false, and changes nothing, if the label is empty or too
  /// long, or if there is no room for it.
  bool append(std::string_view label);
  bool append(const dns_name& rest);

  [[nodiscard]] bool is_root() const noexcept { return wire_.empty(); }
  [[nodiscard]] std::vector<std::string_view> labels() const;
  /// The first label; empty for the root.
  [[nodiscard]] std::string_view first() const noexcept;
  /// The name without its first label.
  [[nodiscard]] dns_name parent() const;
  [[nodiscard]] bool ends_with(const dns_name& suffix) const noexcept;

  /// The labels as they are sent, each with its length, without the final zero.
  [[nodiscard]] std::string_view wire() const noexcept { return wire_; }

  friend bool operator==(const dns_name& a, const dns_name& b) noexcept;
  friend std::strong_ordering operator<=>(const dns_name& a, const dns_name& b) noexcept;

private:
  std::string wire_;
};

/// Returns the name in the format that `dns_name::parse` accepts.
[[nodiscard]] std::string to_string(const dns_name& name);

}  // namespace artillery
