#include "version_line.hpp"

#include "artillery/version.hpp"

namespace tool {

std::string version_line() {
  const std::string commit = ARTILLERY_COMMIT;
  return "artillery " + std::string{artillery::version_text} + (commit.empty() ? "" : " (" + commit + ')') + '\n';
}

}  // namespace tool
