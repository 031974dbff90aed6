#pragma once

#include <cstdint>
#include <optional>

#include "artillery/effects.hpp"
#include "artillery/node/types.hpp"

namespace artillery::detail {

/// Finds out whether a node's directory is a copy whose original still runs. It pings the address of the process that
/// last used the directory. The pings name no sender, so they change nothing in the cluster. Pure.
class original_probe {
public:
  /// Delivered once.
  struct verdict {
    bool original_runs = false;
  };

  original_probe(const node_config& node, const endpoint& former_address);

  void start(time_point now, effects<verdict>& out) { ping(now, out); }
  void receive(const connection& from, const bytes& message, time_point now, effects<verdict>& out);
  void expire(time_point now, effects<verdict>& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return pings_at_; }

private:
  void ping(time_point now, effects<verdict>& out);
  void finish(bool original_runs, effects<verdict>& out);

  node_id id_;
  std::uint32_t cluster_;
  endpoint address_;
  duration interval_;
  std::optional<time_point> pings_at_;
  std::uint32_t sent_ = 0;
  std::uint32_t sent_before_answer_ = 0;  // when the first answer arrived; 0: there is none
};

}  // namespace artillery::detail
