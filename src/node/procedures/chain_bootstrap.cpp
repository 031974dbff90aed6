#include "node/procedures/chain_bootstrap.hpp"

#include <algorithm>
#include <utility>

#include "node/diagnosis/advice.hpp"
#include "node/mutant.hpp"
#include "node/node_names.hpp"
#include "node/procedures/chain_conflicts.hpp"

namespace artillery::detail {

namespace {

bool on(const chain_list& list, std::uint64_t incarnation) {
  return std::find(list.begin(), list.end(), incarnation) != list.end();
}

node_run own_run_of(const bootstrap_config& config) {
  return {config.self, config.name, config.voter_port, config.expect, {}, 0, true, config.uses_leases, config.restored};
}

/// Returns whether the node may use only the chain `voted`, even if that bootstrap was never completed.
bool is_bound_by_vote(const bootstrap_config& config, std::uint64_t voted) noexcept {
  return voted != 0 && !config.earlier;
}

}  // namespace

chain_bootstrap::chain_bootstrap(bootstrap_config config) : config_{std::move(config)}, table_{own_run_of(config_)} {}

void chain_bootstrap::observe(const std::vector<membership::member>& others, time_point now) {
  table_.learn(others);
  if (config_.expect > 1 && own_ == 0) {
    const auto is_restored = [this](const membership::member& one) {
      return brings_restored_chains(one, config_.chains);
    };
    holders_.observe(
        others, [this](const membership::member& other) { return has_other_settings(other); },
        !table_.restored_nodes().empty() || std::ranges::any_of(others, is_restored), now);
  }
  decide(now);
}

bool chain_bootstrap::has_other_settings(const membership::member& other) const {
  const auto run =
      std::ranges::find_if(table_.runs(), [&](const node_run& one) { return one.who.id.node == other.id; });
  if (run != table_.runs().end()) return !table_.wants_same_chain(*run);
  return config_.chains == 0 || chain_count_of(other) != config_.chains;
}

void chain_bootstrap::voted(std::uint64_t genesis, time_point now) {
  if (std::exchange(voted_, genesis) != genesis) decide(now);
}

void chain_bootstrap::belong(std::uint64_t genesis, time_point now) {
  if (own_ == 0) replace(genesis, now);
}

void chain_bootstrap::replace(std::uint64_t genesis, time_point now) {
  own_ = genesis;
  private_name_ = is_private() ? genesis : 0;
  settle_address();
  refresh_self();
  decide(now);
}

void chain_bootstrap::share(std::uint64_t genesis, std::size_t expect, std::uint16_t voter_port, time_point now) {
  config_.expect = expect;
  config_.voter_port = voter_port;
  config_.restored = 0;
  table_ = replica_table{own_run_of(config_)};
  own_ = genesis;
  refresh_self();
  decide(now);
}

void chain_bootstrap::rename(std::uint64_t incarnation) {
  config_.self.id.incarnation = incarnation;
  table_ = replica_table{own_run_of(config_)};
}

void chain_bootstrap::move(const endpoint& at) {
  moved_to_ = at;
  settle_address();
}

/// All founders must propose the same first view, which contains their addresses. So a node that has confirmed a list
/// publishes another address only after the chain was founded.
void chain_bootstrap::settle_address() {
  if (moved_to_.is_none() || (!confirmed_.empty() && own_ == 0)) return;
  config_.self.at = std::exchange(moved_to_, {});
  refresh_self();
}

void chain_bootstrap::reached(time_point now) {
  if (!is_unconfirmed()) return;
  reached_ = true;
  decide(now);
}

membership::tag_map chain_bootstrap::tags() const {
  // A node that uses an existing chain must not be a candidate for a new one: the data is in the existing chain.
  const bool is_spare = found_ != 0 && reached_ && confirmed_.empty() && voted_ == 0 && !is_bound();
  if (config_.expect == 0 || is_spare) return {};
  membership::tag_map tags;
  tags.emplace(node_config::replica_tag,
               to_string(replica_tag{config_.self.at, config_.self.id.incarnation, config_.expect, config_.voter_port,
                                     config_.uses_leases, true, config_.restored}));
  if (is_private()) return tags;
  if (own_ != 0) {
    tags.emplace(node_config::chain_tag, to_string(chain_tag{{}, own_}));
  } else if (!confirmed_.empty()) {
    tags.emplace(node_config::chain_tag, to_string(chain_tag{confirmed_, 0}));
  } else if (config_.earlier) {
    tags.emplace(node_config::chain_tag, to_string(chain_tag{{}, 0, true}));
  }
  return tags;
}

std::optional<std::uint64_t> chain_bootstrap::chain() const noexcept {
  if (own_ != 0) return own_;
  return found_ != 0 ? std::optional{found_} : std::nullopt;
}

chain_state chain_bootstrap::state() const noexcept {
  if (is_private() || own_ != 0 || (found_ != 0 && reached_)) return chain_state::formed;
  if (conflict_) return chain_state::conflict;
  return confirmed_.empty() ? chain_state::waiting : chain_state::confirming;
}

void chain_bootstrap::refresh_self() {
  table_.publish(config_.self.at, own_ == 0 ? confirmed_ : chain_list{}, own_);
}

/// Returns the nodes that each are a whole chain, if this client may use one of them: none while a node expects others,
/// and none after this node has used a chain of several.
std::vector<const node_run*> chain_bootstrap::single_nodes() const {
  const bool has_others =
      std::any_of(table_.runs().begin(), table_.runs().end(), [](const node_run& one) { return one.expect > 1; });
  std::vector<const node_run*> all;
  if (config_.expect != 0 || has_others || (found_ != 0 && lone_node_.is_none())) return all;
  for (const node_run& one : table_.runs()) {
    if (one.present && one.expect == 1) all.push_back(&one);
  }
  return all;
}

// ---- the rules ------------------------------------------------------------------------------------------------------

void chain_bootstrap::decide(time_point now) {
  deadline_.reset();
  remark_.clear();
  if (!is_private() || own_ != 0) find_chain();
  if (is_private()) return;
  if (!chain() && confirmed_.empty() && config_.expect > 1 && !config_.earlier) {
    if (holders_.empty()) consider_proposals();
    if (confirmed_.empty()) consider_proposing(now);
  }
  find_founders();
  if (own_ != 0 || (found_ != 0 && reached_))
    remark_.clear();
  else if (found_ != 0)
    remark_ = "found a chain; waiting for one of its replicas to answer";
  else if (!founders_.empty())
    remark_ = "bootstrapping the chain; waiting for the votes of all its nodes";
  else if (!confirmed_.empty())
    remark_ = missing_confirmations();
  else if (config_.earlier)
    remark_ = "waiting for a majority of the chain's voters to answer";
  else if (remark_.empty())
    remark_ = missing_chain();
  judge(now);
}

/// Chooses the chain to use. A node's own chain stays for good. Another chain stays while one of its nodes is present.
/// If it was reached, it stays longer: until exactly one other chain is present. The chain of the directory comes
/// first. A node with a replica never returns to a chain that it has left: that chain lacks the node's later writes.
void chain_bootstrap::find_chain() {
  if (own_ != 0 || is_unused_backup()) {
    found_ = 0;
  } else if (!stay_with_lone_node()) {
    choose_chain();
  }
  reachable_.clear();
  for (const node_run& one : table_.runs()) {
    if (one.present && one.genesis != 0 && one.genesis == chain()) reachable_.push_back(one.who);
  }
}

/// Returns whether this client uses a lone node that is present. Each run of that node has another genesis.
bool chain_bootstrap::stay_with_lone_node() {
  if (lone_node_.is_none() || mutant(node_mutation::client_leaves_lone_node)) return false;
  const auto lone =
      std::ranges::find_if(table_.runs(), [this](const node_run& one) { return one.who.id.node == lone_node_; });
  if (lone == table_.runs().end()) return false;
  if (lone->is_shared() && lone->genesis != 0) {
    if (lone->incarnation() != private_name_) private_name_ = 0;  // it may have joined as a new node
    found_ = lone->genesis;
    reached_ = reached_ && private_name_ != 0;
    lone_node_ = {};
    beside_lone_node_.clear();
  }
  if (!lone->present || lone->is_shared()) return false;
  if (std::exchange(found_, lone->genesis) != lone->genesis) reached_ = false;
  private_name_ = found_;
  beside_lone_node_ = table_.chains();
  // A restored chain replaces the lone node, whose end this client may not have noticed yet.
  for (const node_run& one : table_.runs()) {
    if (one.restored != 0) std::erase(beside_lone_node_, one.genesis);
  }
  return true;
}

void chain_bootstrap::choose_chain() {
  std::vector<std::uint64_t> all = table_.chains();
  std::erase_if(all, [this](std::uint64_t each) { return on(beside_lone_node_, each); });
  const std::vector<const node_run*> singles = single_nodes();
  for (const node_run* one : singles) all.push_back(one->genesis);
  if (config_.earlier && (is_bound() || on(all, config_.earlier->genesis)))
    std::erase_if(all, [this](std::uint64_t each) { return each != config_.earlier->genesis; });
  if (is_bound_by_vote(config_, voted_)) std::erase_if(all, [this](std::uint64_t each) { return each != voted_; });
  const bool is_there = std::find(all.begin(), all.end(), found_) != all.end();
  if (!is_there && all.size() == 1 && !on(left_, all.front())) {
    if (reached_ && config_.expect != 0) left_.push_back(found_);
    found_ = all.front();
    lone_node_ = singles.empty() ? node_id{} : singles.front()->who.id.node;
    private_name_ = singles.empty() ? 0 : found_;
    reached_ = false;
  } else if (!is_there && !reached_) {
    if (found_ != 0 && knows_voters_ && voted_ == 0 && confirmed_.empty() && !config_.earlier)
      config_.earlier = earlier_chain{found_, false};
    found_ = 0;
  }
}

void chain_bootstrap::find_founders() {
  founders_.clear();
  if (own_ != 0 || confirmed_.empty()) return;
  std::vector<founder> all;
  for (const std::uint64_t incarnation : confirmed_) {
    const node_run* const one = table_.find(incarnation);
    if (one == nullptr) return;
    if (one->confirmed != confirmed_ && (voted_ == 0 || one->genesis != voted_)) return;
    all.push_back({one->who, one->who.at.with_port(one->voter_port), one->restored});
  }
  founders_ = std::move(all);
}

void chain_bootstrap::confirm(const chain_list& list) {
  confirmed_ = list;
  confirmed_who_.clear();
  for (const std::uint64_t incarnation : list) confirmed_who_.push_back(table_.find(incarnation)->who.id);
  refresh_self();
}

bool chain_bootstrap::can_confirm(const chain_list& list) const {
  if (list.size() != config_.expect || !on(list, config_.self.id.incarnation) || table_.have_other_backups())
    return false;
  node_id last;
  for (const std::uint64_t incarnation : list) {
    const node_run* one = table_.find(incarnation);
    if (one == nullptr || !table_.can_take_part(*one) || one->who.id.node <= last) return false;
    if (one->genesis != 0 || one->waits || (!one->confirmed.empty() && one->confirmed != list)) return false;
    last = one->who.id.node;
  }
  return true;
}

void chain_bootstrap::consider_proposals() {
  for (const chain_list& list : table_.lists()) {
    if (!can_confirm(list)) continue;
    confirm(list);
    return;
  }
}

/// Returns why this client has no chain to use.
std::string chain_bootstrap::missing_chain() const {
  std::vector<std::string> names;
  for (const node_run* one : single_nodes()) names.push_back(name_with_id(one->name, one->who.id.node));
  if (!beside_lone_node_.empty())
    return "waiting for the node with `expect` 1 whose data this node has used: start it again. To use the other chain "
           "of this cluster, restart this node";
  if (names.size() < 2) return "waiting for others to form a chain";
  return "a node with `expect` 0 uses the data of others, but " + listed(names) +
         " each keep their data to themselves: keep only one of them, or see their status for how to share the data";
}

void chain_bootstrap::consider_proposing(time_point now) {
  // Such a node may be on this machine, and answer soon. Answers are no reason to call `observe`.
  if (!table_.out_of_reach().empty()) wake_at(now + config_.settle);
  const std::vector<const node_run*> known = table_.candidates();
  std::vector<replication::replica_id> ids;
  for (const node_run* one : known) ids.push_back(one->who.id);
  if (ids != last_candidates_) {
    last_candidates_ = std::move(ids);
    stable_since_ = now;
  }
  const std::vector<node_id> waiting = table_.present_nodes([](const node_run& one) { return one.waits; });
  if (!waiting.empty()) {
    remark_ = explain_waiting_nodes(table_.names_of(waiting), waiting.size() == 1);
    return;
  }
  if (!holders_.empty()) {
    remark_ = holders_.explain(config_.expect, config_.chains);
    last_candidates_.clear();  // the others need `settle` to learn of a change, too
    return;
  }
  const auto is_taken = [](const node_run* one) { return !one->confirmed.empty() || one->genesis != 0; };
  if (std::any_of(known.begin(), known.end(), is_taken)) {
    remark_ = "waiting for a chain that others are forming";
    return;
  }
  if (known.size() < config_.expect) {
    remark_ = "waiting for " + std::to_string(config_.expect - known.size()) +
              " more: " + std::to_string(known.size()) + " of the expected " + std::to_string(config_.expect) +
              " nodes are known";
    for (const std::string& why : {table_.other_expectations(), table_.out_of_reach()}) {
      if (!why.empty()) remark_ += "; " + why;
    }
    if (config_.restored != 0) remark_ += restore_advice;
    return;
  }
  if (known.front()->who.id != config_.self.id) {
    remark_ = "waiting for " + name_with_id(known.front()->name, known.front()->who.id.node) +
              ", which has the lowest id, to propose (if this lasts, see the status there)";
    return;
  }
  if (now < stable_since_ + config_.settle) {
    remark_ = "enough nodes are known; waiting for more to show up";
    wake_at(stable_since_ + config_.settle);
    return;
  }
  if (!table_.have_other_backups()) confirm(list_to_propose(known));
}

/// Returns the nodes with the lowest ids. If a node was restored from a backup, one such node is on the list.
chain_list chain_bootstrap::list_to_propose(std::vector<const node_run*> known) const {
  const auto rest = known.begin() + static_cast<std::ptrdiff_t>(config_.expect);
  const auto restored =
      std::find_if(known.begin(), known.end(), [](const node_run* one) { return one->restored != 0; });
  if (restored != known.end() && restored >= rest) *(rest - 1) = *restored;
  chain_list list;
  for (auto one = known.begin(); one != rest; ++one) list.push_back((*one)->incarnation());
  return list;
}

std::string chain_bootstrap::missing_confirmations() const {
  std::vector<node_id> missing;
  for (const replication::replica_id& each : confirmed_who_) {
    const node_run* one = table_.find(each.incarnation);
    if (one == nullptr || one->confirmed != confirmed_) missing.push_back(each.node);
  }
  return "waiting for confirmation by " + table_.names_of(missing) + " (if this lasts, see the status there)";
}

void chain_bootstrap::judge(time_point now) {
  const bool lacks_chain = is_bound_by_vote(config_, voted_) && !chain();
  const auto found =
      find_chain_conflict(table_, {.chain = chain(),
                                   .belongs = belongs(),
                                   .is_bound = is_bound() || lacks_chain,
                                   .is_unused_backup = is_unused_backup() || (lacks_chain && config_.restored != 0),
                                   .confirmed = confirmed_who_,
                                   .left = left_});
  if (found != supposed_conflict_) {
    supposed_conflict_ = found;
    supposed_since_ = now;
  }
  if (!found) {
    conflict_.reset();
  } else if (now >= supposed_since_ + config_.settle) {
    conflict_ = found;
  } else {
    wake_at(supposed_since_ + config_.settle);  // a confirmation on its way may still resolve it
  }
  if (conflict_) remark_ = conflict_->explanation;
}

void chain_bootstrap::wake_at(time_point when) {
  deadline_ = deadline_ ? std::min(*deadline_, when) : when;
}

}  // namespace artillery::detail
