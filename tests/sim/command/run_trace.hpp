#pragma once

#include <functional>
#include <iosfwd>
#include <string>

#include "artillery/sim/happening.hpp"
#include "scenarios/stage.hpp"
#include "sim/runner/trace_text.hpp"

namespace simulator {

/// Names of the hosts, and texts for the messages, of a kind of simulation.
struct room_words {
  std::function<std::string(artillery::sim::host)> name_of;
  std::function<std::string(const artillery::scenarios::utterance&)> text_of;
};

/// Writes the events of a run, one per line. Times are in the same format as in violations.
class run_trace {
public:
  run_trace(const room_words& words, std::ostream& out);

  void show(const artillery::sim::trace_event& what);

private:
  artillery::sim::running::trace_text text_;
  std::ostream& out_;
};

}  // namespace simulator
