#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/view.hpp"
#include "replication/core_effects.hpp"

namespace artillery::replication {

/// The calls of `replica::async_engine_barrier` that wait. Each needs a strong read of the chain's position that began
/// after the call, and then an engine that has this position. Calls share one read.
class engine_barriers {
public:
  using outcomes = std::vector<std::pair<request_id, std::error_code>>;

  void add(request_id request, std::optional<time_point> deadline) { calls_.push_back({request, deadline}); }
  void cancel(request_id request);
  [[nodiscard]] std::size_t size() const noexcept { return calls_.size(); }

  /// Returns true if the caller must now read the position, under this number.
  [[nodiscard]] bool begin_read(request_id read, time_point now);
  [[nodiscard]] bool awaits(request_id read) const noexcept { return read == read_; }
  /// `position`: nothing if the read has failed. It is then repeated.
  void end_read(std::optional<std::uint64_t> position, time_point now);

  /// Whether a call waits for a record up to this one.
  [[nodiscard]] bool needs_batch(std::uint64_t committed) const noexcept;
  /// Removes and returns the calls that have passed or timed out. `in_engine`: see `engine_queue::reached`.
  [[nodiscard]] outcomes take_ended(std::optional<std::uint64_t> in_engine, time_point now);
  /// Removes and returns all calls if this node is a spare: the chain has its `wanted` length without it.
  [[nodiscard]] outcomes take_refused(const view& chain, const node_id& self, std::size_t wanted);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  struct call {
    request_id request = 0;
    std::optional<time_point> deadline;
    request_id read = 0;
    std::optional<std::uint64_t> position{};
  };

  std::vector<call> calls_;
  request_id read_ = 0;  // in flight; 0: none
  std::optional<time_point> reads_at_;
};

}  // namespace artillery::replication
