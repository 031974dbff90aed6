// The small set-ups of the real cores that can be explored completely within seconds.
#include "worlds/explorer/explore_scopes.hpp"
#include "catch.hpp"

using namespace artillery;

TEST_CASE("exhaustive exploration of the quick set-ups finds no violation", "[sim][explore]") {
  for (const sim::explore_scope& scope : sim::explore_scopes()) {
    if (!scope.quick) continue;
    const sim::explore_report report = scope.run(0);
    INFO(scope.name);
    if (report.found) {
      for (const std::string& line : report.found->trace) UNSCOPED_INFO(line);
      UNSCOPED_INFO(report.found->what);
    }
    CHECK(!report.found);
    CHECK(report.complete);
    CHECK(report.ends > 0);
    CHECK(report.states > 500);
  }
}
