#include "log/skip/skip_poll.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "artillery/error.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

constexpr duration skip_question_interval = std::chrono::milliseconds{100};
constexpr std::size_t skip_voters_max = 4096;

bool is_in_view(const node_id& node, const chain_facts& chain) {
  return std::ranges::count(chain.standby, node) != 0 ||
         std::ranges::any_of(chain.replicas, [&](const member& each) { return each.id.node == node; });
}

/// The whole id also names a node that membership has forgotten.
std::string removal_command(const node_id& node, const chain_facts& chain) {
  return (is_in_view(node, chain) ? "`artillery chain remove " : "`artillery forget ") + to_string(node) + '`';
}

std::string removal_advice(const node_id& node, const chain_facts& chain) {
  return node == chain.self.id.node ? "" : ". If it is gone for good, run " + removal_command(node, chain);
}

}  // namespace

skip_poll::skip_poll(std::uint64_t index, const std::vector<known_node>& members) : index_{index} {
  for (const known_node& each : members) voters_[each.id] = {each.name, each.at, each.must_answer};
}

skip_poll::voter& skip_poll::find(const node_id& node) {
  voter& found = voters_[node];
  if (found.name.empty()) found.name = "the node " + to_short_string(node);
  return found;
}

void skip_poll::flush(const machine_report& own, const log_step& step) {
  for (const member& each : step.chain.replicas) find(each.id.node).at = each.at;
  for (const node_id& each : step.chain.standby) static_cast<void>(find(each));
  note(own);
  voters_[own.self.id.node].name = "this node";
  for (auto& [node, each] : voters_) {
    if (node == own.self.id.node || !each.at || each.call != 0 || !step.is_due(each.asks_at)) continue;
    each.call = step.next_ticket();
    each.asks_at = step.now + skip_question_interval;
    step.out.call(each.call, *each.at, encode_peer_message({.from = own}));
  }
}

void skip_poll::note(const machine_report& from) {
  if (voters_.size() >= skip_voters_max && !voters_.contains(from.self.id.node)) return;
  voter& sender = find(from.self.id.node);
  if (!sender.at && !from.is_follower) sender.at = from.self.at;  // a follower takes no calls
  sender.is = from.skips ? standing::reports : standing::older_release;
  sender.report = from.skips.value_or(skip_report{});
  if (sender.report.stopped_at == index_) has_stopped_node_ = true;
}

void skip_poll::call_ended(ticket which, std::error_code error, const bytes& answer) {
  for (auto& [node, each] : voters_) {
    if (each.call != which) continue;
    each.call = 0;
    if (error == errc::unsupported_version || (error == errc::not_running && answer.empty()))
      each.is = standing::older_release;
    else if (error == errc::not_running)
      each.is = answer.view().front() == std::byte{std::to_underlying(log_absence::has_no_entries)}
                    ? standing::never_ran_log
                    : standing::log_has_ended;
  }
}

bool skip_poll::counts(const node_id& node, const voter& who, const chain_facts& chain) {
  if (who.is == standing::reports || who.is == standing::older_release) return true;
  if (std::ranges::count(chain.kept_out, node) != 0 || mutant(log_mutation::skip_ignores_silence)) return false;
  return who.must_answer || is_in_view(node, chain);
}

std::optional<skip_obstacle> skip_poll::obstacle(std::optional<std::uint64_t> hold, const chain_facts& chain) const {
  std::optional<skip_obstacle> passing;
  for (const auto& [node, each] : voters_) {
    std::optional<skip_obstacle> found = counts(node, each, chain) ? objection(node, each, hold, chain) : std::nullopt;
    if (found && found->error != errc::timed_out) return found;
    if (!passing) passing = std::move(found);
  }
  return passing || has_stopped_node_ ? passing : nobody_has_stopped();
}

/// Silence is no evidence: only a node's own answer shows that it has not applied the entry.
std::optional<skip_obstacle> skip_poll::objection(const node_id& node, const voter& who,
                                                  std::optional<std::uint64_t> hold, const chain_facts& chain) const {
  const std::string entry = "entry " + std::to_string(index_);
  const auto waits = [&](const std::string& why) { return skip_obstacle{errc::timed_out, who.name + why}; };
  switch (who.is) {
    case standing::silent:
      return waits(" does not answer, and may have applied " + entry + ". Start it" + removal_advice(node, chain) +
                   other_silent_nodes(node, chain));
    case standing::log_has_ended:
      return waits(" runs no replicated_log, and may have applied " + entry + ". Start its log" +
                   removal_advice(node, chain));
    case standing::older_release:
      return skip_obstacle{errc::unsupported_version,
                           who.name + " runs release 0.5 or earlier, which cannot skip entries. Upgrade it"};
    case standing::never_ran_log: return std::nullopt;  // a log that starts there reads the hold first
    case standing::reports: break;
  }
  if (who.report.has >= index_)
    return skip_obstacle{errc::invalid_argument, who.name + " has applied " + entry + advice_after_apply(node, chain)};
  if (!hold) return std::nullopt;
  if ((who.report.version != *hold || who.report.checked_in != chain.epoch) &&
      !mutant(log_mutation::skip_needs_no_hold))
    return waits(" has not confirmed that it waits before " + entry + ". Check that it runs, and check its disk" +
                 removal_advice(node, chain));
  if (who.report.may_have < index_) return std::nullopt;
  return waits(" cannot tell whether it has applied " + entry +
               ", since its state machine hangs or does not recover. Restart it with log_config::pause_at set to " +
               std::to_string(index_));
}

std::string skip_poll::advice_after_apply(const node_id& node, const chain_facts& chain) const {
  if (!has_stopped_node_) return ", and no node is known to have stopped there. See `artillery status`";
  const std::string advice = ". A node that fails there has a fault of its own: repair it";
  if (is_in_view(node, chain)) return advice + ", or start it with an empty state machine";
  return ", but is no replica" + advice + ". To skip the entry anyway, stop the node that has it for good, and run " +
         removal_command(node, chain);
}

std::string skip_poll::other_silent_nodes(const node_id& named, const chain_facts& chain) const {
  constexpr std::size_t listed_max = 8;
  std::string text;
  std::size_t count = 0;
  for (auto each = voters_.upper_bound(named); each != voters_.end() && count < listed_max; ++each) {
    if (each->second.is != standing::silent || !counts(each->first, each->second, chain)) continue;
    text += (count++ == 0 ? ". Likewise " : "; ") + each->second.name + ": " + removal_command(each->first, chain);
  }
  return text;
}

/// This keeps a mistyped index from discarding a good entry.
skip_obstacle skip_poll::nobody_has_stopped() const {
  std::uint64_t other = 0;
  for (const auto& [node, each] : voters_) other = std::max(other, each.report.stopped_at);
  return {errc::invalid_argument,
          "no state machine has stopped at entry " + std::to_string(index_) +
              (other == 0 ? ". `artillery status` shows what they do. If they hang at that entry, restart them with "
                            "log_config::pause_at"
                          : ", but one has stopped at entry " + std::to_string(other))};
}

}  // namespace artillery::replication::machines
