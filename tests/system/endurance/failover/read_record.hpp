#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "artillery/replication/types.hpp"
#include "sim/protocols/history.hpp"

namespace failover {

/// A history of strong reads that also stores the agent to which each read was sent.
class read_record {
public:
  using slot = std::size_t;

  /// Records a read that begins at the agent with that number. If `is_named`, no other agent may answer it.
  slot begin(std::uint32_t client, std::size_t agent, std::string key, bool is_named);
  void answered(slot at, const artillery::replication::read_result& result);
  /// Records that there was no answer, or none in time.
  void failed(slot at);

  [[nodiscard]] const artillery::sim::history& operations() const noexcept { return operations_; }
  /// Number of values that differ from what was written.
  [[nodiscard]] std::size_t damaged() const noexcept { return damaged_; }
  /// Number of reads that began at that agent between `from` and `to` and were answered after `to`.
  [[nodiscard]] std::size_t answers_after(std::size_t agent, artillery::time_point from,
                                          artillery::time_point to) const;
  /// Whether there is an answer to a read that began at that agent after `moment`.
  [[nodiscard]] bool has_answer_since(std::size_t agent, artillery::time_point moment) const;

private:
  artillery::sim::history operations_;
  std::vector<std::size_t> agents_;  ///< agent of each operation
  std::size_t damaged_ = 0;
};

}  // namespace failover
