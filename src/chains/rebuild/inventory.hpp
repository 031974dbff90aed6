#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "chains/placement/replica_host.hpp"
#include "chains/step.hpp"
#include "node/life_cycle/copy_policy.hpp"

// What a rebuild of the table asks each node, on `survey_topic`.

namespace artillery::chains {

struct inventory_question {
  /// If set, the node first stops its chains, unless its table was rebuilt from the one with this identity.
  std::uint64_t halts_table = 0;
};

/// One replica of a node.
struct stored_copy {
  bool is_read = false;
  bool has_failed = false;
  replication::version last{};  ///< newest record; none without a whole copy
  std::uint64_t epoch = 0;      ///< the highest that the replica knows
};

/// Identifies the table that has answered a read, whether or not it is the node's own.
struct seen_table {
  std::uint64_t cluster = 0;
  std::uint64_t source = 0;

  friend bool operator==(const seen_table&, const seen_table&) = default;
};

struct inventory {
  std::uint64_t cluster = 0;         ///< identity of the node's table; 0: none yet
  std::optional<seen_table> seen{};  ///< no value if its last read has failed
  bool has_halted = false;
  bool has_divided_root = false;
  std::uint64_t rank = 0;  ///< of a confirmed rebuild that runs at the node; 0: none. The highest one continues
  std::map<std::size_t, stored_copy> copies{};  ///< by chain
  copy_count size{};
};

using detail::is_fuller;
[[nodiscard]] std::map<std::size_t, stored_copy> stored_copies(const replica_host& replicas, const facts& here);

[[nodiscard]] bytes encode_question(const inventory_question& asked);
[[nodiscard]] std::optional<inventory_question> decode_question(bytes_view in);
[[nodiscard]] bytes encode_inventory(const inventory& own);
/// Returns nothing for the answer of 0.3, which treats each question as a survey.
[[nodiscard]] std::optional<inventory> decode_inventory(bytes_view in);

}  // namespace artillery::chains
