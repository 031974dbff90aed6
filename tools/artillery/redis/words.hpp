#pragma once

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

/// Reads the words of a request. The texts of errors are those of Redis.
namespace tool::redis {

/// A command is refused, and has changed nothing. `what()` is the reply, with its code.
class command_error : public std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline constexpr const char* syntax_error = "ERR syntax error";
inline constexpr const char* not_an_integer = "ERR value is not an integer or out of range";
inline constexpr const char* sum_overflows = "ERR increment or decrement would overflow";

/// Whether both are the same word. `expected` has only small letters.
[[nodiscard]] bool is_word(std::string_view given, std::string_view expected) noexcept;
[[nodiscard]] constexpr char lowered(char c) noexcept {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
}
[[nodiscard]] std::string lowered(std::string_view word);
/// The text of the error for a request with too many or too few words.
[[nodiscard]] std::string wrong_arity(std::string_view name);

/// Accepts only the shortest decimal form: no plus sign, and no leading zeros. Throws `command_error`.
[[nodiscard]] std::int64_t integer_of(std::string_view word);
/// Throws `command_error`.
[[nodiscard]] long double float_of(std::string_view word);
/// Returns the number without an exponent, with up to 17 decimals.
[[nodiscard]] std::string float_text(long double value);

/// The time at which an object is to expire.
class expiry {
public:
  /// Named after the options of SET: seconds or milliseconds, from now or since 1970.
  enum class unit : std::uint8_t { ex, px, exat, pxat };

  /// Throws `command_error`, which names `command`, if the time does not fit into 64 bits of milliseconds since 1970.
  expiry(std::string_view word, unit given, std::string_view command);
  /// Also refuses numbers below 1.
  [[nodiscard]] static expiry positive(std::string_view word, unit given, std::string_view command);

  /// Returns the time from now on: 0 if it is over, and at most `lifetime::time_max`.
  [[nodiscard]] std::chrono::milliseconds remaining() const;
  /// Returns by how much `remaining` may be below that of an object that got this same expiry earlier. The chain keeps
  /// durations, so the deadline of an object is later than a Unix time by the time that its write took.
  [[nodiscard]] std::chrono::milliseconds tolerance() const;

private:
  std::int64_t milliseconds_;
  bool is_absolute_;
  bool is_in_seconds_;
};

}  // namespace tool::redis
