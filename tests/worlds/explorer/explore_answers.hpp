#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"

namespace artillery::sim {

/// Records the answers of a small chain whose view changes, as far as the checks need them. It records nothing else, so
/// that runs without a relevant difference reach the same state. There is one object. Puts are numbered, and each has a
/// unique value.
///
/// Linearizability is checked step by step. An answer names a version, and thereby a log position. This position must
/// not be before any that earlier answers had reported when the operation was asked for; a write's position must be
/// after them. No write may have two positions. Then the operations can be ordered by position, each write before its
/// reads. This order fits real time, and in it each read sees the newest write before it.
class explore_answers {
public:
  explore_answers(std::size_t writes, std::size_t nodes) : writes_(writes), reads_(nodes) {}

  void write_asked(std::size_t which);
  [[nodiscard]] bool waits_for_write(std::size_t which) const noexcept { return writes_[which].is_open(); }
  /// Returns the number of a new read at this node: the lowest that no waiting read there has.
  [[nodiscard]] std::uint64_t read_asked(std::size_t node);
  /// Removes a read that ended without a result.
  void read_over(std::size_t node, std::uint64_t number) { reads_[node].erase(number); }

  [[nodiscard]] std::optional<std::string> write_answered(std::size_t which, const replication::write_result& result);
  [[nodiscard]] std::optional<std::string> read_answered(std::size_t node, std::uint64_t number,
                                                         const replication::read_result& result);

  [[nodiscard]] static std::string value_of(std::size_t write) {
    return std::string(1, static_cast<char>('a' + write));
  }
  void hash(detail::state_hash& into) const;

private:
  struct watched_write {
    bool asked = false;
    bool answered = false;
    std::uint64_t known = 0;                   // highest position reported by any answer when it was asked for
    std::optional<replication::version> told;  // by an answer to it, or to a read that found it

    [[nodiscard]] bool is_open() const noexcept { return asked && !answered; }
  };

  [[nodiscard]] std::optional<std::string> found_at(std::size_t which, const replication::version& at);

  std::vector<watched_write> writes_;
  std::vector<std::map<std::uint64_t, std::uint64_t>> reads_;  // by node: number, and position known when it was asked
  std::uint64_t known_ = 0;
};

}  // namespace artillery::sim
