#pragma once

#include <cstdint>

namespace tool {

enum class output_format : std::uint8_t {
  table,      ///< for people
  json,       ///< one value
  jsonl,      ///< one value per line, for each row or event
  prometheus  ///< only for metrics: the text format of Prometheus
};

}  // namespace tool
