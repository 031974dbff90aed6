#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

namespace artillery::detail {

/// Returns the name of an enumerator without its enumeration. Both compilers end the text of this function's signature
/// with "Value = artillery::colour::red]", or with a semicolon and more text instead of the bracket.
/// A value without a name appears as "(artillery::colour)7", and the result is empty.
template <auto Value>
[[nodiscard]] constexpr std::string_view enumerator_name() noexcept {
  std::string_view text = __PRETTY_FUNCTION__;
  text.remove_prefix(text.find("Value = "));
  text = text.substr(0, text.find_first_of(";]"));
  text = text.substr(text.rfind(':') + 1);
  return text.find(')') == std::string_view::npos ? text : std::string_view{};
}

/// Returns the names of the enumerators 0 to `Count` - 1.
template <class Enum, std::size_t Count>
[[nodiscard]] constexpr std::array<std::string_view, Count> enumerator_names() noexcept {
  return []<std::size_t... Each>(std::index_sequence<Each...>) {
    return std::array<std::string_view, Count>{enumerator_name<static_cast<Enum>(Each)>()...};
  }(std::make_index_sequence<Count>{});
}

/// Returns the first value above 0 that has no name.
template <class Enum, std::size_t Next = 1>
[[nodiscard]] constexpr std::size_t end_of_enumerators() noexcept {
  if constexpr (std::same_as<std::underlying_type_t<Enum>, bool>)
    return 2;
  else if constexpr (enumerator_name<static_cast<Enum>(Next)>().empty())
    return Next;
  else
    return end_of_enumerators<Enum, Next + 1>();
}

template <class Enum>
inline constexpr auto enumerator_table = enumerator_names<Enum, end_of_enumerators<Enum>()>();

/// Parameter of a `to_string` for `Enums`, whose enumerators must have no gaps.
///
/// A program may have its own `to_string` for one of these types. That function is always the better match, because
/// ours needs this conversion and is a template. So the program's calls are not ambiguous.
template <class... Enums>
struct enumerator_of {
  template <class Enum>
    requires(std::same_as<Enum, Enums> || ...)
  constexpr enumerator_of(Enum value) noexcept {
    const auto index = static_cast<std::size_t>(value);
    if (index < enumerator_table<Enum>.size()) name = enumerator_table<Enum>[index];
  }

  std::string_view name;  ///< empty if the value is no enumerator
};

/// Like `enumerator_of`, for an enum without enumerators.
template <class Enum>
struct number_of {
  constexpr number_of(Enum value) noexcept : number{static_cast<std::underlying_type_t<Enum>>(value)} {}

  std::underlying_type_t<Enum> number;
};

}  // namespace artillery::detail
