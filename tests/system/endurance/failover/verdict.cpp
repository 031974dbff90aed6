#include "verdict.hpp"

#include <algorithm>
#include <cstdio>
#include <fstream>

#include "exit_code.hpp"
#include "freshness.hpp"
#include "history_file.hpp"

namespace failover {
namespace {

using artillery::sim::history;
using operation = artillery::sim::history_operation;
using tool::exit_code;
using tool::failure;

histories::recording recorded(const std::string& file, const history& operations) {
  std::ofstream out{file};
  histories::write(out, {"failover_endurance", "CLOCK_BOOTTIME"}, operations);
  out.close();
  if (!out) throw failure{exit_code::failed, file + " cannot be written"};
  std::ifstream in{file};
  histories::recording taken;
  if (const auto bad = histories::read(in, taken))
    throw failure{exit_code::failed, file + ":" + std::to_string(bad->number) + ": " + bad->what};
  return taken;
}

template <class Predicate>
std::size_t count(const history& operations, Predicate is_meant) {
  return static_cast<std::size_t>(std::count_if(operations.begin(), operations.end(), is_meant));
}

}  // namespace

verdict judge(const outcome& seen, const std::string& file) {
  const history operations = recorded(file, seen.operations).operations;
  const freshness known{operations};
  const auto is_answered = [](const operation& op) { return op.came_to == operation::outcome::done; };
  const auto is_stale = [&](const operation& op) {
    return op.is_strong_read() && is_answered(op) && known.is_stale(op);
  };
  verdict result;
  result.judged = histories::judge(operations);
  result.operations = operations.size();
  result.acknowledged = seen.acknowledged;
  result.lost = count(seen.final_reads, is_stale);
  result.stale = count(operations, is_stale) - result.lost;
  result.final_reads = seen.final_reads.size();
  result.unanswered = result.final_reads - count(seen.final_reads, is_answered);
  result.damaged = seen.damaged;
  result.failed = seen.failed;
  return result;
}

void print(const verdict& result) {
  const histories::judgement& judged = result.judged;
  std::printf(
      "\nrecorded: %zu operations (strong reads %zu, other reads %zu, puts %zu, erases %zu; void %zu, pending %zu)\n",
      result.operations, judged.strong_reads, judged.other_reads, judged.puts, judged.erases, judged.voids,
      judged.pending);
  std::printf(
      "checked: %zu operations against a log of %zu records; %zu of %zu objects by a search for a valid order, which "
      "reached its limit for %zu\n",
      judged.judged_by_log, judged.log_records, judged.objects_searched, judged.objects, judged.searches_given_up);
  for (const histories::violation& each : judged.violations) std::printf("  VIOLATION: %s\n", each.what.c_str());
  std::printf("violations: %zu; stale strong reads: %zu; damaged values: %zu\n", judged.violations.size(), result.stale,
              result.damaged);
  std::printf(
      "acknowledged writes: %zu; final reads of each object at each replica: %zu, unanswered: %zu, missing an "
      "acknowledged write: %zu\n",
      result.acknowledged, result.final_reads, result.unanswered, result.lost);
  std::printf("failed operations of the permanent clients: %zu\n", result.failed);
}

}  // namespace failover
