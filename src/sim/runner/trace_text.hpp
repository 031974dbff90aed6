#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "artillery/sim/happening.hpp"

namespace artillery::sim::running {

/// Describes the events of a run like the golden scenarios: `r1 -> r2  ack 3`, and `=>` for streams. A message is
/// described when it arrives.
class trace_text {
public:
  struct envelope {
    std::string from;
    std::string to;
    bool is_first = false;  ///< the first message of its sender on this stream
  };
  struct words {
    std::function<std::string(host)> name_of;
    std::function<std::string(const trace_event&, const envelope&)> text_of;  ///< of a message
  };

  explicit trace_text(words given) : words_{std::move(given)} {}

  /// Returns the line without its time. Call it for each event, in order.
  [[nodiscard]] std::string line_of(const trace_event& what);

private:
  using kind = trace_event::kind;

  [[nodiscard]] std::string message_text(const trace_event& what);
  [[nodiscard]] std::string link_text(const trace_event& what);
  [[nodiscard]] std::string fault_text(const trace_event& what) const;
  [[nodiscard]] std::string other_text(const trace_event& what) const;

  words words_;
  std::set<std::pair<host, std::uint64_t>> heard_;  // stream ends that have received their first frame
};

}  // namespace artillery::sim::running
