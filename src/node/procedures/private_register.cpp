#include "node/procedures/private_register.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/module_configs.hpp"
#include "node/mutant.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

namespace {

constexpr duration share_retry = std::chrono::seconds{1};
/// The former node of this machine counts as failed by then. A namesake that fails later was another machine.
constexpr duration namesake_fails_within = std::chrono::minutes{1};

/// The first epoch of a chain and the incarnation of a replica both begin with the time of day. The low 20 bits of the
/// epoch are drawn, so the times are compared to about a second.
bool began_before(std::uint64_t epoch, std::uint64_t incarnation) noexcept {
  constexpr unsigned drawn_bits = 20;
  return epoch != 0 && epoch >> drawn_bits <= replication::time_of_incarnation(incarnation) >> drawn_bits;
}

/// A node of a shared chain may have kept `expect` 1, and lost its directory. The chain then misses a node like this
/// one, or has a stored size and is older than the private chain. Beside any other chain, a lone node serves as in
/// earlier releases.
bool supersedes_private_chain(const peer_report& shared, bool is_new, const node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const auto is_own = [&](const std::string& missing) {
    return missing == to_string(step.settings.id) || (is_new && missing == step.facts.self.name) ||
           missing == to_string(step.facts.self.at);
  };
  // A root is written to at once, so it does not show whether the data chains are empty.
  const bool may_be_empty = is_new && (here.last == 0 || step.settings.chains != 0);
  const bool is_older = began_before(shared.view_epoch, here.self.incarnation);
  if (mutant(node_mutation::lone_node_ignores_chain) && !may_be_empty) return false;
  return std::ranges::any_of(shared.missing, is_own) || (shared.known.size.serial != 0 && (may_be_empty || is_older));
}

chain_conflict conflict_with_shared(const node_id& member, const peer_report& shared, const node_step& step) {
  const bool is_empty = step.facts.replica.last == 0;
  const bool is_resized = shared.known.size.serial != 0;
  const std::size_t size = std::max<std::size_t>(is_resized ? shared.known.size.replicas : shared.voters, 2);
  return {chain_conflict::reason::two_chains,
          {member},
          (is_empty ? "this node has no data and `expect` 1, but " : "this node began with `expect` 1, but ") +
              step.lives.name_of(member) +
              (is_resized ? " belongs to a resized chain" : " belongs to a chain that had a node like this one") +
              ". It refuses calls, since it would answer them without the data of that chain. Restart it with " +
              (is_empty ? "" : "a new directory and ") + "`expect` " + std::to_string(size) +
              " to join, or with 0 as a client (artillery agent --expect). For a chain of its own, use another cluster "
              "name"};
}

}  // namespace

bool private_register::update(node_step& step, bool has_other_chain) {
  advise_on_expect(step);
  if (!step.facts.is_private) return false;
  if (check_shared_chains(step) && !std::exchange(is_founded_, true)) found(step);
  if (!step.is_chain_replica() || conflict()) return false;
  if (grows_ || step.is_resized()) {
    share(step);
    return false;
  }
  if (step.settings.expect == 1) return false;
  // Beside a second shared chain, new nodes could not choose. A node needs a moment to learn of the members.
  grows_ = step.has_reached(started_at_ + 2 * step.settings.settle) && !has_other_chain;
  if (grows_) share(step);
  return grows_;
}

void private_register::on_reply(const node_reply& reply) {
  reply_ = reply.problem;
}

void private_register::advise_on_expect(node_step& step) {
  if (step.settings.expect != 1 || step.size() == 1 || std::exchange(has_advised_, true)) return;
  step.log(log_level::warning,
           "`expect` is 1, so this node would not rejoin its chain after a start without its directory. Set it to " +
               std::to_string(step.size()) + " for the next start (artillery agent --expect)");
}

bool private_register::check_shared_chains(node_step& step) {
  // Clients in other processes, and the replicated log, reach the replica without this node's calls.
  if (conflict_ && step.is_chain_replica() && step.settings.chains == 0) step.act(action::forget_view{});
  if (conflict_) return false;
  const std::vector<node_id> members = step.lives.of_a_chain();
  const bool has_data = step.facts.replica.last != 0 && step.settings.chains == 0;
  if (members.empty())
    return has_data || !step.facts.has_seeds || !step.lives.others().empty() ||
           step.has_reached(started_at_ + step.settings.settle);
  const auto reports = survey_.poll(members, step);
  if (!reports) return met_at_ || has_data;
  met_at_ = met_at_.value_or(step.now);
  const bool is_new = step.now < *met_at_ + namesake_fails_within;
  for (const auto& [who, report] : reports->answered) {
    if (!step.lives.is_own(who) && supersedes_private_chain(report, is_new, step))
      conflict_ = conflict_with_shared(who, report, step);
  }
  return !conflict_;
}

void private_register::found(node_step& step) {
  const node_facts& facts = step.facts;
  const replication::replica_id& self = facts.replica.self;
  const endpoint at = reached_from_here(step.published(facts.replica_at));
  replication::view first = first_view_of(step.settings, {{self, at}});
  first.epoch = replication::first_private_epoch(facts.time_of_day, facts.replica.stored_epoch, self.incarnation);
  if (step.settings.stores_objects) first.storage = replication::storage_mode::disk;
  // A voter without a port will first try the number of the replica's port.
  first.voters = {{{self.node, random_.next() | 1U}, facts.voter_at.is_none() ? at : step.published(facts.voter_at)}};
  step.act(action::found_private_register{std::move(first)});
}

void private_register::share(node_step& step) {
  if (const auto reply = std::exchange(reply_, std::nullopt)) {
    const std::string text = "other nodes cannot join this node yet: " + *reply;
    if (std::exchange(problem_, text) != text) step.log(log_level::error, text + ". It retries every second");
    shares_at_ = step.now + share_retry;
  }
  step.pending.emplace_back(problem_.empty() ? "this node stores its vote" : problem_);
  if (!shares_at_ || !step.has_reached(*shares_at_)) return;
  shares_at_.reset();
  step.act(action::share_register{{ticket::owner::sharing}});
}

}  // namespace artillery::detail
