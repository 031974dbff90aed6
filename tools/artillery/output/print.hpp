#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "output/format.hpp"

namespace tool::output {

/// Writes all bytes to standard output, without buffering. Fails if that is not possible. Unlike the other functions,
/// it escapes nothing: use it for raw values, and for text that is already `printable`.
void write(std::string_view bytes);

/// Writes lines to standard error. Escapes all control characters except line ends.
void print_to_error(std::string_view lines);

/// Writes one line to standard error, after the name of the program. Also escapes line ends.
void print_message(std::string_view text);

/// Prints one value: `text` for the format `table`, otherwise JSON (indented, or on one line).
void print(output_format format, const nlohmann::json& value, std::string_view text);

/// Prints rows: `text` for the format `table`, otherwise a JSON array, or a line of JSON for each row.
void print_rows(output_format format, const nlohmann::json& rows, std::string_view text);

/// Prints one event of a stream. Both JSON formats print a line for each event.
void print_event(output_format format, const nlohmann::json& event);

}  // namespace tool::output
