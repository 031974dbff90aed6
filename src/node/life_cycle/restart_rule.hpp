#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/life_cycle/peer_report.hpp"

// Whether a replica may restart its chain or shard from the disk.
//
// The replica itself compares its log with those of its view. But after a shutdown, that view may list only the last
// node, whose disk may have been reverted since. So the running nodes outside the view are heard first. Answers from
// inside the view count, too: a node that knows a later view, which a reverted voter has forgotten, takes no part in
// the election.
namespace artillery::detail {

struct restart_verdict {
  /// This node has a committed record that the replica lacks. So the replica must give up its place.
  std::optional<node_id> witness;
  /// Without a witness, the replica waits for these nodes.
  std::vector<node_id> unheard;
};

/// `peers` must contain the report of `own`.
[[nodiscard]] restart_verdict judge_restart(const node_id& own, const replication::view& chain,
                                            const survey_result& peers);

/// `subject`: "the chain", or the name of a shard.
[[nodiscard]] std::string explain_refused_restart(const std::string& subject, const std::string& witness,
                                                  const peer_report& of_witness, const peer_report& own);

}  // namespace artillery::detail
