#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// The parts of `artillery bench`.
namespace tool::bench {

/// `update` writes the whole value. `read_update` reads a key and then writes it, without a condition.
enum class operation : std::uint8_t { read, update, insert, read_update, scan };
inline constexpr std::array<std::string_view, 5> operation_names{"read", "update", "insert", "read-update", "scan"};

/// Which keys are used how often. `zipfian` uses the n-th key in proportion to 1 / n^0.99, and `latest` the n-th
/// newest. `sequential` uses each key in turn. `workload` has the parameters of `hotspot` and `exponential`.
enum class distribution : std::uint8_t { zipfian, uniform, latest, sequential, hotspot, exponential };
inline constexpr std::array<std::string_view, 6> distribution_names{"zipfian",    "uniform", "latest",
                                                                    "sequential", "hotspot", "exponential"};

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

enum class length_distribution : std::uint8_t { constant, uniform, zipfian };
inline constexpr std::array<std::string_view, 3> length_distribution_names{"constant", "uniform", "zipfian"};

/// The lengths of scans or of fields. A constant length is `most`, and `zipfian` favours short lengths.
struct length_range {
  length_distribution spread = length_distribution::constant;
  std::uint64_t least = 1;
  std::uint64_t most = 100;
};

/// The operations of a run, and how they choose their objects.
struct workload {
  std::array<double, operation_names.size()> shares{};  ///< in percent, by operation
  distribution spread = distribution::zipfian;
  /// Whether the distributions have YCSB's meaning: `zipfian` is scrambled, and `uniform`, `sequential` and `hotspot`
  /// use only the objects that exist at the start.
  bool follows_ycsb = false;
  length_range scan_length{length_distribution::uniform};
  /// With `hotspot`, the fraction `hot_operations` of the operations uses the fraction `hot_objects` of the objects.
  double hot_objects = 0.2;
  double hot_operations = 0.8;
  /// With `exponential`, `recent_percent` of the draws fall within the newest fraction `recent_objects` of the objects.
  double recent_objects = 0.8571428571;
  double recent_percent = 95;

  [[nodiscard]] double share_of(operation what) const { return shares.at(static_cast<std::size_t>(what)); }
};

/// The keys and values of the objects. A value consists of its fields, without names or separators.
struct record_layout {
  std::uint64_t fields = 1;
  length_range field_length{};
  bool has_hashed_keys = false;
  std::uint64_t key_digits = 1;  ///< shorter numbers get leading zeros

  [[nodiscard]] std::size_t value_size_max() const noexcept { return fields * field_length.most; }
};

inline constexpr std::string_view default_workload = "read-mostly";

/// Parses a name, or shares such as `read=90,update=10`. Throws `std::invalid_argument`, whose text says what is wrong.
[[nodiscard]] workload parse_workload(std::string_view text);
/// Writes the shares in percent. `parse_workload` can read them if they are whole numbers.
[[nodiscard]] std::string shares_text(const workload& of);
/// Writes a number with up to ten significant digits.
[[nodiscard]] std::string decimal_text(double number);

}  // namespace tool::bench
