#include "version_line.hpp"

#include "artillery/version.hpp"

namespace tool {

std::string build_commit() {
  return ARTILLERY_COMMIT;
}

std::string version_line() {
  const std::string commit = build_commit();
  return "artillery " + std::string{artillery::version_text} + (commit.empty() ? "" : " (" + commit + ')') + '\n';
}

}  // namespace tool
