// The program has its own copy of artillery, and still recognises the errors of the copy in the shared library.
#include <artillery/error.hpp>

#include "engine.hpp"

int main() {
  return start_engine() == make_error_code(artillery::errc::not_running) ? 0 : 1;
}
