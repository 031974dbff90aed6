#include "node/procedures/chain_contact.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "node/chain_role.hpp"
#include "node/module_configs.hpp"
#include "node/mutant.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::detail {

namespace {

/// The client may learn a view before a replica answers. The next update after a probe finds it.
constexpr duration probe_timeout = std::chrono::milliseconds{500};
/// The register repeats its questions to the present voters for about this long.
constexpr duration follow_interval = std::chrono::seconds{3};

std::vector<replication::voter_address> voters_of(const replication::view& in) {
  std::vector<replication::voter_address> voters;
  for (const replication::member& each : in.voters) voters.push_back({each.id.node, each.at});
  return voters;
}

/// Whether the node has a vote or data of one chain, so that it must not use another.
bool is_bound(const chain_bootstrap& chain) noexcept {
  return chain.belongs() || (chain.earlier() && chain.earlier()->is_binding);
}

/// Whether the client's view is of the chain that the node's register or directory knows.
bool is_of_own_chain(const node_facts& facts) noexcept {
  if (facts.replica.disk_failed) return true;  // the replica follows no views any more
  if (facts.is_private) return true;
  const std::uint64_t stored =
      std::max(facts.votes.epoch, facts.replica.restored != 0 ? 0 : facts.replica.stored_epoch);
  const std::uint64_t known = facts.replica.view.epoch != 0 ? facts.replica.view.epoch : stored;
  return replication::are_of_one_chain(facts.client_view.epoch, known) || mutant(node_mutation::client_uses_any_chain);
}

}  // namespace

void chain_contact::on_reply(const node_reply& reply) noexcept {
  if (client_ && reply.of.number == clients_) client_->reply = reply.error;
}

bool chain_contact::update(node_step& step, const formation& chain) {
  if (step.facts.is_private && !step.is_chain_replica()) return false;  // a refused client would pause
  // A node whose tag was out of date has led the client to another chain.
  const bool has_both_views = step.facts.replica.view.epoch != 0 && step.facts.client_view.epoch != 0;
  if (has_both_views && chain.bootstrap().belongs() && !is_of_own_chain(step.facts)) disconnect(step);
  connect(step, chain.bootstrap());
  if (!client_) return false;
  if (step.facts.is_private) return !std::exchange(client_->has_answer, true);
  // The epochs of a private chain jump at each start.
  const std::size_t private_voters = chain.bootstrap().private_name() == 0 ? 0 : 1;
  if (step.settings.has_replica() || step.facts.client_view.voters.size() > private_voters)
    bind_client(step, chain.bootstrap());
  if (step.settings.has_replica()) pass_on_voters(step, chain);
  return probe(step);
}

void chain_contact::connect(node_step& step, const chain_bootstrap& chain) {
  const auto genesis = chain.chain();
  if (client_ && genesis && client_->genesis == chain.private_name()) client_->genesis = *genesis;
  if (client_ && client_->genesis != genesis) disconnect(step);
  std::vector<endpoint> contacts;
  for (const replication::member& each : chain.reachable())
    contacts.push_back(each.id.node == step.settings.id ? reached_from_here(step.facts.replica_at) : each.at);
  if (contacts.size() > replication::view_replicas_max) contacts.resize(replication::view_replicas_max);
  if (!genesis || contacts.empty()) return;
  // The view of a lone node up to 0.3 never changes, even if that node has another address now.
  if (client_ && client_->contacts != contacts && step.facts.client_view.leases == replication::lease_mode::endless &&
      step.facts.client_view.epoch != 0)
    disconnect(step);
  if (!client_) return start_client(step, *genesis, std::move(contacts));
  if (std::exchange(client_->contacts, contacts) != contacts) step.act(action::move_client{std::move(contacts)});
}

void chain_contact::start_client(node_step& step, std::uint64_t genesis, std::vector<endpoint> contacts) {
  ++clients_;
  client_ = client_state{.genesis = genesis, .contacts = contacts};
  const endpoint own = step.settings.has_replica() ? reached_from_here(step.facts.replica_at) : endpoint{};
  step.act(action::start_client{std::move(contacts), own});
}

void chain_contact::disconnect(node_step& step) {
  if (!client_) return;
  client_.reset();
  step.facts.client_view = {};
  step.act(action::drop_client{});
}

void chain_contact::leave_chain(node_step& step) {
  disconnect(step);
  voters_genesis_ = 0;
  has_left_chain_ = true;
}

/// A former replica of this chain may be in another one by now, with higher epochs.
void chain_contact::bind_client(node_step& step, const chain_bootstrap& chain) {
  if (mutant(node_mutation::client_uses_any_chain)) return;
  const replication::replica_status& here = step.facts.replica;
  const std::uint64_t epoch = chain.belongs() && !here.disk_failed ? here.view.epoch : 0;
  if (std::exchange(client_->bound_at, epoch) != epoch) step.act(action::bind_client{epoch});
}

/// A chain is used only after one of its replicas has answered. Returns true when that has just happened.
bool chain_contact::probe(node_step& step) {
  const auto reply = std::exchange(client_->reply, std::nullopt);
  if (reply == errc::not_running) return false;  // the client has ended, and the node ends with it
  if (reply) client_->is_probing = false;
  if (reply && !*reply) client_->has_answer = true;
  if (!client_->has_answer && !std::exchange(client_->is_probing, true))
    step.act(action::probe_chain{{ticket::owner::contact, clients_}, probe_timeout});
  return reply && !*reply;
}

/// A node that does not vote learns the voters from the client's view. Each node of the chain sends that, also if no
/// replica serves. Then the replica here can ask to join, or restart the chain.
void chain_contact::pass_on_voters(node_step& step, const formation& chain) {
  const node_facts& facts = step.facts;
  const replication::view& newest = facts.client_view;
  if (newest.voters.empty() || (!client_->has_answer && mutant(node_mutation::voters_need_replica))) return;
  // Another founder may have asked for the vote here before this node knew all founders.
  const bool knows_voters = facts.votes.genesis != 0 || facts.votes.has_served || chain.has_begun_founding();
  const bool has_register = chain.bootstrap().belongs() ||
                            (facts.votes.voted_genesis == client_->genesis && knows_voters) ||
                            (voters_genesis_ == client_->genesis && facts.votes.genesis != 0);
  if (!has_register) {
    if (voters_ == voters_of(newest) && voters_genesis_ == client_->genesis) return;
    const bool is_other_chain =
        std::exchange(has_left_chain_, false) || (voters_genesis_ != 0 && voters_genesis_ != client_->genesis);
    voters_ = voters_of(newest);
    voters_genesis_ = client_->genesis;
    return step.act(action::use_voters{voters_, is_other_chain});
  }
  follow_voters(step);
}

/// If the voters that this node knows were replaced while it was away, only other nodes know the present ones.
void chain_contact::follow_voters(node_step& step) {
  const replication::view& own = step.facts.replica.view;
  const replication::view& newest = step.facts.client_view;
  const bool is_behind = own.epoch < newest.epoch && own.voters != newest.voters && !step.facts.replica.disk_failed;
  if (!is_behind || mutant(node_mutation::asks_former_voters) || !step.has_reached(client_->follows_at)) return;
  client_->follows_at = step.now + follow_interval;
  step.wake_at(client_->follows_at);
  step.act(action::follow_voters{voters_of(newest)});
}

void chain_contact::serve(node_step& step, const formation& chain) {
  if (!client_ || !client_->has_answer) return;
  const replication::replica_status& here = step.facts.replica;
  if (!client_->is_serving) {
    const bool is_founding = chain.has_begun_founding() && here.view.epoch == 0;
    if (is_founding || (is_bound(chain.bootstrap()) && !is_of_own_chain(step.facts))) return;
    return begin_serving(step);
  }
  // If the replica's disk fails, the node goes on as a client of the chain. It still votes.
  if (here.disk_failed && std::exchange(client_->uses_own_replica, false)) step.act(action::serve_calls{false});
  if (here.view.epoch <= client_->reported_epoch) return;
  client_->reported_epoch = here.view.epoch;
  step.out.events.emplace_back(chain_changed{here.view, role_in(here.view, here.self)});
}

void chain_contact::begin_serving(node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const replication::view& chain = step.newest_view();
  const replication::role role = role_in(chain, here.self);
  client_->is_serving = true;
  client_->uses_own_replica = step.settings.has_replica() && !here.disk_failed;
  client_->reported_epoch = chain.epoch;
  step.act(action::serve_calls{client_->uses_own_replica});
  if (step.settings.has_replica() && chain.leases != step.settings.leases)
    step.log(log_level::warning, std::string{"the chain was bootstrapped "} +
                                     (chain.leases == replication::lease_mode::none ? "without" : "with") +
                                     " leases, and stays so: the setting `leases` of this node has no effect");
  step.out.events.emplace_back(chain_formed{chain, role});
  step.log(log_level::info, role == replication::role::none
                                ? "this node has reached the chain, and serves requests through its replicas"
                                : "the chain is in force");
}

}  // namespace artillery::detail
