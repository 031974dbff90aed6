#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/metrics.hpp"

namespace artillery {

/// Writes metrics in the text format of Prometheus, version 0.0.4. The library has no HTTP server, so return the text
/// from your program's own.
///
///     artillery::prometheus_text page;
///     node.visit_metrics([&](const artillery::metric& one) { page.add(one); });
///     respond("text/plain; version=0.0.4", page.text());
///
/// The name "membership.dropped" becomes `artillery_membership_dropped_total`: dots become underscores, and the names
/// of counters end in `_total`.
class prometheus_text {
public:
  /// Labels as pairs of name and value.
  using label_list = std::vector<std::pair<std::string, std::string>>;

  /// Adds one metric. `more` are further labels. If a program has several objects of one type, give each of them its
  /// own label, for example {{"node", "a"}}. Otherwise Prometheus rejects the text, because metrics occur twice.
  void add(const metric& one, const label_list& more = {});

  /// Returns all metrics that were added, in ascending order of their names.
  [[nodiscard]] std::string text() const;

private:
  /// All lines of one name. Prometheus requires them to be together.
  std::map<std::string, std::string, std::less<>> families_;
};

}  // namespace artillery
