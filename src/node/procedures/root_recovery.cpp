#include "node/procedures/root_recovery.hpp"

#include <chrono>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "node/chain_tags.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

namespace {

/// Nodes that start together find each other within this time.
constexpr duration root_returns_within = std::chrono::seconds{10};
constexpr duration root_restart_timeout = std::chrono::seconds{10};
/// No event reports that the register was left.
constexpr duration register_leave_interval = std::chrono::milliseconds{200};
constexpr duration root_store_interval = std::chrono::seconds{5};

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

}  // namespace

void root_recovery::update(node_step& step, const chain_bootstrap& chain, bool has_lost_data, force_procedure& force) {
  const bool lacks_majority = !has_majority(step.newest_view(), step.lives);
  state_ = {.is_lost = has_lost_data || (lacks_majority && step.now >= started_at_ + root_returns_within),
            .is_divided = chain.conflict() && chain.conflict()->why == chain_conflict::reason::two_chains,
            .may_lack_key = lacks_majority && !step.lives.key_mismatches().empty()};
  if (!std::exchange(revives_, false) || is_leaving()) return;
  if (has_lost_data) return step.act(action::change_view{replication::view_change::restart(), root_restart_timeout});
  force.begin({.accepts_older_copy = true, .disregards_keys = true, .needs_no_copy = true});
}

std::optional<std::uint64_t> root_recovery::leave_if_replaced(node_step& step, const chain_bootstrap& chain,
                                                              std::uint64_t table) {
  if (!is_leaving()) {
    const std::uint64_t own = chain.chain().value_or(chain.earlier().value_or(earlier_chain{}).genesis);
    const std::set<std::uint64_t> roots = roots_of_rebuilt_table(step, table);
    if (own == 0 || roots.empty() || roots.contains(own)) return std::nullopt;
    next_root_ = *roots.begin();
    step.log(log_level::warning, "the table of views was rebuilt in another root, so this node joins that root");
    stores_at_ = step.now;
    store_result_.reset();
  }
  if (step.settings.has_directory && !store_next_root(step)) return std::nullopt;
  if (step.facts.votes.genesis == 0 && step.facts.votes.voted_genesis == 0) return std::exchange(next_root_, 0);
  step.act(action::leave_register{});
  step.wake_at(step.now + register_leave_interval);
  return std::nullopt;
}

/// Returns whether the directory names the next root. That must precede the join: a node that restarts with the rebuilt
/// table and the former root would never leave that root.
bool root_recovery::store_next_root(node_step& step) {
  if (store_result_) {
    if (!*store_result_) return true;
    step.log(log_level::error, "the file 'register/joined' cannot be written: " + store_result_->message() +
                                   ". Repair the disk or free space, so that this node can join the new root");
    store_result_.reset();
    stores_at_ = step.now + root_store_interval;
  }
  if (stores_at_ && step.has_reached(*stores_at_)) {
    stores_at_.reset();
    step.act(action::store_genesis{next_root_, ticket{ticket::owner::root}});
  }
  return false;
}

}  // namespace artillery::detail
