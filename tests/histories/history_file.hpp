#pragma once

#include <cstddef>
#include <iosfwd>
#include <optional>
#include <string>

#include "sim/protocols/history.hpp"

/// Histories as files with one JSON object per line: docs/internals/history-format.md.
namespace histories {

inline constexpr int format_version = 1;
/// Longer texts are written as their size and checksum.
inline constexpr std::size_t text_size_max = 256;
/// Longer lines are refused.
inline constexpr std::size_t line_size_max = std::size_t{64} << 10U;

/// The first line: the recorder's name and its clock. Times are in nanoseconds.
struct header {
  std::string recorder;
  std::string clock;

  friend bool operator==(const header&, const header&) = default;
};

struct recording {
  header about;
  artillery::sim::history operations;  ///< in the order of the lines
};

/// Why a file was rejected.
struct bad_line {
  std::size_t number = 0;  ///< from 1
  std::string what;
};

void write(std::ostream& out, const header& about, const artillery::sim::history& operations);

/// Reads a whole file into `into`. Returns the first error, and leaves `into` unchanged in this case. The file may
/// contain any bytes.
[[nodiscard]] std::optional<bad_line> read(std::istream& in, recording& into);

}  // namespace histories
