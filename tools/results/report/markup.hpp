#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace results {

/// A piece of HTML or SVG. A string converts to it only as text, so a name can never become an element.
class markup {
public:
  using attributes = std::initializer_list<std::pair<const char*, std::string>>;

  markup() = default;
  markup(const std::string& text) {
    for (const char one : text) {
      const bool is_special = std::string_view{"<>&\"'"}.find(one) != std::string_view::npos;
      source_ += is_special ? "&#" + std::to_string(one) + ';' : std::string{one};
    }
  }
  markup(const char* text) : markup{std::string{text}} {}

  friend markup element(const char* name, attributes named, const markup& content);

  markup& operator+=(const markup& more) {
    source_ += more.source_;
    return *this;
  }
  friend markup operator+(markup one, const markup& more) { return one += more; }

  [[nodiscard]] const std::string& source() const noexcept { return source_; }

private:
  std::string source_;
};

inline markup element(const char* name, markup::attributes named, const markup& content) {
  markup made;
  made.source_ = std::string{"<"} + name;
  for (const auto& [key, value] : named) made.source_ += std::string{" "} + key + "=\"" + markup{value}.source_ + '"';
  made.source_ += '>' + content.source_ + "</" + name + '>';
  return made;
}

/// Returns an element with a class, or nothing if it would be empty.
inline markup unless_empty(const char* name, const std::string& style, const markup& content) {
  return content.source().empty() ? markup{} : element(name, {{"class", style}}, content);
}

}  // namespace results
