#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// Knows which operations of a history were sent together, as a series of puts.
class chain_series {
public:
  void add(std::size_t first, std::size_t puts) { puts_.emplace(first, puts); }
  void note_answer(bool is_whole) noexcept { ++(is_whole ? whole_ : partial_); }

  /// Returns the number of puts of the series that begins with this operation. 0: none does.
  [[nodiscard]] std::size_t puts_from(std::size_t operation) const;
  /// Numbers of answers with all puts, and with fewer.
  [[nodiscard]] std::uint64_t whole() const noexcept { return whole_; }
  [[nodiscard]] std::uint64_t partial() const noexcept { return partial_; }

  /// Whatever its answer was, the log has the first puts of each series, in their order.
  [[nodiscard]] std::optional<std::string> check_order(const history& operations, const journal& log) const;
  /// An answer has only the version of the last put. This takes those of the other written puts from the log.
  [[nodiscard]] history with_versions(history operations, const journal& log) const;

private:
  std::map<std::size_t, std::size_t> puts_;  // by the first operation
  std::uint64_t whole_ = 0;
  std::uint64_t partial_ = 0;
};

}  // namespace artillery::sim
