#pragma once

#include <cstdint>
#include <map>

#include "replication/machines/compaction.hpp"
#include "replication/machines/local_log.hpp"
#include "replication/machines/log_effects.hpp"
#include "replication/machines/peer_message.hpp"

namespace artillery::replication::machines {

/// Answers the requests of other nodes. `gap_repair` is their side.
class donor {
public:
  /// `can_snapshot`: the machine is expected to write one if asked.
  void serve(std::uint64_t caller, const peer_message& request, const machine_report& own, bool can_snapshot,
             local_log& log, const log_step& step);
  [[nodiscard]] bool awaits(ticket which) const noexcept { return reads_.contains(which); }
  void on_read(ticket which, const disk_result& result, const machine_report& own, const log_step& step);
  [[nodiscard]] file_demand demand(const log_step& step) const noexcept;

private:
  struct open_read {
    std::uint64_t caller = 0;
    peer_message reply;
  };

  std::map<ticket, open_read> reads_;
  std::uint64_t wanted_ = 0;  // lowest index of the next snapshot
  time_point wanted_until_ = time_point::min();
  time_point read_until_ = time_point::min();
};

}  // namespace artillery::replication::machines
