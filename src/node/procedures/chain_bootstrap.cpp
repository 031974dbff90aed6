#include "node/procedures/chain_bootstrap.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "node/diagnosis/advice.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

namespace {

bool on(const chain_list& list, std::uint64_t incarnation) {
  return std::find(list.begin(), list.end(), incarnation) != list.end();
}

std::string_view value_of(const membership::tag_map& tags, std::string_view key) {
  const auto found = tags.find(std::string{key});
  return found == tags.end() ? std::string_view{} : std::string_view{found->second};
}

}  // namespace

chain_bootstrap::chain_bootstrap(bootstrap_config config) : config_{std::move(config)} {
  learn({});
}

void chain_bootstrap::observe(const std::vector<membership::member>& others, time_point now) {
  learn(others);
  decide(now);
}

void chain_bootstrap::voted(std::uint64_t genesis, time_point now) {
  if (std::exchange(voted_, genesis) != genesis) decide(now);
}

void chain_bootstrap::belong(std::uint64_t genesis, time_point now) {
  if (own_ == 0) replace(genesis, now);
}

void chain_bootstrap::replace(std::uint64_t genesis, time_point now) {
  own_ = genesis;
  settle_address();
  refresh_self();
  decide(now);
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
  for (life& one : lives_) {
    if (one.who.id == config_.self.id) one.who.at = config_.self.at;
  }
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
  if (config_.expect == 1 || own_ != 0 || (found_ != 0 && reached_)) return chain_state::formed;
  if (conflict_) return chain_state::conflict;
  return confirmed_.empty() ? chain_state::waiting : chain_state::confirming;
}

// ---- known members --------------------------------------------------------------------------------------------------

void chain_bootstrap::learn(const std::vector<membership::member>& others) {
  lives_.clear();
  malformed_ = 0;
  for (const membership::member& other : others) {
    if (other.id != config_.self.id.node) learn_one(other);
  }
  if (config_.expect != 0)
    lives_.push_back({config_.self,
                      config_.name,
                      config_.voter_port,
                      config_.expect,
                      {},
                      0,
                      true,
                      config_.uses_leases,
                      config_.restored});
  drop_ambiguous_lives();
  std::sort(lives_.begin(), lives_.end(), [](const life& a, const life& b) { return a.who.id.node < b.who.id.node; });
  refresh_self();
}

void chain_bootstrap::learn_one(const membership::member& other) {
  const std::string_view replica = value_of(other.tags, node_config::replica_tag);
  if (replica.empty()) return;  // a client, or a node that takes no part in chains
  const std::string_view chain = value_of(other.tags, node_config::chain_tag);
  const auto tag = parse_replica_tag(replica);
  const auto said = parse_chain_tag(chain);
  // A node can only confirm a list that contains itself. Anything else is forged or a bug, and is ignored.
  const bool speaks_for_others = said && !said->list.empty() && !on(said->list, tag ? tag->incarnation : 0);
  if (!tag || (!chain.empty() && !said) || speaks_for_others) {
    ++malformed_;
    return;
  }
  const bool present =
      other.state == membership::member_state::alive || other.state == membership::member_state::suspect;
  life one{{{other.id, tag->incarnation}, tag->at},
           other.name,
           tag->voter_port,
           tag->expect,
           {},
           0,
           present,
           tag->uses_leases,
           tag->restored};
  if (said) {
    one.confirmed = said->list;
    one.genesis = said->genesis;
    one.waits = said->waits;
  }
  // A node that expects no others publishes no genesis. Each of its runs is a chain.
  if (one.expect == 1) one.genesis = one.incarnation();
  const bool shares_machine_only = tag->at.is_loopback() != config_.self.at.is_loopback();
  one.is_out_of_reach =
      shares_machine_only && other.round_trip == duration{0} && other.state != membership::member_state::left;
  lives_.push_back(std::move(one));
}

/// Removes other nodes that share an incarnation, since a list could mean any of them. Of the nodes that start in the
/// same microsecond, one pair in 4,096 does.
void chain_bootstrap::drop_ambiguous_lives() {
  std::vector<std::uint64_t> seen;
  for (const life& one : lives_) seen.push_back(one.incarnation());
  std::sort(seen.begin(), seen.end());
  const std::size_t before = lives_.size();
  const auto is_ambiguous = [&](const life& one) {
    const auto [first, last] = std::equal_range(seen.begin(), seen.end(), one.incarnation());
    return last - first > 1;
  };
  ambiguous_.clear();
  for (const life& one : lives_) {
    if (one.present && is_ambiguous(one)) ambiguous_.push_back(name_with_id(one.name, one.who.id.node));
  }
  std::erase_if(lives_, [&](const life& one) { return is_ambiguous(one) && one.who.id != config_.self.id; });
  malformed_ += before - lives_.size();
}

void chain_bootstrap::refresh_self() {
  for (life& one : lives_) {
    if (one.who.id != config_.self.id) continue;
    one.confirmed = own_ == 0 ? confirmed_ : chain_list{};
    one.genesis = own_;
  }
}

const chain_bootstrap::life* chain_bootstrap::find(std::uint64_t incarnation) const noexcept {
  const auto found =
      std::find_if(lives_.begin(), lives_.end(), [&](const life& one) { return one.incarnation() == incarnation; });
  return found == lives_.end() ? nullptr : &*found;
}

/// Returns whether this node could form a chain with `one`, or be a client of its chain.
bool chain_bootstrap::relevant(const life& one) const noexcept {
  return one.expect > 1 && (config_.expect == 0 || config_.expect == one.expect);
}

/// Returns whether `one` and this node want to found a chain together.
bool chain_bootstrap::wants_same_chain(const life& one) const noexcept {
  return one.expect == config_.expect && one.uses_leases == config_.uses_leases;
}

/// Returns whether `one` and this node can found a chain together now.
bool chain_bootstrap::can_take_part(const life& one) const noexcept {
  return one.present && wants_same_chain(one) && !one.is_out_of_reach;
}

/// Returns the geneses that present nodes publish, each once, ascending.
std::vector<std::uint64_t> chain_bootstrap::chains() const {
  std::vector<std::uint64_t> all;
  for (const life& one : lives_) {
    if (relevant(one) && one.present && one.genesis != 0) all.push_back(one.genesis);
  }
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

/// Returns the nodes that each are a whole chain, if this client may use one of them: none while a node expects others,
/// and none after this node has used a chain of several.
std::vector<const chain_bootstrap::life*> chain_bootstrap::single_nodes() const {
  const bool has_others = std::any_of(lives_.begin(), lives_.end(), [](const life& one) { return one.expect > 1; });
  std::vector<const life*> all;
  if (config_.expect != 0 || has_others || (found_ != 0 && !found_is_single_)) return all;
  for (const life& one : lives_) {
    if (one.present && one.expect == 1) all.push_back(&one);
  }
  return all;
}

/// Returns all lists that any node has confirmed, each once, ascending.
std::vector<chain_list> chain_bootstrap::lists() const {
  std::vector<chain_list> all;
  for (const life& one : lives_) {
    if (relevant(one) && one.confirmed.size() == one.expect) all.push_back(one.confirmed);
  }
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

bool chain_bootstrap::held_by_present(const chain_list& list) const {
  return std::any_of(lives_.begin(), lives_.end(),
                     [&](const life& one) { return one.present && one.confirmed == list; });
}

// ---- the rules ------------------------------------------------------------------------------------------------------

void chain_bootstrap::decide(time_point now) {
  deadline_.reset();
  remark_.clear();
  if (config_.expect == 1) return;
  find_chain();
  if (!chain() && confirmed_.empty() && config_.expect > 1 && !config_.earlier) {
    consider_proposals();
    if (confirmed_.empty()) consider_proposing(now);
  }
  find_founders();
  if (own_ != 0 || (found_ != 0 && reached_))
    remark_.clear();
  else if (found_ != 0)
    remark_ = "found a chain; waiting for one of its replicas to answer";
  else if (!founders_.empty())
    remark_ = "founding the chain; waiting for the votes of all its nodes";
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
  } else {
    std::vector<std::uint64_t> all = chains();
    const std::vector<const life*> singles = single_nodes();
    for (const life* one : singles) all.push_back(one->genesis);
    if (config_.earlier && (is_bound() || on(all, config_.earlier->genesis)))
      std::erase_if(all, [this](std::uint64_t each) { return each != config_.earlier->genesis; });
    const bool is_there = std::find(all.begin(), all.end(), found_) != all.end();
    if (!is_there && all.size() == 1 && !on(left_, all.front())) {
      if (reached_ && config_.expect != 0) left_.push_back(found_);
      found_ = all.front();
      found_is_single_ = !singles.empty();
      reached_ = false;
    } else if (!is_there && !reached_) {
      if (found_ != 0 && knows_voters_ && voted_ == 0 && confirmed_.empty() && !config_.earlier)
        config_.earlier = earlier_chain{found_, false};
      found_ = 0;
    }
  }
  reachable_.clear();
  for (const life& one : lives_) {
    if (one.present && one.genesis != 0 && one.genesis == chain()) reachable_.push_back(one.who);
  }
}

void chain_bootstrap::find_founders() {
  founders_.clear();
  if (own_ != 0 || confirmed_.empty()) return;
  std::vector<founder> all;
  for (const std::uint64_t incarnation : confirmed_) {
    const life* const one = find(incarnation);
    if (one == nullptr) return;
    if (one->confirmed != confirmed_ && (voted_ == 0 || one->genesis != voted_)) return;
    all.push_back({one->who, one->who.at.with_port(one->voter_port), one->restored});
  }
  founders_ = std::move(all);
}

void chain_bootstrap::confirm(const chain_list& list) {
  confirmed_ = list;
  confirmed_who_.clear();
  for (const std::uint64_t incarnation : list) confirmed_who_.push_back(find(incarnation)->who.id);
  refresh_self();
}

bool chain_bootstrap::can_confirm(const chain_list& list) const {
  if (list.size() != config_.expect || !on(list, config_.self.id.incarnation) || have_other_backups()) return false;
  node_id last;
  for (const std::uint64_t incarnation : list) {
    const life* one = find(incarnation);
    if (one == nullptr || !can_take_part(*one) || one->who.id.node <= last) return false;
    if (one->genesis != 0 || one->waits || (!one->confirmed.empty() && one->confirmed != list)) return false;
    last = one->who.id.node;
  }
  return true;
}

void chain_bootstrap::consider_proposals() {
  for (const chain_list& list : lists()) {
    if (!can_confirm(list)) continue;
    confirm(list);
    return;
  }
}

std::vector<const chain_bootstrap::life*> chain_bootstrap::candidates() const {
  std::vector<const life*> found;
  for (const life& one : lives_) {
    if (can_take_part(one)) found.push_back(&one);
  }
  return found;
}

std::vector<node_id> chain_bootstrap::waiting_nodes() const {
  std::vector<node_id> found;
  for (const life& one : lives_) {
    if (one.present && one.waits && relevant(one)) found.push_back(one.who.id.node);
  }
  return found;
}

/// Returns why this client has no chain to use.
std::string chain_bootstrap::missing_chain() const {
  std::vector<std::string> names;
  for (const life* one : single_nodes()) names.push_back(name_with_id(one->name, one->who.id.node));
  if (names.size() < 2) return "waiting for others to form a chain";
  return "a node with `expect` 0 uses the data of others, but " + listed(names) +
         " each keep their data to themselves: start them with the same `expect` of 2 or more, or keep only one of "
         "them";
}

/// Names the nodes that cannot take part, since they are bound to loopback and this node is not, or the reverse. Such a
/// node fails and returns by turns, so failed ones are named, too.
std::string chain_bootstrap::out_of_reach() const {
  std::vector<std::string> names;
  for (const life& one : lives_) {
    if (wants_same_chain(one) && one.is_out_of_reach) names.push_back(name_with_id(one.name, one.who.id.node));
  }
  if (names.empty()) return {};
  const std::string remedy = " to an address of its machine (artillery agent --bind)";
  if (config_.self.at.is_loopback())
    return "this node is bound to loopback, so " + listed(names) + " cannot reach it: set its `bind`" + remedy;
  return listed(names) + (names.size() == 1 ? " is" : " are") + " bound to loopback, so this node cannot reach " +
         (names.size() == 1 ? "it" : "them") + ": set `bind`" + remedy;
}

std::string chain_bootstrap::other_expectations() const {
  std::string text;
  bool differ_in_leases = false;
  for (const life& one : lives_) {
    if (!one.present || one.expect == 0 || wants_same_chain(one)) continue;
    text +=
        (text.empty() ? "" : ", ") + name_with_id(one.name, one.who.id.node) + " expects " + std::to_string(one.expect);
    if (one.uses_leases == config_.uses_leases) continue;
    text += one.uses_leases ? " with leases" : " without leases";
    differ_in_leases = true;
  }
  if (text.empty()) return text;
  return text + ": give all nodes of the chain the same `expect`" + (differ_in_leases ? " and `leases`" : "");
}

void chain_bootstrap::consider_proposing(time_point now) {
  // Such a node may be on this machine, and answer soon. Answers are no reason to call `observe`.
  if (!out_of_reach().empty()) wake_at(now + config_.settle);
  const std::vector<const life*> known = candidates();
  std::vector<replication::replica_id> ids;
  for (const life* one : known) ids.push_back(one->who.id);
  if (ids != last_candidates_) {
    last_candidates_ = std::move(ids);
    stable_since_ = now;
  }
  if (const std::vector<node_id> waiting = waiting_nodes(); !waiting.empty()) {
    remark_ = explain_waiting_nodes(names_of(waiting), waiting.size() == 1);
    return;
  }
  const auto is_taken = [](const life* one) { return !one->confirmed.empty() || one->genesis != 0; };
  if (std::any_of(known.begin(), known.end(), is_taken)) {
    remark_ = "waiting for a chain that others are forming";
    return;
  }
  if (known.size() < config_.expect) {
    remark_ = "waiting for " + std::to_string(config_.expect - known.size()) +
              " more: " + std::to_string(known.size()) + " of the expected " + std::to_string(config_.expect) +
              " nodes are known";
    for (const std::string& why : {other_expectations(), out_of_reach(), explain_equal_incarnations(ambiguous_)}) {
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
  if (!have_other_backups()) confirm(list_to_propose(known));
}

/// Returns the nodes with the lowest ids. If a node was restored from a backup, one such node is on the list.
chain_list chain_bootstrap::list_to_propose(std::vector<const life*> known) const {
  const auto rest = known.begin() + static_cast<std::ptrdiff_t>(config_.expect);
  const auto restored = std::find_if(known.begin(), known.end(), [](const life* one) { return one->restored != 0; });
  if (restored != known.end() && restored >= rest) *(rest - 1) = *restored;
  chain_list list;
  for (auto one = known.begin(); one != rest; ++one) list.push_back((*one)->incarnation());
  return list;
}

void chain_bootstrap::wake_at(time_point when) {
  deadline_ = deadline_ ? std::min(*deadline_, when) : when;
}

}  // namespace artillery::detail
