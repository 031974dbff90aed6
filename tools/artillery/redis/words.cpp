#include "redis/words.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "artillery/replication/transaction.hpp"

namespace tool::redis {
namespace {

/// The largest `long double` has 4,933 digits.
constexpr std::size_t float_size_max = std::size_t{5} << 10U;

std::int64_t milliseconds_since_1970() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

[[noreturn]] void refuse_expiry(std::string_view command) {
  throw command_error{"ERR invalid expire time in '" + lowered(command) + "' command"};
}

}  // namespace

bool is_word(std::string_view given, std::string_view expected) noexcept {
  return std::equal(given.begin(), given.end(), expected.begin(), expected.end(),
                    [](char a, char b) { return lowered(a) == b; });
}

std::string lowered(std::string_view word) {
  std::string small{word};
  for (char& c : small) c = lowered(c);
  return small;
}

std::string wrong_arity(std::string_view name) {
  return "ERR wrong number of arguments for '" + lowered(name) + "' command";
}

std::int64_t integer_of(std::string_view word) {
  std::int64_t value = 0;
  const auto [end, fault] = std::from_chars(word.data(), word.data() + word.size(), value);
  const bool is_padded = word.size() > 1 && (word.starts_with('0') || word.starts_with("-0"));
  if (fault != std::errc{} || end != word.data() + word.size() || is_padded) throw command_error{not_an_integer};
  return value;
}

long double float_of(std::string_view word) {
  if (!word.empty() && word.size() < float_size_max && std::isspace(static_cast<unsigned char>(word.front())) == 0) {
    const std::string text{word};
    char* end = nullptr;
    errno = 0;
    const long double value = std::strtold(text.c_str(), &end);
    const bool is_out_of_range = errno == ERANGE && (std::isinf(value) || std::fpclassify(value) == FP_ZERO);
    if (end == text.c_str() + text.size() && !is_out_of_range && !std::isnan(value)) return value;
  }
  throw command_error{"ERR value is not a valid float"};
}

std::string float_text(long double value) {
  std::array<char, float_size_max> digits{};
  static_cast<void>(std::snprintf(digits.data(), digits.size(), "%.17Lf", value));
  std::string text{digits.data()};
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text == "-0" ? "0" : text;
}

expiry::expiry(std::string_view word, unit given, std::string_view command)
    : milliseconds_{integer_of(word)},
      is_absolute_{given == unit::exat || given == unit::pxat},
      is_in_seconds_{given == unit::ex || given == unit::exat} {
  if (is_in_seconds_ && __builtin_mul_overflow(milliseconds_, 1000, &milliseconds_)) refuse_expiry(command);
  std::int64_t end = 0;
  if (!is_absolute_ && __builtin_add_overflow(milliseconds_, milliseconds_since_1970(), &end)) refuse_expiry(command);
}

expiry expiry::positive(std::string_view word, unit given, std::string_view command) {
  const expiry made{word, given, command};
  if (made.milliseconds_ <= 0) refuse_expiry(command);
  return made;
}

std::chrono::milliseconds expiry::remaining() const {
  constexpr auto longest =
      std::chrono::duration_cast<std::chrono::milliseconds>(artillery::replication::lifetime::time_max);
  const std::int64_t start = is_absolute_ ? milliseconds_since_1970() : 0;
  return std::min(std::chrono::milliseconds{std::max(milliseconds_, start) - start}, longest);
}

std::chrono::milliseconds expiry::tolerance() const {
  if (!is_absolute_ || remaining().count() == 0) return {};
  return std::chrono::milliseconds{is_in_seconds_ ? 500 : 100};
}

}  // namespace tool::redis
