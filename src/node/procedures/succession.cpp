#include "node/procedures/succession.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "node/chain_tags.hpp"
#include "node/life_cycle/copy_policy.hpp"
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
    const std::string_view text = tag_of(each, node_config::chains_tag);
    const std::uint64_t table = step.lives.is_present(each.id) ? table_in_tag(text.substr(text.find(' ') + 1)) : 0;
    const auto root = parse_chain_tag(tag_of(each, node_config::chain_tag));
    if (!root || root->genesis == 0 || !is_rebuilt_from(table, own) || is_rebuilt_from(newest, table)) continue;
    if (std::exchange(newest, table) != table) roots.clear();
    roots.insert(root->genesis);
  }
  return roots;
}

/// Nodes that have stopped still count, and so do those whose answer is late.
bool has_own_majority(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const std::vector<node_id> voters = chain.voters.empty() ? step.facts.votes.voters : node_ids(chain.voters);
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

chain_conflict conflict_of_stopped(std::vector<node_id> successors, const node_step& step) {
  std::string text =
      "a recovery" + (successors.empty() ? "" : " at " + step.lives.names_of(successors)) +
      " has replaced the chain of this node, which has writes that the new chain lacks. So this node "
      "serves nothing, and keeps what it has. To continue with these writes, run `artillery recover` at "
      "the stopped node with the most complete copy, if one is left; the others refuse. To continue with "
      "the new chain, ";
  text +=
      own_report(step).can_set_aside()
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

bool succession_files::update(const lineage& known, std::uint64_t next, node_step& step) {
  if (!step.settings.has_directory) return true;
  if (next == 0) stored_.next = 0;
  // A chain that was never forced needs no file.
  const auto is_first = [](const lineage& of) { return of == lineage::of_first(of.genesis); };
  const bool has_lineage = stored_.known == known || (is_first(stored_.known) && is_first(known));
  if (storing_ || (has_lineage && stored_.next == next)) return !storing_;
  if (error_ && !retries_at_) {
    step.log(log_level::error, "the directory 'register' cannot be written: " + error_.message() +
                                   ". Repair the disk or free space, so that this node can change its chain");
    retries_at_ = step.now + successor_store_interval;
  }
  if (retries_at_ && !step.has_reached(*retries_at_)) return false;
  retries_at_.reset();
  error_ = {};
  constexpr ticket reply{ticket::owner::succession};
  storing_ = has_lineage ? content{stored_.known, next} : content{known, stored_.next};
  has_lineage ? step.act(action::store_genesis{next, reply}) : step.act(action::store_lineage{known, reply});
  return false;
}

void succession_files::on_reply(std::error_code error) {
  const content written = std::exchange(storing_, std::nullopt).value();
  if (!error) stored_ = written;
  error_ = error;
}

void succession::on_reply(const node_reply& reply) {
  files_.on_reply(reply.error);
}

std::optional<std::uint64_t> succession::update(node_step& step, const chain_bootstrap& chain, std::uint64_t table) {
  const std::uint64_t own = chain.chain().value_or(chain.earlier().value_or(earlier_chain{}).genesis);
  follow_force(own, step);
  if (!is_joining() && !is_adopting_ && own != 0 && !mutant(node_mutation::serves_when_superseded)) {
    if (own != lineage_.genesis) begin_anew(lineage::of_first(own));
    describe(step);
    step.settings.chains == 0 ? follow_lineage(step, chain) : follow_root(step, own, table);
  }
  const bool is_stored = store(step);
  if (!is_detached()) return std::nullopt;
  if (is_stopped() && !conflict_) conflict_ = conflict_of_stopped({}, step);
  // The directory must first show why it has no vote: a node that restarts with a rebuilt table and the former root
  // would never leave that root. But a failing disk must not keep a node in the former chain.
  const bool may_detach = is_stored || (is_stopped() && files_.error());
  if (step.settings.chains == 0 && (may_detach ? step.facts.replica.view.epoch != 0 : step.is_chain_replica()))
    step.act(action::forget_view{});
  if (!may_detach) return std::nullopt;
  if (step.facts.votes.genesis != 0 || step.facts.votes.voted_genesis != 0) {
    step.act(action::leave_register{});
    step.wake_at(step.now + register_leave_interval);
    return std::nullopt;
  }
  if (!is_joining()) return std::nullopt;
  begin_anew(lineage::of_first(next_));
  describe(step);
  return lineage_.genesis;
}

void succession::begin_anew(const lineage& known) {
  succession next{known};
  next.files_ = files_;
  *this = std::move(next);
}

void succession::follow_root(node_step& step, std::uint64_t own, std::uint64_t table) {
  const std::set<std::uint64_t> roots = roots_of_rebuilt_table(step, table);
  if (roots.empty() || roots.contains(own)) return;
  step.log(log_level::warning, "the placement table was rebuilt in another root, so this node joins that root");
  next_ = *roots.begin();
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
  auto peers = survey_.poll(asked, step);
  if (!peers) return;
  // A successor needs a majority of its voters that have answered, so silent nodes only delay it.
  peer_reports& reports = peers->answered;
  reports.erase(step.settings.id);
  // A node that may not vote publishes no chain.
  for (auto& [who, report] : reports) {
    if (step.lives.genesis_of(who) != report.lineage.genesis) report.voters = 0;
  }
  learn(reports);
  describe(step);
  yield(reports, step);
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
    lineage_.next_fork = own.next_fork;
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
  const auto successor = find_successor(lineage_, reports);
  if (!successor) return;
  successor_epoch_ = std::max(successor_epoch_, successor->epoch);
  if (must_stop(own_report(step), reports, successor->known, has_own_majority(reports, step))) {
    lineage_.is_stopped = true;
    conflict_ = conflict_of_stopped(successor->voters, step);
    return;
  }
  step.log(log_level::warning, "a recovery at " + step.lives.names_of(successor->voters) +
                                   " has replaced the chain, so this node joins the new one");
  next_ = successor->known.genesis;
  conflict_.reset();
}

bool succession::prepare_force(const replication::version& fork, node_step& step) {
  if (step.settings.chains == 0) lineage_.next_fork = fork;
  // A recovery at a stopped node is the operator's choice against the chain that has superseded this node's one.
  if (lineage_.is_stopped)
    lineage_.overrules = std::max({lineage_.overrules, rival_generation_ + 1, lineage_.generation + 1});
  return mutant(node_mutation::forces_before_lineage) || store(step);
}

void succession::follow_force(std::uint64_t own, node_step& step) {
  const std::uint64_t voted = step.facts.votes.voted_genesis;
  if (voted == 0 || voted == lineage_.genesis) lineage_.next_fork.reset();  // no force has taken effect
  is_adopting_ = lineage_.next_fork && own == voted && !step.is_chain_replica();
  if (!lineage_.next_fork || own != voted || is_adopting_) return;
  const replication::replica_status& here = step.facts.replica;
  const replication::version fork{lineage_.next_fork->epoch, std::min(lineage_.next_fork->seq, here.last)};
  const lineage former = lineage_.genesis != 0 ? lineage_ : lineage::of_first(own);
  begin_anew({own, former.origin, former.genesis, here.view.epoch, fork, former.is_stopped ? former.overrules : 0});
  has_learned_ = true;
  store(step);
}

void succession::overrule() {
  lineage_.overrules = std::max(lineage_.overrules, rival_generation_ + 1);
  stopped_nodes_.clear();
}

bool succession::store(node_step& step) {
  describe(step);
  return files_.update(lineage_, next_, step);
}

}  // namespace artillery::detail
