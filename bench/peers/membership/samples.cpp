#include "samples.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <set>
#include <string>
#include <utility>

#include "support/percentile.hpp"

namespace peers {
namespace {

enum class statistic : std::uint8_t { median, mean, worst, sum };

/// How a measure is reported, and its target.
struct wish {
  measure what;
  statistic how;
  const char* text;
  const char* unit;
  enum class kind : std::uint8_t { none, at_most, faster_peer, half_of_memberlist } target = kind::none;
  double at_most = 0;  ///< with `half_of_memberlist`: the target if that half is less
};

using kind = wish::kind;

/// A ping and an ack make two. The measured minute can contain one more, since it begins and ends between them.
constexpr double idle_datagrams_max = 2.0 + 1.0 / 60;

constexpr std::array wishes{
    wish{measure::views_full, statistic::median, "Median time until simultaneous joins are complete", "s",
         kind::faster_peer},
    wish{measure::cpu, statistic::mean, "CPU time per minute of an idle node", "s", kind::at_most, 0.05},
    wish{measure::resident, statistic::mean, "Resident memory per node", "MiB", kind::at_most, 4.0},
    wish{measure::own_memory, statistic::mean, "Private memory per node", "MiB"},
    wish{measure::datagrams, statistic::mean, "Datagrams per second of an idle node", "", kind::at_most,
         idle_datagrams_max},
    wish{measure::payload, statistic::mean, "UDP payload per second of an idle node", "bytes", kind::at_most, 83.0},
    wish{measure::event, statistic::median, "Median time for an event to reach all nodes", "ms", kind::at_most, 50.0},
    wish{measure::event, statistic::worst, "Longest time for an event to reach all nodes", "ms"},
    wish{measure::event_datagrams, statistic::median, "Datagrams per event and node", ""},
    wish{measure::event_bytes, statistic::median, "UDP payload per event and node", "bytes"},
    wish{measure::late, statistic::sum, "Events that took more than 5 s", ""},
    wish{measure::missed, statistic::sum, "Events that missed a node", "", kind::at_most, 0.0},
    wish{measure::event_under_loss, statistic::median, "Median time for an event to reach all nodes, 10 % loss", "ms"},
    wish{measure::late_under_loss, statistic::sum, "Events that took more than 5 s, 10 % loss", ""},
    wish{measure::missed_under_loss, statistic::sum, "Events that missed a node, 10 % loss", "", kind::at_most, 0.0},
    wish{measure::first_report, statistic::median, "Median time until a crash is first reported", "s",
         kind::faster_peer},
    wish{measure::first_report, statistic::worst, "Longest time until a crash is first reported", "s", kind::at_most,
         12.0},
    wish{measure::last_report, statistic::median, "Median time from the first report of a crash to the last", "s",
         kind::at_most, 0.5},
    wish{measure::last_report, statistic::worst, "Longest time from the first report of a crash to the last", "s",
         kind::at_most, 2.0},
    wish{measure::half_killed, statistic::median, "Median time to detect the crash of half of the nodes", "s",
         kind::half_of_memberlist, 45.0},
    wish{measure::all_but_one_killed, statistic::median, "Median time to detect the crash of all other nodes", "s",
         kind::half_of_memberlist, 45.0},
    wish{measure::rejoin, statistic::median, "Median time until a restarted node has rejoined", "s"},
    wish{measure::leave, statistic::median, "Median time until all nodes report a leave", "s"},
    wish{measure::leave, statistic::worst, "Longest time until all nodes report a leave", "s", kind::at_most, 1.0},
    wish{measure::false_idle, statistic::sum, "False failure reports when idle", "", kind::at_most, 0.0},
    wish{measure::false_loss_10, statistic::sum, "False failure reports, 10 % loss", "", kind::at_most, 0.0},
    wish{measure::false_loss_25, statistic::sum, "False failure reports, 25 % loss", "", kind::at_most, 0.0},
    wish{measure::false_stopped, statistic::sum, "False failure reports while an eighth of the nodes is paused", "",
         kind::at_most, 0.0},
    wish{measure::false_starved, statistic::sum, "False failure reports while an eighth of the nodes lacks CPU time",
         "", kind::at_most, 0.0},
    wish{measure::starved_reported, statistic::sum, "Failure reports about nodes that lack CPU time", ""},
};

double figure_of(std::vector<double> values, statistic how) {
  std::sort(values.begin(), values.end());
  switch (how) {
    case statistic::median: return support::median(values);
    case statistic::mean:
      return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
    case statistic::worst: return values.back();
    case statistic::sum: return std::accumulate(values.begin(), values.end(), 0.0);
  }
  return 0;
}

std::vector<double> values_of(const std::vector<sample>& samples, measure what, std::size_t nodes, library of) {
  std::vector<double> values;
  for (const sample& one : samples) {
    if (one.what == what && one.nodes == nodes && one.of == of) values.push_back(one.value);
  }
  return values;
}

std::vector<results::target> targets_of(const std::vector<sample>& samples, const wish& wanted, std::size_t nodes) {
  std::vector<results::target> targets;
  switch (wanted.target) {
    case kind::none: break;
    case kind::at_most: targets.push_back({.at_most = wanted.at_most}); break;
    case kind::faster_peer:
      for (const library peer : {library::memberlist, library::serf}) {
        if (!values_of(samples, wanted.what, nodes, peer).empty())
          targets.push_back({.at_most = 1, .of = system_of(peer)});
      }
      break;
    case kind::half_of_memberlist: {
      const auto theirs = values_of(samples, wanted.what, nodes, library::memberlist);
      targets.push_back({.at_most = std::max(wanted.at_most, theirs.empty() ? 0 : figure_of(theirs, wanted.how) / 2)});
      break;
    }
  }
  return targets;
}

void add_rows(std::vector<results::row>& rows, const std::vector<sample>& samples, const wish& wanted,
              std::size_t nodes) {
  for (const library of : all_libraries) {
    const auto values = values_of(samples, wanted.what, nodes, of);
    if (values.empty()) continue;
    results::row made{.group = "Membership",
                      .measure = std::string{wanted.text} + ", " + std::to_string(nodes) + " nodes",
                      .system = system_of(of),
                      .unit = wanted.unit,
                      .better = results::lower};
    if (of == library::ours) made.targets = targets_of(samples, wanted, nodes);
    const bool is_median = wanted.how == statistic::median;
    for (const std::vector<double>& round :
         is_median ? results::split_into_rounds(values) : std::vector<std::vector<double>>{values}) {
      made.value = figure_of(round, wanted.how);
      if (is_median) made.percentiles = results::percentiles_of(round);
      rows.push_back(made);
    }
  }
}

}  // namespace

std::vector<results::row> rows_of(const std::vector<sample>& samples) {
  std::vector<results::row> rows;
  for (const wish& wanted : wishes) {
    std::set<std::size_t> sizes;
    for (const sample& one : samples) {
      if (one.what == wanted.what) sizes.insert(one.nodes);
    }
    for (const std::size_t nodes : sizes) add_rows(rows, samples, wanted, nodes);
  }
  return rows;
}

}  // namespace peers
