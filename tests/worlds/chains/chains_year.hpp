#pragma once

#include <vector>

#include "sim/run_options.hpp"
#include "worlds/chains/chains_process.hpp"
#include "worlds/nodes/node_year.hpp"

namespace artillery::sim {

/// The events of `node_year`, and those that only a cluster with many chains has.
class chains_year {
public:
  chains_year(const chains_site& site, const run_options& options, bool has_damage, const link_faults& links) noexcept
      : site_{site},
        options_{options},
        has_damage_{has_damage},
        links_{links},
        of_nodes_{site.world, site.cluster, options, has_damage} {}

  /// Stages the event that these numbers draw.
  void next_event(detail::random random);

private:
  void grow();
  void drain();
  void lose_node();
  void pause();
  void cut_off_table();
  void reset_streams();
  void wait_up_to(duration longest);
  [[nodiscard]] machine& any_machine();

  const chains_site& site_;
  const run_options& options_;
  bool has_damage_;
  link_faults links_;
  node_year of_nodes_;
  detail::random random_{0};  ///< of the current event
};

}  // namespace artillery::sim
