#pragma once

#include <cstdint>
#include <vector>

#include "product.hpp"
#include "results/row.hpp"

namespace peers::discovery {

enum class measure : std::uint8_t {
  seen,             ///< ms from publishing a service until another host sees it
  seen_under_loss,  ///< ms, likewise
  goodbye_missed,   ///< 1 if a host still lists a withdrawn service, otherwise 0
  idle_datagrams,   ///< datagrams a minute and host
  sought            ///< ms until a host that knows no services has found one
};

/// One measurement.
struct sample {
  measure what;
  product of;
  double value;
};

/// Returns our figures with those of the peers, the floor and the targets.
[[nodiscard]] std::vector<results::row> rows_of(const std::vector<sample>& samples);

}  // namespace peers::discovery
