#pragma once

#include <cstdint>
#include <string>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Surveys the hosts for `judge_restart`, and passes the verdict to the replica of the node's own chain. If the only
/// replica gives up its place, the chain reports `data_lost`, and waits for a recovery.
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
