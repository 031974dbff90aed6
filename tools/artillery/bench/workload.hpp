#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The parts of `artillery bench`.
namespace tool::bench {

enum class operation : std::uint8_t { read, update, insert, read_update, scan };
inline constexpr std::array<std::string_view, 5> operation_names{"read", "update", "insert", "read-update", "scan"};

/// Which objects are used how often.
enum class distribution : std::uint8_t { zipfian, uniform, latest, sequential };
inline constexpr std::array<std::string_view, 4> distribution_names{"zipfian", "uniform", "latest", "sequential"};

/// Which replicas get the reads.
enum class read_place : std::uint8_t { any, head, tail };
inline constexpr std::array<std::string_view, 3> read_place_names{"any", "head", "tail"};

/// Returns the enumerator that has this name in one of the lists above.
template <class Enum, std::size_t Count>
[[nodiscard]] std::optional<Enum> find_named(const std::array<std::string_view, Count>& names, std::string_view name) {
  for (std::size_t i = 0; i < Count; ++i) {
    if (names[i] == name) return static_cast<Enum>(i);
  }
  return std::nullopt;
}

struct workload {
  std::array<std::uint64_t, operation_names.size()> shares{};  ///< in percent, by operation
  distribution spread = distribution::zipfian;
};

inline constexpr std::string_view default_workload = "read-mostly";

/// Parses a name, or shares such as `read=90,update=10`. Throws `std::invalid_argument`, whose text says what is wrong.
[[nodiscard]] workload parse_workload(std::string_view text);
/// Writes the shares for `parse_workload`.
[[nodiscard]] std::string shares_text(const workload& of);

}  // namespace tool::bench
