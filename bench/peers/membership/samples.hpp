#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "library.hpp"
#include "results/row.hpp"

namespace peers {

enum class measure : std::uint8_t {
  views_full,
  cpu,
  resident,
  own_memory,
  datagrams,
  payload,
  event,
  late,
  missed,
  event_datagrams,
  event_bytes,
  event_under_loss,
  late_under_loss,
  missed_under_loss,
  first_report,
  last_report,
  half_killed,
  all_but_one_killed,
  rejoin,
  leave,
  false_idle,
  false_loss_10,
  false_loss_25,
  false_stopped,
  false_starved,
  starved_reported
};

/// One measurement.
struct sample {
  measure what;
  library of;
  std::size_t nodes;
  double value;
};

/// Returns our measurements with those of the peers, and the targets. If a target is the figure of the faster peer, it
/// exists only with peers, and only peers with their default settings count.
[[nodiscard]] std::vector<results::row> rows_of(const std::vector<sample>& samples);

}  // namespace peers
