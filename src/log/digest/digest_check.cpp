#include "log/digest/digest_check.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

/// After a restart of all nodes, the first view has one replica. It waits so long for the logs of the others.
constexpr duration comparison_wait = std::chrono::seconds{1};

/// A follower explains a first comparison that takes longer.
constexpr duration follower_comparison_time = std::chrono::seconds{5};

/// Returns an empty text if some replica can hash without delaying its writers (L13).
std::string explain_withheld_digest(const peer_reports& peers) {
  bool do_all_block = true;
  peers.visit_others([&](const node_id&, const machine_report& other, bool) {
    if (other.offer == digest_offer::ready && !other.has_blocking_digest) do_all_block = false;
  });
  if (!do_all_block) return {};
  return "this follower serves after its first comparison of digests, but a replica does not stop its writers for "
         "that. If this lasts, call resume_applying in compute_digest, lower digest_interval, or pause the writers of "
         "one replica for 2 s";
}

bool is_digest_majority(std::size_t count, const chain_facts& chain) noexcept {
  return count >= 2 && count > chain.replicas.size() / 2;
}

std::optional<state_digest> digest_at(std::uint64_t index, const std::vector<state_digest>& digests) {
  const auto found = std::ranges::find(digests, index, &state_digest::index);
  return found == digests.end() ? std::nullopt : std::optional{*found};
}

/// Before the first entry, no state is better than another one. So index 0 gives no verdict.
std::uint64_t find_outvoted(const applier& machine, std::uint64_t checked_in, const peer_reports& peers,
                            const witnesses& voters, const chain_facts& chain) {
  std::uint64_t outvoted_at = 0;
  for (const state_digest& mine : machine.digests()) {
    std::map<std::uint64_t, std::size_t> votes;
    peers.visit_others([&](const node_id&, const machine_report& other, bool is_replica) {
      if (!is_replica || other.checked_in != checked_in || !has_comparable_digests(other, machine)) return;
      const std::uint64_t theirs = digest_at(mine.index, other.digests).value_or(mine).value;
      if (theirs != mine.value && voters.counts(other) && is_digest_majority(++votes[theirs], chain))
        outvoted_at = mine.index;
    });
  }
  return outvoted_at;
}

}  // namespace

std::uint64_t digest_check::flush(const applier& machine, const follower& window, const peer_reports& peers,
                                  const witnesses& voters, const log_step& step) {
  const bool is_known = machine.works() && machine.has_tried_digest();
  if (is_known && machine.digests().empty() && (!has_passed_ || !comparisons_.empty())) *this = {};
  if (is_known && (machine.digests().empty() || mutant(log_mutation::skips_first_comparison))) has_passed_ = true;
  if (!is_known || machine.digests().empty() || !window.has_checked(step.chain)) return 0;
  const bool is_log_empty = window.newest() == 0;
  // L12: the comparisons from before the adoption included the adopter.
  if (!awaits_adopted_ && window.bounds().adopted_at != 0 && machine.applied() == 0) {
    *this = {};
    awaits_adopted_ = true;
  }
  // A doubt about this machine does not end because the other node stops.
  std::erase_if(comparisons_, [&](const auto& each) {
    return !peers.knows(each.first) && !each.second.is_contest &&
           (has_passed_ || is_log_empty || each.second.result != outcome::different);
  });
  peers.visit_others([&](const node_id& node, const machine_report& other, bool) {
    compare(other, machine, window.checked_in(), comparisons_[node]);
  });
  const tally sum = count(machine, window, peers, voters);
  judge_start(sum, is_log_empty, step);
  judge_contests(sum, peers, step.chain);
  plan_digests(sum, machine, peers);
  explain();
  if (step.setup.is_follower && problem_.empty() && compares_from_ != machine_report::no_limit && began_at_ &&
      step.is_due(*began_at_ + follower_comparison_time))
    problem_ = explain_withheld_digest(peers);
  // Under load, a first comparison meets each replica at another index.
  if (!has_passed_ && is_digest_majority(sum.opposing_replicas, step.chain)) return diverged_at_;
  return find_outvoted(machine, window.checked_in(), peers, voters, step.chain);
}

void digest_check::start_over() {
  std::erase_if(comparisons_, [](const auto& each) { return !each.second.is_contest; });
  has_passed_ = false;
  began_at_.reset();
  demand_ = {};
}

void digest_check::compare(const machine_report& other, const applier& machine, std::uint64_t checked_in,
                           comparison& with) const {
  if (other.is_adopting) with = {};
  if (other.checked_in != checked_in) return with.awaited.reset();
  if (other.outvoted_at != 0) {
    with = {outcome::outvoted, other.outvoted_at, other.self.at};
    return;
  }
  const bool is_comparable = has_comparable_digests(other, machine);
  const bool was_emptied =
      other.state != machine_state::failed && other.offer != digest_offer::soon && other.applied < with.index;
  if (with.result == outcome::outvoted || was_emptied || (other.can_apply && !is_comparable)) with = {};
  if (!is_comparable) return with.awaited.reset();
  for (const state_digest& mine : machine.digests()) {
    const auto theirs =
        with.awaited && with.awaited->index == mine.index ? with.awaited : digest_at(mine.index, other.digests);
    if (!theirs || mine.index < with.index) continue;
    const bool differs = theirs->value != mine.value;
    with = {differs ? outcome::different : outcome::equal, mine.index, other.self.at, {}, differs && with.is_contest};
  }
  if (has_passed_ || with.result != outcome::open) return with.awaited.reset();
  if (with.awaited && with.awaited->index >= machine.applied()) return;
  const auto next = std::ranges::lower_bound(other.digests, machine.applied(), {}, &state_digest::index);
  with.awaited = next == other.digests.end() ? std::nullopt : std::optional{*next};
}

digest_check::tally digest_check::count(const applier& machine, const follower& window, const peer_reports& peers,
                                        const witnesses& voters) const {
  tally sum{.equal_replicas = peers.is_at_replica() ? 1U : 0U, .expects_digest = !peers.knows_all()};
  std::uint64_t differs_at = 0;  // an agreement before that says nothing
  for (const auto& [node, with] : comparisons_) {
    if (has_passed_ && with.result == outcome::different) differs_at = std::max(differs_at, with.index);
  }
  peers.visit_others([&](const node_id& node, const machine_report& other, bool is_replica) {
    const comparison& with = comparisons_.at(node);
    if (other.checked_in != 0) ++sum.running;
    if (with.result == outcome::equal) {
      if (is_replica && with.index >= differs_at) ++sum.equal_replicas;
      if (other.can_apply) sum.has_witness = true;
    } else if (with.result == outcome::different) {
      if (is_replica && other.can_apply && voters.counts(other)) ++sum.opposing_replicas;
      const bool counts =
          window.newest() == 0 ? is_replica : !has_passed_ && (other.can_apply || (awaits_adopted_ && is_replica));
      if (with.index == 0 && counts) sum.began_differently = true;
    } else if (with.result == outcome::open && (is_replica || other.checked_in == window.checked_in())) {
      const bool is_ready = other.offer == digest_offer::ready && has_comparable_digests(other, machine);
      if (with.awaited || is_ready || (is_replica && other.offer == digest_offer::soon)) sum.expects_digest = true;
    }
  });
  return sum;
}

void digest_check::judge_start(const tally& sum, bool is_log_empty, const log_step& step) {
  // L12: no node knows the digest of an empty state. So a difference counts until an equal state has been replaced.
  const bool still_differs = is_refused_ && std::ranges::any_of(comparisons_, [](const auto& each) {
                               return each.second.result == outcome::different;
                             });
  is_refused_ = awaits_adopted_ ? (sum.began_differently || still_differs) && !sum.has_witness : sum.began_differently;
  if (has_passed_ || is_refused_) return;
  if (!began_at_) began_at_ = step.now;
  if (is_log_empty) {
    has_passed_ = !sum.expects_digest;
  } else if (sum.has_witness || is_digest_majority(sum.equal_replicas, step.chain)) {
    has_passed_ = true;
  } else if (!sum.expects_digest) {
    is_refused_ =
        std::ranges::any_of(comparisons_, [](const auto& each) { return each.second.result == outcome::different; });
    has_passed_ =
        !is_refused_ && (sum.running >= step.chain.replicas_wanted || step.is_due(*began_at_ + comparison_wait));
  }
}

void digest_check::judge_contests(const tally& sum, const peer_reports& peers, const chain_facts& chain) {
  peers.visit_others([&](const node_id& node, const machine_report& other, bool is_replica) {
    comparison& with = comparisons_.at(node);
    if (with.result == outcome::different && with.index != 0 && is_replica && other.can_apply) with.is_contest = true;
    if (other.checked_in != 0) with.is_disputed = other.is_contested && !mutant(log_mutation::copies_end_contest);
  });
  is_contested_ = false;
  for (auto& [node, with] : comparisons_) {
    // Only the other node knows whether this majority consists of witnesses against it.
    if (is_digest_majority(sum.equal_replicas, chain) && !with.is_disputed) with.is_contest = false;
    if (with.is_contest) is_contested_ = true;
  }
}

/// Until its first comparison, a machine applies entries only to reach the index of another node's digest.
void digest_check::plan_digests(const tally& sum, const applier& machine, const peer_reports& peers) {
  demand_ = {};
  compares_from_ = machine_report::no_limit;
  peers.visit_others([&](const node_id&, const machine_report& other, bool is_replica) {
    if (is_replica && other.can_apply && other.hashes_at != 0) demand_.is_other_hashing = true;
    if (!has_comparable_digests(other, machine)) return;
    const entry_range uncovered{machine.digests().back().index + 1, machine.applied()};
    if (uncovered.holds(other.compares_from)) demand_.is_requested = true;
    demand_.cost_at_others = std::max(demand_.cost_at_others, other.digest_cost());
    demand_.others_at = std::max({demand_.others_at, other.hashes_at, other.digests.back().index});
  });
  if (is_confirmed()) return;
  std::optional<std::uint64_t> next;
  for (const auto& [node, with] : comparisons_) {
    if (with.awaited && !is_refused_) next = std::min(next.value_or(UINT64_MAX), with.awaited->index);
  }
  demand_.applies_to = next.value_or(machine.applied());
  if (next == machine.applied()) demand_.wants_digest = true;
  if (sum.expects_digest && !is_refused_) compares_from_ = machine.applied();
}

void digest_check::explain() {
  const comparison* worst = nullptr;
  for (const auto& [node, with] : comparisons_) {
    if (with.result == outcome::different || (with.result == outcome::outvoted && worst == nullptr)) worst = &with;
  }
  diverged_at_ = worst == nullptr ? 0 : worst->index;
  if (worst == nullptr) return problem_.clear();
  problem_ = (worst->index == 0 ? "before the first entry" : "after entry " + std::to_string(worst->index)) +
             ", this state machine differs from that at " + to_string(worst->at);
  if (is_refused_) problem_ += ", so this node serves nothing. Nothing was deleted";
  if (worst->result == outcome::outvoted) {
    problem_ += ", which a majority has outvoted. This node is not affected: see the status of the log there";
  } else if (awaits_adopted_) {
    problem_ +=
        ". The log has adopted a database, so all other state machines must begin empty. Move the data of the one that "
        "is not empty away. To let a snapshot replace this one, stop the node and create the empty file "
        "'chain/machine/snapshot.unloaded' in its directory";
  } else if (worst->index == 0) {
    problem_ +=
        ". Give all state machines the same initial data, or call async_adopt at one node and start the others empty";
  } else {
    problem_ +=
        ". Check that apply is deterministic, and that a changed digest has a new digest_version. Compare the data: a "
        "node that has loaded a snapshot shares the faults of its donor, so most nodes may be wrong. Then start the "
        "wrong node, and each that equals it, with an empty state machine, and without its file "
        "'chain/machine/snapshot'. If it differs again, first request a new snapshot at the node that you keep. If the "
        "wrong node is gone for good, has a new id, or is repaired and this warning stays, restart the right one";
  }
}

void initial_digest::flush(const applier& machine, const stored_state& stored, const peer_reports& peers,
                           const log_step& step) {
  if (machine.digests().empty()) return;
  const auto learn = [&](std::uint64_t version, const std::vector<state_digest>& digests) {
    if (!known_ && version == machine.digest_version() && !digests.empty() && digests.front().index == 0)
      known_ = {version, digests.front().value};
  };
  if (!known_) {
    if (stored.initial) learn(stored.initial->version, {{0, stored.initial->value}});
    learn(machine.digest_version(), machine.digests());
    peers.visit_others([&](const node_id&, const machine_report& other, bool) {
      if (other.can_apply) learn(other.digest_version, other.digests);
    });
    if (own_) learn(own_->version, {{0, own_->value}});
  }
  // Until the first entry, the initial data may change. An error is not retried, so that it delays no other job.
  if (known_ && known_ != stored.initial && machine.applied() > 0 && !std::exchange(is_written_, true))
    step.run(disk::set_initial{*known_});
}

void initial_digest::note_own(const applier& machine) {
  if (machine.applied() == 0 && !machine.digests().empty())
    own_ = {machine.digest_version(), machine.digests().front().value};
}

void initial_digest::describe(machine_report& into) const {
  std::vector<state_digest>& digests = into.digests;
  const std::optional<versioned_digest>& initial = known_ ? known_ : own_;
  if (!initial || initial->version != into.digest_version || digests.empty() || digests.front().index == 0) return;
  if (digests.size() == machine_report::digests_max) digests.erase(digests.begin());
  digests.insert(digests.begin(), {0, initial->value});
}

}  // namespace artillery::replication::machines
