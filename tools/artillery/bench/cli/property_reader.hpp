#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/properties.hpp"

namespace tool::bench {

/// Converts the values of properties, and keeps track of those that were not read. A wrong value throws
/// `std::invalid_argument` with its origin and name. A missing property gives no value.
class property_reader {
public:
  explicit property_reader(properties given) : given_{std::move(given)} {}

  [[nodiscard]] std::optional<std::uint64_t> number(const std::string& name, std::uint64_t least, std::uint64_t most);
  [[nodiscard]] std::optional<double> decimal(const std::string& name, double least, double most);
  [[nodiscard]] std::optional<bool> boolean(const std::string& name);
  /// Returns the index of the value in `choices`.
  std::optional<std::size_t> choice(const std::string& name, std::span<const std::string_view> choices);
  /// Counts a property as read.
  void skip(const std::string& name) { known_.push_back(name); }
  /// Throws for a property that was given.
  [[noreturn]] void refuse(const std::string& name, const std::string& reason) const;

  /// Returns the names of the properties that were given, but not read.
  [[nodiscard]] std::vector<std::string> unread() const;
  /// Returns the name that was read and of which this one is probably a misspelling, or an empty text.
  [[nodiscard]] std::string intended_name(const std::string& name) const;

private:
  [[nodiscard]] const std::string* find(const std::string& name);

  properties given_;
  std::vector<std::string> known_;
};

}  // namespace tool::bench
