#include "bench/figures.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace tool::bench {

namespace {

/// If neither is weaker in every respect, the result has both texts.
system_description weaker_of(const system_description& one, const system_description& other) {
  const auto strength = [](const system_description& of) { return std::pair{of.is_durable, of.replicas}; };
  const bool is_other_weaker = strength(other) < strength(one);
  system_description weaker = is_other_weaker ? other : one;
  const system_description& rest = is_other_weaker ? one : other;
  const bool is_rest_stronger = strength(weaker) < strength(rest) && weaker.replicas <= rest.replicas;
  if (!is_rest_stronger && weaker.guarantees.find(rest.guarantees) == std::string::npos)
    weaker.guarantees += " At other times: " + rest.guarantees;
  weaker.replicas = std::min(one.replicas, other.replicas);
  weaker.synced_replicas = std::min(one.synced_replicas, other.synced_replicas);
  weaker.has_known_replicas = one.has_known_replicas && other.has_known_replicas;
  if (weaker.memory_file_system.empty()) weaker.memory_file_system = rest.memory_file_system;
  return weaker;
}

}  // namespace

latencies part::all() const {
  latencies sum;
  for (const latencies& each : by_operation) sum.add(each);
  return sum;
}

std::uint64_t total_of(const operation_counts& counts) {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

artillery::duration figures::length() const {
  return parts.empty() ? artillery::duration{} : std::ranges::max_element(parts, {}, &part::until)->until;
}

void figures::add(const figures& other) {
  for (const part& theirs : other.parts) {
    const auto ours =
        std::ranges::find_if(parts, [&](const part& one) { return one.system.epoch >= theirs.system.epoch; });
    if (ours == parts.end() || ours->system.epoch != theirs.system.epoch) {
      parts.insert(ours, theirs);
      continue;
    }
    ours->system = weaker_of(ours->system, theirs.system);
    ours->from = std::min(ours->from, theirs.from);
    ours->until = std::max(ours->until, theirs.until);
    for (std::size_t i = 0; i < operation_names.size(); ++i) ours->by_operation.at(i).add(theirs.by_operation.at(i));
  }
  sent += other.sent;
  for (std::size_t i = 0; i < operation_names.size(); ++i) {
    failed.at(i) += other.failed.at(i);
    absent.at(i) += other.absent.at(i);
  }
  unsent.add(other.unsent);
  lateness.add(other.lateness);
  processor_share += other.processor_share;
  busiest_share = std::max(busiest_share, other.busiest_share);
  waiting_share = std::max(waiting_share, other.waiting_share);
  longest_pause = std::max(longest_pause, other.longest_pause);
  if (ended_early.empty()) ended_early = other.ended_early;
}

void figures::apply_surveys(const system_description& before, const system_description& after) {
  has_system_changed = before.changes != after.changes || before.guarantees != after.guarantees;
  evicted_keys = after.evicted_keys;
  if (parts.empty()) return;
  system_description& last = parts.back().system;
  if (const std::uint64_t epoch = last.epoch; epoch != 0) {
    last = weaker_of(last, after);
    last.epoch = epoch;
    return;
  }
  // Only the clients of one chain follow its epochs. Of other systems, the surveys are all that is known.
  last = weaker_of(before, after);
  const bool has_unseen_change = has_system_changed && before.guarantees == after.guarantees;
  if (survey_problem.empty() && !has_unseen_change) return;
  last.has_known_replicas = false;
  last.guarantees.insert(0, survey_problem.empty() ? "Unknown while the system changed. At the start and the end: "
                                                   : "Unknown, since the system did not answer. Earlier: ");
}

std::uint64_t figures::succeeded() const {
  std::uint64_t count = 0;
  for (const part& one : parts) {
    for (const latencies& each : one.by_operation) count += each.count();
  }
  return count;
}

double figures::throughput() const {
  return parts.empty() ? 0 : static_cast<double>(succeeded()) / seconds_in(length());
}

latencies figures::all() const {
  latencies sum = unsent;
  for (const part& one : parts) sum.add(one.all());
  return sum;
}

bool figures::is_generator_late() const {
  return !parts.empty() && 2 * lateness.quantile(990) > all().quantile(990);
}

bool figures::has_generator_paused() const {
  if (parts.empty()) return false;
  if (rate == 0) return longest_pause > std::chrono::milliseconds{100} && 10 * longest_pause > length();
  return 100 * longest_pause > length() && 2 * longest_pause > all().quantile(990);
}

std::optional<bool> figures::is_generator_limit() const {
  if (is_generator_busy() || is_generator_late() || has_generator_paused()) return true;
  if (lacks_cpu()) return std::nullopt;
  return false;
}

system_description weakest_system(std::span<const figures> measurements, const system_description& otherwise) {
  std::optional<system_description> weakest;
  for (const figures& found : measurements) {
    for (const part& one : found.parts) weakest = weaker_of(weakest.value_or(one.system), one.system);
  }
  return weakest.value_or(otherwise);
}

}  // namespace tool::bench
