#include "admin/text/notation.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <ctime>
#include <limits>
#include <utility>

#include "artillery/replication/transaction.hpp"

namespace artillery::admin {

namespace {

constexpr std::uint64_t kib = 1024;
constexpr std::uint64_t mib = kib * kib;

struct unit {
  std::string_view name;
  std::uint64_t nanoseconds;
};

/// From the largest to the smallest: `to_text` uses the first unit that divides a duration.
constexpr std::array<unit, 6> units{{{"h", 3'600'000'000'000},
                                     {"m", 60'000'000'000},
                                     {"s", 1'000'000'000},
                                     {"ms", 1'000'000},
                                     {"us", 1'000},
                                     {"ns", 1}}};
constexpr std::uint64_t duration_max = 24 * units[0].nanoseconds;

/// Further names of units, which are only read.
constexpr std::array<unit, 4> other_units{
    {{"d", duration_max}, {"min", 60'000'000'000}, {"sec", 1'000'000'000}, {"µs", 1'000}}};

constexpr std::string_view decimal_digits = "0123456789";

/// A number with a unit: `1.5s`, `500 MB`, `1_000_000`.
struct quantity {
  std::string_view whole;     ///< digits, possibly with underscores between them
  std::string_view fraction;  ///< digits
  std::string_view unit;

  /// Returns the number times `factor`, rounded down. Returns nothing if that is above `most`.
  [[nodiscard]] std::optional<std::uint64_t> times(std::uint64_t factor, std::uint64_t most) const noexcept {
    std::uint64_t value = 0;
    for (const char digit : whole) {
      if (digit == '_') continue;
      if (__builtin_mul_overflow(value, 10, &value) || __builtin_add_overflow(value, digit - '0', &value))
        return std::nullopt;
    }
    std::uint64_t part = 0;
    for (std::size_t i = fraction.size(); i-- > 0;)
      part = (part + static_cast<std::uint64_t>(fraction[i] - '0') * factor) / 10;
    if (__builtin_mul_overflow(value, factor, &value) || __builtin_add_overflow(value, part, &value) || value > most)
      return std::nullopt;
    return value;
  }
};

/// Removes a quantity, and a space after it, from the start of `text`.
std::optional<quantity> take_quantity(std::string_view& text) noexcept {
  const auto take = [&text](std::size_t size) {
    const std::string_view taken = text.substr(0, size);
    text.remove_prefix(taken.size());
    return taken;
  };
  const auto skip = [&](char mark) { return !take(text.starts_with(mark) ? 1 : 0).empty(); };
  quantity made;
  made.whole = take(text.find_first_not_of("0123456789_"));
  if (made.whole.empty() || made.whole.starts_with('_') || made.whole.ends_with('_')) return std::nullopt;
  if (skip('.')) {
    made.fraction = take(text.find_first_not_of(decimal_digits));
    if (made.fraction.empty()) return std::nullopt;
  }
  skip(' ');
  made.unit = take(text.find_first_of("0123456789 "));
  skip(' ');
  return made;
}

/// Returns 0 for an unknown unit.
std::uint64_t nanoseconds_of(std::string_view name) noexcept {
  if (name == "M") return 0;  // months in systemd and other programs
  const auto in = [name](const auto& table) -> std::uint64_t {
    for (const unit& one : table) {
      if (is_spelling_of(name, one.name)) return one.nanoseconds;
    }
    return 0;
  };
  return std::max(in(units), in(other_units));
}

std::optional<artillery::duration> parse_time(std::string_view text, std::uint64_t most) noexcept {
  if (text == "0") return artillery::duration{0};
  std::uint64_t sum = 0;
  std::uint64_t previous_unit = std::numeric_limits<std::uint64_t>::max();
  do {
    const auto next = take_quantity(text);
    if (!next) return std::nullopt;
    const std::uint64_t factor = nanoseconds_of(next->unit);
    const auto value = next->times(factor, most - sum);
    if (!value || factor == 0 || factor >= std::exchange(previous_unit, factor)) return std::nullopt;
    sum += *value;
  } while (!text.empty());
  return artillery::duration{static_cast<artillery::duration::rep>(sum)};
}

/// Returns 0 for an unknown unit.
std::uint64_t bytes_of_unit(std::string_view name) noexcept {
  if (name.empty() || is_spelling_of(name, "b")) return 1;
  const std::string_view rest = name.substr(1);
  if (!rest.empty() && !is_spelling_of(rest, "b") && !is_spelling_of(rest, "i") && !is_spelling_of(rest, "ib"))
    return 0;
  std::uint64_t factor = 1;
  for (const std::string_view prefix : {"k", "m", "g", "t"}) {
    factor *= kib;
    if (is_spelling_of(name.substr(0, 1), prefix)) return factor;
  }
  return 0;
}

/// `tenths` as a number with one decimal.
std::string with_one_decimal(std::uint64_t tenths) {
  return std::to_string(tenths / 10) + '.' + std::to_string(tenths % 10);
}

}  // namespace

bool is_spelling_of(std::string_view given, std::string_view word) noexcept {
  return std::equal(given.begin(), given.end(), word.begin(), word.end(),
                    [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b; });
}

std::optional<std::uint64_t> parse_number(std::string_view text) noexcept {
  std::uint64_t value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<std::int64_t> parse_amount(std::string_view text) noexcept {
  std::int64_t value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<artillery::duration> parse_duration(std::string_view text) noexcept {
  return parse_time(text, duration_max);
}

std::optional<artillery::duration> parse_lifetime(std::string_view text) noexcept {
  constexpr auto most = static_cast<std::uint64_t>(artillery::replication::lifetime::time_max.count());
  const auto value = parse_time(text, most);
  return value && *value >= std::chrono::milliseconds{1} ? value : std::nullopt;
}

std::string to_text(artillery::duration value) {
  auto nanoseconds = static_cast<std::uint64_t>(value.count() < 0 ? 0 : value.count());
  if (nanoseconds == 0) return "0s";
  for (const unit& one : units) {
    if (nanoseconds % one.nanoseconds == 0)
      return std::to_string(nanoseconds / one.nanoseconds) + std::string{one.name};
  }
  return std::to_string(nanoseconds) + "ns";
}

std::string to_age_text(artillery::duration value) {
  const auto seconds = std::max<std::int64_t>(std::chrono::duration_cast<std::chrono::seconds>(value).count(), 0);
  const std::int64_t minutes = seconds / 60;
  const std::int64_t hours = minutes / 60;
  const auto both = [](std::int64_t large, const char* unit, std::int64_t small, const char* small_unit) {
    return std::to_string(large) + unit + ' ' + std::to_string(small) + small_unit;
  };
  if (minutes == 0) return std::to_string(seconds) + 's';
  if (hours == 0) return both(minutes, "m", seconds % 60, "s");
  return hours < 24 ? both(hours, "h", minutes % 60, "m") : both(hours / 24, "d", hours % 24, "h");
}

std::string to_milliseconds(artillery::duration value) {
  auto nanoseconds = static_cast<std::uint64_t>(value.count() < 0 ? 0 : value.count());
  return with_one_decimal(nanoseconds / 100'000) + " ms";
}

std::string time_text(std::chrono::sys_seconds at) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(at);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::string text(32, '\0');
  text.resize(std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%SZ", &parts));
  return text;
}

std::string time_text() {
  using namespace std::chrono;
  const auto now = time_point_cast<milliseconds>(system_clock::now());
  const std::string fraction = std::to_string(1000 + now.time_since_epoch().count() % 1000);
  std::string text = time_text(floor<seconds>(now));
  return text.insert(text.size() - 1, '.' + fraction.substr(1));
}

std::optional<std::size_t> parse_size(std::string_view text) noexcept {
  const auto size = take_quantity(text);
  if (!size || !text.empty()) return std::nullopt;
  const std::uint64_t factor = bytes_of_unit(size->unit);
  // In many countries, 1.000 is a thousand.
  if (factor == 0 || (factor == 1 && !size->fraction.empty())) return std::nullopt;
  return size->times(factor, std::numeric_limits<std::size_t>::max());
}

std::string to_size_text(std::uint64_t bytes) {
  if (bytes < kib) return std::to_string(bytes) + " B";
  if (bytes < mib) return with_one_decimal(bytes * 10 / kib) + " KiB";
  return with_one_decimal(bytes / kib * 10 / kib) + " MiB";
}

std::optional<artillery::replication::version> parse_version(std::string_view text) noexcept {
  const auto value = parse_position(text);
  return value && value->epoch != 0 && value->seq != 0 ? value : std::nullopt;
}

std::optional<artillery::replication::version> parse_position(std::string_view text) noexcept {
  if (text == "0") return artillery::replication::version{};
  std::size_t point = text.find('.');
  if (point == std::string_view::npos) return std::nullopt;
  auto epoch = parse_number(text.substr(0, point));
  auto seq = parse_number(text.substr(point + 1));
  if (!epoch || !seq) return std::nullopt;
  return artillery::replication::version{*epoch, *seq};
}

std::string to_text(const artillery::replication::version& value) {
  return std::to_string(value.epoch) + '.' + std::to_string(value.seq);
}

std::optional<std::vector<artillery::replication::version>> parse_positions(std::string_view text) {
  std::vector<artillery::replication::version> positions;
  for (std::size_t from = 0; from <= text.size();) {
    const std::string_view word = text.substr(from, text.find(',', from) - from);
    const auto position = parse_position(word);
    if (!position) return std::nullopt;
    positions.push_back(*position);
    from += word.size() + 1;
  }
  return positions;
}

std::string positions_text(const std::vector<artillery::replication::version>& positions) {
  std::string text;
  for (const auto& each : positions) text += (text.empty() ? "" : ",") + to_text(each);
  return text;
}

std::optional<artillery::replication::routing> parse_route(std::string_view text) noexcept {
  using artillery::replication::routing;
  if (text == "any") return routing::any();
  if (text == "nearest") return routing::nearest();
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos || equals == 0) return std::nullopt;
  return routing::tagged(text.substr(0, equals), text.substr(equals + 1));
}

std::optional<artillery::replication::consistency> parse_consistency(std::string_view text) noexcept {
  constexpr std::string_view bounded = "bounded:";
  if (text == "strong") return artillery::replication::strong;
  if (text == "eventual") return artillery::replication::eventual;
  if (!text.starts_with(bounded)) return std::nullopt;
  text.remove_prefix(bounded.size());
  const auto records = parse_number(text);
  if (const auto age = parse_duration(text); age && !records) return artillery::replication::bounded(*age);
  if (!records || *records > std::numeric_limits<std::uint32_t>::max()) return std::nullopt;
  return artillery::replication::bounded(static_cast<std::uint32_t>(*records));
}

std::string to_text(const artillery::replication::consistency& value) {
  using kind = artillery::replication::consistency::kind;
  switch (value.what()) {
    case kind::strong: return "strong";
    case kind::eventual: return "eventual";
    case kind::bounded_time: return "bounded:" + to_text(value.staleness());
    case kind::bounded_records: return "bounded:" + std::to_string(value.records());
  }
  return "strong";
}

std::optional<artillery::log_level> parse_log_level(std::string_view text) noexcept {
  using artillery::log_level;
  if (is_spelling_of(text, "warn")) return log_level::warning;
  if (is_spelling_of(text, "err")) return log_level::error;
  for (log_level level : {log_level::debug, log_level::info, log_level::warning, log_level::error}) {
    if (is_spelling_of(text, artillery::to_string(level))) return level;
  }
  return std::nullopt;
}

std::optional<std::uint8_t> parse_key_id(std::string_view text) noexcept {
  std::uint8_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
  const bool is_id = text.size() == 2 && error == std::errc{} && end == text.data() + text.size() && id != 0;
  return is_id ? std::optional{id} : std::nullopt;
}

std::optional<std::pair<std::string, std::string>> parse_tag(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos || equals == 0) return std::nullopt;
  return std::pair{std::string{text.substr(0, equals)}, std::string{text.substr(equals + 1)}};
}

}  // namespace artillery::admin
