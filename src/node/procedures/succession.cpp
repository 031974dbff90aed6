#include "node/procedures/succession.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "node/chain_tags.hpp"
#include "node/mutant.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

namespace {

/// No event reports that the register was left.
constexpr duration register_leave_interval = std::chrono::milliseconds{200};
constexpr duration successor_store_interval = std::chrono::seconds{5};

/// Returns the roots of the members that have the newest table that was rebuilt from `own`.
std::set<std::uint64_t> roots_of_rebuilt_table(const node_step& step, std::uint64_t own) {
  std::uint64_t newest = own;
  std::set<std::uint64_t> roots;
  for (const membership::member& each : step.facts.members) {
    const auto of_chains = each.tags.find(std::string{node_config::chains_tag});
    const auto of_root = each.tags.find(std::string{node_config::chain_tag});
    if (of_chains == each.tags.end() || of_root == each.tags.end() || !step.lives.is_present(each.id)) continue;
    const std::string_view text = of_chains->second;
    const std::uint64_t table = table_in_tag(text.substr(text.find(' ') + 1));
    const auto root = parse_chain_tag(of_root->second);
    if (!root || root->genesis == 0 || !is_rebuilt_from(table, own) || is_rebuilt_from(newest, table)) continue;
    if (std::exchange(newest, table) != table) roots.clear();
    roots.insert(root->genesis);
  }
  return roots;
}

/// A chain that supersedes this node's one, as its voters report it.
struct successor_chain {
  lineage known;
  std::uint64_t epoch = 0;
  std::vector<node_id> voters{};
};

/// Only a voter's report counts, and a majority of the successor's voters must agree.
std::optional<successor_chain> find_successor(const peer_reports& reports, const node_step& step) {
  std::optional<successor_chain> best;
  for (const auto& [who, report] : reports) {
    if (!report.lineage.supersedes(step.lineage) || (best && best->known.generation >= report.lineage.generation))
      continue;
    successor_chain found{report.lineage};
    std::size_t all_voters = 0;
    for (const auto& [other, its] : reports) {
      const bool agrees =
          its.lineage.genesis == found.known.genesis && its.lineage.generation == found.known.generation;
      if (!agrees || its.voters == 0 || its.lineage.is_stopped || step.lives.genesis_of(other) != found.known.genesis)
        continue;
      found.voters.push_back(other);
      found.epoch = std::max(found.epoch, its.view_epoch);
      found.known.overrules = std::max(found.known.overrules, its.lineage.overrules);
      all_voters = std::max(all_voters, its.voters);
    }
    if (2 * found.voters.size() > all_voters) best = std::move(found);
  }
  return best;
}

/// Whether the replica may have committed records that the successor did not begin with. Only a serving replica knows
/// which of its records are not committed.
bool holds_more_than(const lineage& successor, const peer_report& of) {
  const bool is_comparable = successor.parent == of.lineage.genesis || successor.parent == of.lineage.parent;
  if (!is_comparable) return of.last.seq != 0;
  return of.last.epoch > successor.fork.epoch || (of.epoch != 0 ? of.commit : of.last.seq) > successor.fork.seq;
}

/// Nodes that have stopped still count, and so do those whose answer is late.
bool has_own_majority(const peer_reports& reports, const node_step& step) {
  std::vector<node_id> voters = step.facts.votes.voters;
  if (const replication::view& chain = step.newest_view(); !chain.voters.empty()) {
    voters.clear();
    for (const replication::member& each : chain.voters) voters.push_back(each.id.node);
  }
  const auto takes_part = [&](const node_id& who) {
    const auto found = reports.find(who);
    if (found == reports.end())
      return step.lives.is_own(who) || (step.lives.is_alive(who) && step.lives.genesis_of(who) == step.lineage.genesis);
    const peer_report& other = found->second;
    return (other.runs == peer_report::release::current ? other.lineage.genesis : step.lives.genesis_of(who)) ==
           step.lineage.genesis;
  };
  return 2 * std::ranges::count_if(voters, takes_part) > std::ssize(voters);
}

/// Writes in memory, and those that a state machine has applied, would be lost in a join.
bool can_set_aside(const node_step& step) noexcept {
  return step.settings.stores_objects && !step.facts.replica.machine && !step.facts.replica.has_log_entries;
}

chain_conflict conflict_of_stopped(std::vector<node_id> successors, const node_step& step) {
  std::string text = "a recovery" + (successors.empty() ? "" : " at " + step.lives.names_of(successors)) +
                     " has replaced the chain of this node, which has writes that the new chain lacks. So this node "
                     "serves nothing, and keeps its data. To continue with this data, run `artillery recover` here. To "
                     "continue with the new chain, ";
  text +=
      can_set_aside(step)
          ? "run `artillery recover` at one of its nodes: this node then sets its writes aside, and joins"
          : "start this node with an empty directory (and an empty state machine, if any), which loses these writes";
  return {chain_conflict::reason::two_chains, std::move(successors), std::move(text)};
}

}  // namespace

std::string explain_stopped_nodes(const std::vector<node_id>& stopped, const chain_lives& lives) {
  if (stopped.empty()) return {};
  return "this chain began with a recovery, and lacks writes of the chain that it has replaced. These are kept at " +
         lives.names_of(stopped) +
         ", where nothing is served. Run `artillery recover` at the side whose data you keep: the other side then sets "
         "its writes aside, and joins. A node with a replicated log or without a disk cannot: see its status";
}

void succession::on_reply(const node_reply& reply) {
  if (reply.of.asks != ticket::question::none) return survey_.on_reply(reply);
  store_result_ = reply.error;
}

std::optional<std::uint64_t> succession::update(node_step& step, const chain_bootstrap& chain, std::uint64_t table) {
  const std::uint64_t own = chain.chain().value_or(chain.earlier().value_or(earlier_chain{}).genesis);
  if (!is_joining() && own != 0 && !mutant(node_mutation::serves_when_superseded)) {
    if (own != lineage_.genesis) *this = succession{lineage::of_first(own)};
    describe(step);
    step.settings.chains == 0 ? follow_lineage(step, chain) : follow_root(step, own, table);
    store(step);
  }
  if (is_stopped() && !conflict_) conflict_ = conflict_of_stopped({}, step);
  if (is_stopped()) static_cast<void>(detach(step));
  if (!is_joining() || (step.settings.has_directory && !store_next(step)) || !detach(step)) return std::nullopt;
  const std::uint64_t next = next_;
  *this = succession{lineage::of_first(next)};
  describe(step);
  return next;
}

void succession::follow_root(node_step& step, std::uint64_t own, std::uint64_t table) {
  const std::set<std::uint64_t> roots = roots_of_rebuilt_table(step, table);
  if (roots.empty() || roots.contains(own)) return;
  step.log(log_level::warning, "the table of views was rebuilt in another root, so this node joins that root");
  begin_join(*roots.begin(), step);
}

/// A node without a vote or data needs no lineage: it changes to the only chain that is present.
void succession::follow_lineage(node_step& step, const chain_bootstrap& chain) {
  if (!chain.belongs() && !(chain.earlier() && chain.earlier()->is_binding) && !is_stopped()) return;
  std::vector<node_id> asked = step.lives.of_a_chain();
  const std::vector<node_id> waiting = step.lives.waiting();
  std::erase(asked, step.settings.id);
  const auto is_rival = [&](const node_id& who) { return step.lives.genesis_of(who) != lineage_.genesis; };
  const bool may_have_rival = std::ranges::any_of(asked, is_rival) || (lineage_.generation != 0 && !waiting.empty());
  if (!may_have_rival) stopped_nodes_.clear();
  if (!may_have_rival && (has_learned_ || asked.empty())) return;
  asked.insert(asked.end(), waiting.begin(), waiting.end());
  auto reports = survey_.poll(asked, {ticket::owner::succession}, step);
  if (!reports) return;
  reports->erase(step.settings.id);
  learn(*reports);
  describe(step);
  yield(*reports, step);
}

void succession::learn(const peer_reports& reports) {
  for (const auto& [who, report] : reports) {
    const lineage& other = report.lineage;
    if (report.runs != peer_report::release::current) has_learned_ = true;
    if (other.genesis != lineage_.genesis) continue;
    has_learned_ = true;
    const lineage own = lineage_;
    if (other.generation > own.generation) lineage_ = other;
    lineage_.overrules = std::max(own.overrules, other.overrules);
    lineage_.is_stopped = own.is_stopped;
  }
  stopped_nodes_.clear();
  for (const auto& [who, report] : reports) {
    const lineage& other = report.lineage;
    if (!lineage_.supersedes(other) && !other.supersedes(lineage_)) continue;
    rival_generation_ = std::max(rival_generation_, other.generation);
    if (other.is_stopped && lineage_.supersedes(other) && lineage_.overrules <= other.generation)
      stopped_nodes_.push_back(who);
  }
}

void succession::yield(const peer_reports& reports, node_step& step) {
  const auto successor = find_successor(reports, step);
  if (!successor) return;
  successor_epoch_ = std::max(successor_epoch_, successor->epoch);
  const bool is_contested =
      successor->known.overrules <= lineage_.generation && (lineage_.is_stopped || has_own_majority(reports, step));
  // A node that lacks such writes stops, too. If it joined, it could take the majority from the one that has them.
  const auto has_more = [&](const auto& each) {
    const peer_report& other = each.second;
    return other.lineage.genesis == lineage_.genesis && (other.epoch != 0 || other.lineage.is_stopped) &&
           holds_more_than(successor->known, other);
  };
  const bool holds_more = holds_more_than(successor->known, own_report(step));
  if (is_contested ? holds_more || std::ranges::any_of(reports, has_more) : holds_more && !can_set_aside(step)) {
    lineage_.is_stopped = true;
    conflict_ = conflict_of_stopped(successor->voters, step);
    return;
  }
  step.log(log_level::warning, "a recovery at " + step.lives.names_of(successor->voters) +
                                   " has replaced the chain, so this node joins the new one");
  begin_join(successor->known.genesis, step);
}

void succession::begin_join(std::uint64_t genesis, node_step& step) {
  next_ = genesis;
  stores_at_ = step.now;
  store_result_.reset();
  conflict_.reset();
}

/// Returns whether the directory names the next chain. That must precede the join: a node that restarts with the
/// rebuilt table and the former root would never leave that root.
bool succession::store_next(node_step& step) {
  if (store_result_) {
    if (!*store_result_) return true;
    step.log(log_level::error, "the file 'register/joined' cannot be written: " + store_result_->message() +
                                   ". Repair the disk or free space, so that this node can join the new chain");
    store_result_.reset();
    stores_at_ = step.now + successor_store_interval;
  }
  if (stores_at_ && step.has_reached(*stores_at_)) {
    stores_at_.reset();
    step.act(action::store_genesis{next_, ticket{ticket::owner::succession}});
  }
  // The chain must stop serving here, even while the disk fails.
  if (step.is_chain_replica() && step.settings.chains == 0) step.act(action::forget_view{});
  return false;
}

/// Returns whether the node has dropped its vote. The directory keeps the former one as a file.
bool succession::detach(node_step& step) {
  if (step.facts.replica.view.epoch != 0 && step.settings.chains == 0) step.act(action::forget_view{});
  if (step.facts.votes.genesis == 0 && step.facts.votes.voted_genesis == 0) return true;
  step.act(action::leave_register{});
  step.wake_at(step.now + register_leave_interval);
  return false;
}

/// A recovery at a stopped node is the operator's choice against the chain that has superseded this node's one.
void succession::on_forced(std::uint64_t genesis, const force_procedure::inheritance& inherited, node_step& step) {
  if (step.settings.chains != 0) return;
  const lineage former = lineage_.genesis != 0 ? lineage_ : lineage::of_first(genesis);
  const std::uint64_t overrules = former.is_stopped ? std::max(rival_generation_, former.generation) + 1 : 0;
  *this = succession{stored_};
  lineage_ = {genesis, former.origin, former.genesis, inherited.first_epoch, inherited.fork, overrules};
  has_learned_ = true;
  store(step);
}

void succession::overrule(node_step& step) {
  lineage_.overrules = std::max(lineage_.overrules, rival_generation_ + 1);
  stopped_nodes_.clear();
  store(step);
}

/// A chain that was never forced needs no file.
void succession::store(node_step& step) {
  describe(step);
  const bool needs_file = step.settings.has_directory && (lineage_.generation != 0 || lineage_.is_stopped);
  if (needs_file && std::exchange(stored_, lineage_) != lineage_) step.act(action::store_lineage{lineage_});
}

}  // namespace artillery::detail
