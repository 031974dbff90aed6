#include "config/memory_plan.hpp"

#include <algorithm>
#include <string>

#include "artillery/chains/types.hpp"

namespace tool {

memory_plan plan_memory(const agent_options& options, const memory_limit& limit) {
  constexpr std::size_t mib = std::size_t{1} << 20U;
  const std::size_t all = limit.bytes;
  // Placement may give this agent a replica of each chain.
  const std::size_t replicas = std::clamp<std::size_t>(options.chains, 1, artillery::chains::replicas_per_node_max);
  const std::size_t of_each = all / replicas;
  // The rest is for buffers, clients, and holes in the heap.
  const std::size_t objects = all / 4 * 3 - std::min(128 * mib, all / 2);
  const bool limits_objects = options.memory_max == 0 && options.engine == engine_kind::memory;
  return {.replicas = {.objects_bytes_max = limits_objects ? objects : 0,
                       .records_bytes_max = of_each / 6,
                       .source = std::to_string(all / mib) + " MiB by " + limit.source},
          .history = options.history_bytes_max.value_or(std::clamp(of_each / 16, mib, 16 * mib)),
          .engine_cache = options.engine_cache.value_or(std::clamp(of_each / 12, mib, 64 * mib)),
          .engine_write_buffer = std::clamp(of_each / 20, mib, (replicas == 1 ? 64 : 16) * mib)};
}

}  // namespace tool
