#pragma once

#include <utility>
#include "node/survey/peer_survey.hpp"

namespace artillery::detail {

/// One update of single procedures. It runs the survey around them, as `node_core` does.
class surveyed_step : public node_step {
public:
  surveyed_step(const node_settings& configured, node_facts known, node_output& output, peer_survey& peers)
      : node_step{configured, std::move(known), output} {
    survey = &peers;
    peers.take_replies(*this);
  }
  surveyed_step(const surveyed_step&) = delete;
  surveyed_step& operator=(const surveyed_step&) = delete;
  ~surveyed_step() { survey->send_questions(*this); }
};

}  // namespace artillery::detail
