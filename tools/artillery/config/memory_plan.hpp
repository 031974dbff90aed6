#pragma once

#include <cstddef>

#include "artillery/replication/memory_budget.hpp"
#include "config/agent_options.hpp"
#include "system/process_memory.hpp"

namespace tool {

/// How an agent divides its memory. All sizes are in bytes.
struct memory_plan {
  artillery::replication::memory_limits replicas;
  std::size_t history = 0;              ///< see `node_config::history_bytes_max`
  std::size_t engine_cache = 0;         ///< of each replica
  std::size_t engine_write_buffer = 0;  ///< likewise
};

/// Options that are set take precedence. The other sizes have their usual values, or less if `limit` is low.
/// Each replica's buffers are parts of its share: `limit` divided by the number of shards, or by 16 if there are more.
/// The limit on its log records also keeps the write-ahead log of an engine short, since a start loads that log.
[[nodiscard]] memory_plan plan_memory(const agent_options& options, const memory_limit& limit = process_memory_limit());

}  // namespace tool
