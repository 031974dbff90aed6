#pragma once

#include <cstdint>
#include <string>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Lets the replica here restart its chain from the disk only after the running nodes have been heard.
///
/// The replica compares its log with those of its view. But after a shutdown, that view may list only the last node,
/// whose disk may have been reverted since. If another node has a committed record that this one lacks, the replica
/// gives up its place. A chain without replicas then reports `data_lost`, and waits for a recovery.
class restart_check {
public:
  void update(node_step& step);

private:
  enum class stage : std::uint8_t { compares, has_decided };

  stage reached_ = stage::compares;
  time_point started_at_ = time_point::max();
  survey_rounds survey_{survey_rounds::default_interval, survey_depth::with_copies};
  std::string remark_;
};

}  // namespace artillery::detail
