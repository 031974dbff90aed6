#include "node/procedures/formation.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/module_configs.hpp"
#include "node/mutant.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

namespace {

/// No event reports that the replica has taken another incarnation.
constexpr duration rename_interval = std::chrono::milliseconds{50};

/// Returns the chain that the node's directory has been part of. No value if there is none, or if nothing was written
/// in it yet, so that its founding may have to be completed.
std::optional<earlier_chain> find_earlier_chain(const node_facts& facts, std::uint64_t stored_genesis) {
  const replication::replica_status& data = facts.replica;
  const replication::quorum_status& votes = facts.votes;
  if (votes.has_served) return earlier_chain{votes.voted_genesis, true};
  if (data.restored != 0 || mutant(node_mutation::spares_found_again)) return std::nullopt;
  const bool knew_later_view = data.stored_epoch != 0 && data.stored_epoch != votes.epoch;
  if (stored_genesis == 0 && data.last == 0 && !knew_later_view && !facts.had_damaged_log) return std::nullopt;
  if (votes.voted_genesis != 0) return earlier_chain{votes.voted_genesis, true};
  if (stored_genesis == unreadable_genesis) return earlier_chain{0, false};
  return earlier_chain{stored_genesis, stored_genesis != 0 && data.last != 0};
}

/// In a tag, `expect` 1 stands for a private chain.
std::size_t shared_expect(const node_settings& settings) noexcept {
  return settings.expect == 1 ? 2 : settings.expect;
}

bootstrap_config bootstrap_config_of(const node_step& step, std::uint64_t stored_genesis) {
  const node_facts& facts = step.facts;
  bootstrap_config config;
  config.self = {{step.settings.id, facts.replica.self.incarnation}, step.published(facts.replica_at)};
  config.voter_port = facts.is_private ? std::uint16_t{0} : facts.voter_at.port();
  config.expect = facts.is_private ? 1 : shared_expect(step.settings);
  config.settle = step.settings.settle;
  config.uses_leases = step.settings.leases != replication::lease_mode::none;
  config.name = facts.self.name;
  config.chains = step.settings.chains;
  config.restored = replication::backup_mark(facts.replica.restored, facts.replica.last);
  if (!step.settings.has_replica() || facts.is_private) return config;
  config.earlier = find_earlier_chain(facts, stored_genesis);
  if (!config.earlier && step.settings.expect == 1)  // it must not found a chain of two
    config.earlier = earlier_chain{facts.votes.voted_genesis, facts.votes.voted_genesis != 0};
  return config;
}

}  // namespace

formation::formation(const node_step& step, const joined_chain& joined)
    : bootstrap_{bootstrap_config_of(step, joined.genesis)},
      former_cluster_{joined.cluster == step.settings.cluster ? std::string{} : joined.cluster},
      stored_genesis_{former_cluster_.empty() ? joined.genesis : 0} {}

void formation::update(node_step& step) {
  if (bootstrap_.is_private() && !step.facts.is_private)
    bootstrap_.share(step.facts.votes.voted_genesis, shared_expect(step.settings), step.facts.voter_at.port(),
                     step.now);
  redraw_incarnation(step);
  if (renamed_from_) return;  // it must confirm no list with the former one
  bootstrap_.observe(step.facts.members, step.now);
  watch_founders(step);
  if (bootstrap_.needs_other_name()) step.wake_at(step.now + rename_interval);
  if (step.facts.is_private) {
    bootstrap_.belong(step.facts.replica.self.incarnation, step.now);  // as its clients name the chain
  } else if (step.settings.has_replica()) {
    follow_register(step);
    if (const auto result = std::exchange(founding_result_, std::nullopt)) end_founding(*result, step);
    found(step);
    store_genesis(step);
  }
  if (const auto deadline = bootstrap_.next_deadline()) step.wake_at(*deadline);
}

void formation::redraw_incarnation(node_step& step) {
  const std::uint64_t incarnation = step.facts.replica.self.incarnation;
  if (!renamed_from_ && bootstrap_.needs_other_name() && step.facts.replica.view.epoch == 0) {
    renamed_from_ = incarnation;
    step.act(action::rename_replica{});
  }
  if (!renamed_from_) return;
  if (renamed_from_ == incarnation) return step.wake_at(step.now + rename_interval);
  renamed_from_.reset();
  bootstrap_.rename(incarnation);
}

/// Other nodes found a chain only if this lone node publishes that it is empty. No event reports its first write. So it
/// publishes that only while they wait, and keeps looking meanwhile.
void formation::watch_founders(node_step& step) {
  const node_facts& facts = step.facts;
  publishes_empty_ = facts.is_private && facts.replica.last == 0 && !facts.has_unused_data &&
                     std::ranges::any_of(facts.members, wants_to_found);
  if (publishes_empty_) step.wake_at(step.now + step.settings.settle / 2);
}

void formation::reached(node_step& step) {
  has_reached_ = true;
  bootstrap_.reached(step.now);
  store_genesis(step);
}

void formation::replace_chain(node_step& step) {
  has_reached_ = true;
  bootstrap_.replace(step.facts.votes.genesis, step.now);
  store_genesis(step);
}

void formation::join_chain(const node_step& step, std::uint64_t genesis) {
  *this = formation{step, {genesis, step.settings.cluster}};
  bootstrap_config config = bootstrap_config_of(step, genesis);
  config.earlier = earlier_chain{genesis, false};
  bootstrap_ = chain_bootstrap{std::move(config)};
}

/// A node belongs to a chain once it has voted for it or holds a copy of it. Its tags then make a recovery wait for it.
void formation::follow_register(const node_step& step) {
  if (bootstrap_.belongs()) return;
  const replication::quorum_status& votes = step.facts.votes;
  const replication::replica_status& here = step.facts.replica;
  if (votes.voted_genesis != 0) bootstrap_.voted(votes.voted_genesis, step.now);
  const replication::role listed = role_in(here.view, here.self);
  const bool has_copy = is_replica_role(listed) || (listed == replication::role::learner && here.has_copy);
  const bool has_returned = bootstrap_.earlier() == earlier_chain{votes.genesis, true};
  if (votes.genesis == 0 || (votes.epoch == 0 && !has_copy && !has_returned)) return;
  bootstrap_.belong(votes.genesis, step.now);
  conflict_.reset();
}

void formation::found(node_step& step) {
  const std::vector<founder>& founders = bootstrap_.founders();
  if (founders.empty() || std::exchange(has_begun_founding_, true)) return;
  std::vector<replication::voter_address> voters;
  std::vector<replication::member> replicas;
  std::uint64_t last_start = 0;
  for (const founder& each : founders) {
    voters.push_back({each.replica.id.node, each.voter});
    replicas.push_back(each.replica);
    last_start = std::max(last_start, replication::time_of_incarnation(each.replica.id.incarnation));
  }
  // The others join the node that has the data of a backup, and copy it.
  const auto source = std::find_if(founders.begin(), founders.end(), [](const auto& one) { return one.restored != 0; });
  if (source != founders.end()) replicas = {source->replica};
  replication::view first = first_view_of(step.settings, std::move(replicas));
  if (source != founders.end()) {
    first.epoch = replication::first_epoch_of_mark(source->restored);
    first.storage = replication::storage_mode::disk;
  }
  step.act(action::found_register{{ticket::owner::formation}, std::move(voters), std::move(first), last_start});
}

void formation::end_founding(std::error_code error, node_step& step) {
  if (error == errc::genesis_mismatch) {
    conflict_ = chain_conflict{chain_conflict::reason::other_genesis, {}, std::string{earlier_vote_advice}};
    for (const founder& each : bootstrap_.founders()) conflict_->nodes.push_back(each.replica.id.node);
  } else if (error) {
    step.log(log_level::error, "the chain was not bootstrapped: " + error.message());
  }
}

/// Nodes that do not vote have no other record of their chain.
void formation::store_genesis(node_step& step) {
  const std::uint64_t genesis = bootstrap_.chain().value_or(0);
  const bool is_known = has_reached_ && genesis != 0 && !bootstrap_.is_unconfirmed();
  if (!is_known || !step.settings.has_directory || !step.settings.has_replica() || step.facts.is_private) return;
  if (std::exchange(stored_genesis_, genesis) != genesis) step.act(action::store_genesis{genesis});
}

membership::tag_map formation::tags(const node_step& step) const {
  membership::tag_map tags = bootstrap_.tags();
  if (!step.settings.has_replica() && step.facts.has_unused_data)
    tags.emplace(node_config::chain_tag, unused_data_text);
  const auto text = tags.find(std::string{node_config::replica_tag});
  auto tag = text == tags.end() ? std::nullopt : parse_replica_tag(text->second);
  if (!tag) return tags;
  tag->is_empty = publishes_empty_;
  tag->keeps_vote = step.settings.has_directory || step.facts.is_private;
  // A replica starts with the incarnation on its disk, and gives it up if its copy does not count. Only the new one
  // shows the other nodes that the replica which the view lists is gone.
  const bool knows_chain = bootstrap_.belongs() || step.facts.replica.view.epoch != 0;
  if (step.settings.has_directory && knows_chain) tag->incarnation = step.facts.replica.self.incarnation;
  text->second = to_string(*tag);
  return tags;
}

}  // namespace artillery::detail
