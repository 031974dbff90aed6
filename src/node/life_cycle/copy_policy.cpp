#include "node/life_cycle/copy_policy.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "base/assert.hpp"
#include "node/chain_lives.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// The reports of other nodes, as they concern one release.
class release_case {
public:
  release_case(const release_request& asked, const replication::view& chain, const survey_result& peers)
      : asked_{asked}, chain_{chain}, peers_{peers}, own_{peers.answered.at(asked.node)} {}

  [[nodiscard]] release_verdict judge() const {
    release_verdict verdict;
    const shortfall of_copies = count_copies(verdict.holders);
    verdict.is_last_copy = verdict.holders.empty() && (is_replica() || own_.holds_log);
    verdict.is_vote_needed = is_vote_needed();
    if (of_copies != shortfall::none && (awaits_copies() || own_.holds_log)) {
      verdict.lacks = of_copies;
      verdict.successors = successors(verdict, verdict.holders);
    }
    // A copy that no node can take is no reason to give up the majority, too.
    if (verdict.is_worth_waiting() || !verdict.is_vote_needed) return verdict;
    release_verdict on_vote = verdict;
    on_vote.lacks = shortfall::vote;
    on_vote.successors = successors(on_vote, working_voters());
    return verdict.is_safe() || on_vote.is_worth_waiting() ? on_vote : verdict;
  }

private:
  [[nodiscard]] bool is_replica() const noexcept { return lists_node(chain_.replicas, asked_.node); }

  /// Returns null unless another node stays by this report, and uses the same chain.
  [[nodiscard]] const peer_report* staying(const node_id& who, const peer_reports& reports) const {
    const auto found = reports.find(who);
    if (found == reports.end() || who == asked_.node) return nullptr;
    if (found->second.is_leaving && !mutant(node_mutation::relies_on_leaving_node)) return nullptr;
    const peer_report& other = found->second;
    return other.is_older() || own_.is_older() || other.known.genesis == own_.known.genesis ? &other : nullptr;
  }
  [[nodiscard]] const peer_report* staying(const node_id& who) const { return staying(who, peers_.answered); }

  /// A program may end the logs of all its nodes before these leave.
  [[nodiscard]] bool has_log_too(const peer_report& other) const noexcept {
    const bool has_ended = own_.log < log_copy::incomplete;
    return !own_.holds_log || other.has_log() || (has_ended && other.log == log_copy::stopped);
  }

  [[nodiscard]] shortfall count_copies(std::vector<node_id>& holders) const {
    std::size_t serving = 0;
    std::size_t sound = 0;
    bool has_disk = !own_.is_durable;
    for (const replication::member& each : chain_.replicas) {
      const peer_report* const other = staying(each.id.node);
      if (other == nullptr || other->epoch == 0) continue;
      ++serving;
      if (!has_log_too(*other)) continue;
      holders.push_back(each.id.node);
      has_disk = has_disk || other->is_durable;
      if (other->is_sound || other->is_older() || !own_.is_sound) ++sound;
    }
    if (serving < asked_.copies_min) return shortfall::copy;
    if (holders.size() < asked_.copies_min) return shortfall::log;
    if (!has_disk) return shortfall::disk;
    return sound < asked_.copies_min ? shortfall::health : shortfall::none;
  }

  [[nodiscard]] std::vector<node_id> working_voters() const {
    std::vector<node_id> all = asked_.voters;
    std::erase_if(all, [&](const node_id& who) { return staying(who) == nullptr; });
    return all;
  }

  [[nodiscard]] bool is_vote_needed() const {
    if (std::ranges::count(asked_.voters, asked_.node) == 0 || mutant(node_mutation::leaves_with_majority))
      return false;
    return 2 * working_voters().size() <= chain_.voters.size();
  }

  /// No copy is admitted without a majority, so a needed voter waits for the copies of others, too.
  [[nodiscard]] bool awaits_copies() const {
    return is_replica() || ((is_vote_needed() || asked_.is_table_voter) && !mutant(node_mutation::bare_voter_goes));
  }

  [[nodiscard]] bool offers(const node_id& who, const release_verdict& verdict) const {
    const bool is_listed = lists_node(chain_.replicas, who) || lists_node(chain_.learners, who);
    // A node outside the chain has only a log to pass on, and only to the replicas.
    if (verdict.lacks != shortfall::vote && !is_listed && !awaits_copies()) return false;
    const peer_reports& reports = peers_.answered.contains(who) ? peers_.answered : peers_.earlier;
    const bool leaves = reports.contains(who) && reports.at(who).is_leaving;
    const peer_report* const other = staying(who, reports);
    // Some replicas never run a log. So a further copy of it is worth a wait only where one is on its way.
    if (verdict.lacks == shortfall::log && !verdict.holders.empty())
      return is_listed && other != nullptr && !other->is_older() && other->log == log_copy::incomplete;
    if (other == nullptr || other->is_older()) return !leaves && std::ranges::count(asked_.newcomers, who) != 0;
    if (!other->can_host) return false;
    if (verdict.lacks == shortfall::vote) return other->keeps_vote || !own_.keeps_vote;
    // A full disk may get room. That is worth a wait only if the loss would be final.
    return (other->is_sound || verdict.holders.empty()) && (other->is_durable || verdict.lacks != shortfall::disk);
  }

  [[nodiscard]] std::vector<node_id> successors(const release_verdict& verdict,
                                                const std::vector<node_id>& counted) const {
    std::set<node_id> known{asked_.newcomers.begin(), asked_.newcomers.end()};
    for (const peer_reports* reports : {&peers_.answered, &peers_.earlier}) {
      for (const auto& each : *reports) known.insert(each.first);
    }
    std::vector<node_id> all;
    std::ranges::copy_if(known, std::back_inserter(all), [&](const node_id& who) {
      const bool is_barred = std::ranges::count(chain_.kept_out, who) + std::ranges::count(asked_.drained, who) != 0;
      return who != asked_.node && !is_barred && std::ranges::count(counted, who) == 0 && offers(who, verdict);
    });
    // Otherwise a node without a disk could take the place, and one with a disk would be needed beside it for good.
    const auto has_disk = [&](const node_id& who) { return staying(who) != nullptr && staying(who)->is_durable; };
    if (verdict.lacks == shortfall::copy && own_.is_durable && std::ranges::none_of(counted, has_disk) &&
        std::ranges::any_of(all, has_disk))
      std::erase_if(all, [&](const node_id& who) { return peers_.answered.contains(who) && !has_disk(who); });
    return all;
  }

  const release_request& asked_;
  const replication::view& chain_;
  const survey_result& peers_;
  const peer_report& own_;
};

/// Whether the replica may have committed records that the successor did not begin with. Only a serving replica knows
/// which of its records are not committed.
bool holds_more_than(const lineage& successor, const peer_report& of) noexcept {
  const bool is_comparable = successor.parent == of.lineage.genesis || successor.parent == of.lineage.parent;
  if (!is_comparable) return of.last.seq != 0;
  return of.last.epoch > successor.fork.epoch || (of.epoch != 0 ? of.commit : of.last.seq) > successor.fork.seq;
}

}  // namespace

bool is_complete(const peer_report& replica, const replication::view& chain, bool needs_log) noexcept {
  const bool has_log = replica.has_log() || !needs_log || mutant(node_mutation::settles_without_log);
  return replica.epoch == chain.epoch && !replica.is_blocked && has_log;
}

std::size_t copies_floor(std::size_t size, std::size_t replicas_min) noexcept {
  return std::max<std::size_t>(replicas_min, size >= 3 && !mutant(node_mutation::keeps_one_copy) ? 2 : 1);
}

release_verdict may_release(const release_request& asked, const replication::view& chain, const survey_result& peers) {
  ARTILLERY_INVARIANT(peers.answered.contains(asked.node));
  return release_case{asked, chain, peers}.judge();
}

bool may_delete(const replication::view& chain, const peer_reports& reports) {
  bool has_complete = false;
  for (const replication::member& each : chain.replicas) {
    const auto found = reports.find(each.id.node);
    if (found == reports.end() || found->second.epoch != chain.epoch) return false;
    has_complete = has_complete || is_complete(found->second, chain, false);
  }
  return has_complete;
}

bool is_fuller(const replication::version& one, const replication::version& other) noexcept {
  return std::tie(one.epoch, one.seq) > std::tie(other.epoch, other.seq);
}

bool has_more_committed(const peer_report& other, const peer_report& own) noexcept {
  const bool is_same_chain = other.known.genesis != 0 && other.known.genesis == own.known.genesis;
  return is_same_chain && other.last.epoch >= own.last.epoch && other.commit > own.last.seq;
}

node_id best_copy(const node_id& own, const peer_reports& reports) {
  const peer_report& here = reports.at(own);
  node_id best = own;
  const auto rank = [&](const peer_report& of) {
    return std::tuple{of.has_log() && !here.has_log(), of.last.epoch, of.last.seq};
  };
  for (const auto& [who, other] : reports) {
    // After a power cut, a log may not show that its last records were committed. So all records count for `own`.
    const bool has_more = other.commit != 0 && is_fuller({other.last.epoch, other.commit}, here.last);
    const bool is_better = other.has_log() == here.has_log() ? has_more : other.has_log();
    if (is_better && (best == own || rank(other) > rank(reports.at(best)))) best = who;
  }
  return best;
}

bool has_no_copy(const peer_report& of, const replication::view& chain) noexcept {
  return of.last.seq == 0 && of.epoch == 0 && of.view_epoch == chain.epoch && of.can_host && !of.is_blocked;
}

std::optional<successor_chain> find_successor(const lineage& own, const peer_reports& others) {
  std::optional<successor_chain> best;
  for (const auto& [who, report] : others) {
    if (!report.lineage.supersedes(own) || (best && best->known.generation >= report.lineage.generation)) continue;
    successor_chain found{report.lineage};
    std::size_t all_voters = 0;
    for (const auto& [other, its] : others) {
      const bool agrees =
          its.lineage.genesis == found.known.genesis && its.lineage.generation == found.known.generation;
      if (!agrees || its.voters == 0 || its.lineage.is_stopped) continue;
      found.voters.push_back(other);
      found.epoch = std::max(found.epoch, its.view_epoch);
      found.known.overrules = std::max(found.known.overrules, its.lineage.overrules);
      all_voters = std::max(all_voters, its.voters);
    }
    if (2 * found.voters.size() > all_voters) best = std::move(found);
  }
  return best;
}

bool must_stop(const peer_report& own, const peer_reports& others, const lineage& successor, bool has_majority) {
  if (mutant(node_mutation::joins_with_unsaved_writes)) return false;
  const bool is_contested = successor.overrules <= own.lineage.generation && (own.lineage.is_stopped || has_majority);
  if (holds_more_than(successor, own)) return is_contested || !own.can_set_aside();
  // A node that lacks such writes stops, too. If it joined, it could take the majority from the one that has them.
  return is_contested && std::ranges::any_of(others, [&](const auto& each) {
           const peer_report& other = each.second;
           return other.lineage.genesis == own.lineage.genesis && (other.epoch != 0 || other.lineage.is_stopped) &&
                  holds_more_than(successor, other);
         });
}

}  // namespace artillery::detail
