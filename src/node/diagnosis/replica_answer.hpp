#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// What a node reports about its replica in a survey. docs/internals/register-and-log-formats.md describes the text.
struct replica_answer {
  /// Payload of the question. Its topic is `node_config::ping_topic`, so older releases send an empty answer at once.
  static constexpr std::string_view question = "figures";

  std::uint64_t last = 0;
  std::uint64_t stored = 0;
  replication::disk_figures disk{};
  bool is_disk_blocked = false;
  std::vector<replication::peer_delay> delays{};  ///< the text has no incarnations
  std::optional<replication::machine_state> machine{};
};

[[nodiscard]] replica_answer replica_answer_of(const replication::replica_status& here);
[[nodiscard]] std::string to_string(const replica_answer& answer);
/// Reads what `to_string` writes. Returns no value for other texts.
[[nodiscard]] std::optional<replica_answer> parse_replica_answer(std::string_view text);

}  // namespace artillery::detail
