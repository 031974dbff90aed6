#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <system_error>
#include <vector>

#include "artillery/clock.hpp"

namespace artillery::net {

/// Runs `fdatasync` on several files at the same time, for one thread. Thread safety: one call at a time.
class sync_batch {
public:
  static constexpr std::size_t files_max = 64;

  struct result {
    std::size_t index = 0;  ///< in the argument of `submit`
    std::error_code error;
  };

  sync_batch() = default;
  sync_batch(const sync_batch&) = delete;
  sync_batch& operator=(const sync_batch&) = delete;
  virtual ~sync_batch() = default;

  /// Starts to sync these descriptors, in order, and returns how many it has started. The caller must sync the rest.
  /// All results of the last batch must have been collected. Sets `refusal` if it has started none.
  [[nodiscard]] virtual std::size_t submit(std::span<const int> files, std::error_code& refusal) = 0;
  /// Waits for `count` results, or until the timeout. Replaces the contents of `into` with all new results.
  virtual void collect(std::size_t count, std::optional<duration> timeout, std::vector<result>& into) = 0;
};

/// Implemented in linux_sync_batch.cpp. It takes no resources of the system before the first batch.
[[nodiscard]] std::unique_ptr<sync_batch> make_sync_batch();

}  // namespace artillery::net
