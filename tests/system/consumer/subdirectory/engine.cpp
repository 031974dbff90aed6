// A shared library that contains artillery.
#include "engine.hpp"

#include <artillery/error.hpp>

std::error_code start_engine() {
  return make_error_code(artillery::errc::not_running);
}
