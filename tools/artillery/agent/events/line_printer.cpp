#include "agent/events/line_printer.hpp"

#include <unistd.h>

#include "byte_json.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"

namespace tool::agent {

line_printer::line_printer(output_format format)
    : format_{format}, out_{STDOUT_FILENO, [format](std::uint64_t lost) {
                              return line_of(format, {{"event", "overflow"}, {"lost", lost}, {"time", time_text()}});
                            }} {}

std::string line_printer::line_of(output_format format, const nlohmann::json& event) {
  return (format == output_format::table ? output::event_text(event) : to_line(event)) + '\n';
}

}  // namespace tool::agent
