#include "node/life_cycle/accusation.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <ranges>
#include <vector>

#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// An answer earns 1. So a path without any loss needs this many rounds.
constexpr int credit_needed = 64;
constexpr std::size_t deciding_paths = 2;
/// One good path makes up for a lossy accused, or for a lossy witness.
constexpr int credit_max = credit_needed * int{deciding_paths};
/// The credit stays low if the accuser loses more than 3 % of its packets in both directions, or 6 % in one.
constexpr int loss_cost = 16;
/// If nobody answers for this long, the authority decides whether the accuser is cut off.
constexpr int silent_rounds_min = 32;
constexpr int silent_rounds_after_answer = 2 * silent_rounds_min;

}  // namespace

std::optional<replication::peer_hint> accusation::weigh(const std::map<node_id, answer>& answers) {
  using enum replication::peer_hint;
  const auto has = [&answers](answer what) {
    return std::ranges::any_of(answers, [what](const auto& each) { return each.second == what; });
  };
  book(answers);
  if (answers.empty()) {
    silent_rounds_ = std::min(silent_rounds_ + 1, silent_rounds_after_answer);
    if (silent_rounds_ < (credits_.empty() ? silent_rounds_min : silent_rounds_after_answer)) return std::nullopt;
    return confirmed;
  }
  silent_rounds_ = 0;
  if (has(answer::does_not_serve)) return witnessed;
  const bool is_heard_now = has(answer::serves) || has(answer::reached);
  is_heard_ = is_heard_ || is_heard_now;
  // Once the accused has been heard, a round without it may be two lost packets.
  if (is_heard_ && !has_enough_credit()) return std::nullopt;
  return !is_heard_now && has(answer::missed) ? witnessed : confirmed;
}

void accusation::book(const std::map<node_id, answer>& answers) {
  for (auto& [who, credit] : credits_) {
    if (answers.contains(who)) continue;
    credit = mutant(node_mutation::needs_lossless_network) ? 0 : std::max(credit - loss_cost, 0);
  }
  for (const auto& [who, said] : answers) {
    const bool is_offset = said == answer::missed && !mutant(node_mutation::needs_lossless_network);
    int& credit = credits_[who];
    credit = std::min(credit + 1 + (is_offset ? loss_cost / rounds_per_probe_time : 0), credit_max);
  }
}

bool accusation::has_enough_credit() const {
  std::vector<int> best(deciding_paths);
  const auto end = std::ranges::partial_sort_copy(credits_ | std::views::values, best, std::greater{}).out;
  best.erase(end, best.end());
  return std::accumulate(best.begin(), best.end(), 0) >= credit_needed * std::ssize(best);
}

}  // namespace artillery::detail
