#pragma once

#include <string>

#include "admin/reports/report.hpp"
#include "agent/events/line_writer.hpp"
#include "output/format.hpp"

namespace tool::agent {

/// Prints the agent's events on standard output. If the reader is too slow, events are dropped, and an `overflow` event
/// counts them.
class line_printer {
public:
  explicit line_printer(output_format format);

  void print(const nlohmann::json& event) { out_.write(line_of(format_, event)); }

private:
  [[nodiscard]] static std::string line_of(output_format format, const nlohmann::json& event);

  output_format format_;
  line_writer out_;
};

}  // namespace tool::agent
