#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "node/chain_role.hpp"
#include "node/node_impl.hpp"
#include "node/part_configs.hpp"
#include "node/restored_data.hpp"
#include "replication/client/client_binding.hpp"
#include "replication/replica_binding.hpp"

// How a node gets to its chain. `chain_bootstrap` determines its founding nodes. From then on the register decides
// which nodes form it. This file connects both to the members, the replica and the client.

namespace artillery::detail {

namespace {

/// Returns the address at which this machine itself reaches a socket that is bound to `at`.
endpoint reached_from_here(const endpoint& at) {
  return at.is_any() ? endpoint::v4(127, 0, 0, 1, at.port()) : at;  // the IPv6 wildcard address takes IPv4, too
}

std::vector<replication::voter_address> voters_of(const replication::view& in) {
  std::vector<replication::voter_address> voters;
  for (const replication::member& each : in.voters) voters.push_back({each.id.node, each.at});
  return voters;
}

void set_incarnation(membership::tag_map& tags, std::uint64_t incarnation) {
  const auto text = tags.find(std::string{node_config::replica_tag});
  if (text == tags.end()) return;
  auto tag = parse_replica_tag(text->second);
  if (!tag) return;
  tag->incarnation = incarnation;
  text->second = to_string(*tag);
}

}  // namespace

/// Processes the list of members once for all events that have arrived by then.
void node_impl::observe_soon() {
  if (!bootstrap_ || std::exchange(observing_, true)) return;
  asio::post(strand_, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->observing_ = false;
    if (self->phase_ != phase::running) return;
    self->follow_keys();
    if (self->config_.expect == 1) {
      self->follow_own_address();
      self->follow_detours();
      self->publish_tags();
      return self->report_separate_data();
    }
    self->bootstrap_->observe(self->cluster_->members(), clock::now());
    self->update_chain();
  });
}

void node_impl::update_chain() {
  follow_own_address();
  follow_detours();
  locate_voters();
  look_at_register();
  publish_tags();
  found_chain();
  use_chain();
  follow_voters();
  serve_if_due();
  look_for_data();
  report_conflict();
  report_other_expectations();
  report_lost_majority();
  report_waiting();
  look_at_keys();
  publish();
  arm();
}

/// If the replica's disk fails, the node goes on without the replica, unless that is the whole chain.
void node_impl::run_replica() {
  replica_->async_run(
      asio::bind_cancellation_slot(stop_replication_.slot(), on_strand([](node_impl& self, std::error_code error) {
                                     if (error == asio::error::operation_aborted) return;
                                     if (self.config_.expect == 1 || !self.replica_->status().disk_failed)
                                       return self.stop(error);
                                     self.lose_replica();
                                   })));
}

/// From now on this node is a client of the chain. It still votes: its voter writes a new file for each vote, and
/// answers only after that has succeeded.
void node_impl::lose_replica() {
  if (phase_ != phase::running) return;
  if (is_serving_) direct_calls();
  publish();
}

/// The replica is reached at the address that membership publishes. It may change while the node runs.
void node_impl::follow_own_address() {
  if (replica_ == nullptr || replica_->status().disk_failed) return;
  const endpoint at = cluster_->self().at.with_port(replica_->local_endpoint().port());
  if (at == reached_at_ || at.is_any()) return;
  reached_at_ = at;
  bootstrap_->move(at);
  if (const auto error = replica_->change_address(at))
    log(log_level::error, "the replica's address " + to_string(at) + " cannot be used: " + error.message());
}

/// Where membership reaches a member at another address than the advertised one, so do the replica and the client.
/// Their connections to that machine would fail otherwise. Replicas that restarted may listen at other ports than the
/// view lists. After a power cut, they have to find each other there before there can be another view.
void node_impl::follow_detours() {
  std::vector<std::pair<endpoint, endpoint>> now;
  const std::vector<membership::member> members = cluster_->members();
  for (const membership::member& each : members) {
    if (!each.reached_at.is_none()) now.emplace_back(each.at.with_port(0), each.reached_at.with_port(0));
  }
  if (decides_ != nullptr) {
    const chain_lives lives{members, own_replica()};
    for (const replication::member& each : replica_->status().view.replicas) {
      const auto at = lives.replica_at(each.id.node);
      if (at && *at != each.at) now.emplace_back(each.at, *at);
    }
  }
  if (now == detours_) return;
  detours_ = std::move(now);
  if (replica_ != nullptr) replica_->set_detours(detours_);
  if (client_ != nullptr) client_->set_detours(detours_);
}

/// Voters are nodes, not addresses: they may return at another one. Their tags say where they are.
void node_impl::locate_voters() {
  if (decides_ == nullptr) return;
  std::vector<replication::voter_address> now = chain_lives{cluster_->members(), {}}.voters();
  std::erase_if(now, [&](const replication::voter_address& each) { return each.node == config_.id; });
  // Not every router passes messages of this machine to its own published address.
  now.push_back({config_.id, reached_from_here(decides_->local_endpoint())});
  if (now == voters_at_) return;
  voters_at_ = now;
  decides_->locate_voters(std::move(now));
}

/// A node belongs to a chain once it has voted for it or become a replica of it.
void node_impl::look_at_register() {
  if (decides_ == nullptr || bootstrap_->belongs()) return;
  const replication::quorum_status votes = decides_->status();
  if (votes.voted_genesis != 0) bootstrap_->voted(votes.voted_genesis, clock::now());
  if (votes.genesis == 0 || (votes.epoch == 0 && !is_chain_replica())) return;
  bootstrap_->belong(votes.genesis, clock::now());
  register_conflict_.reset();
}

/// Tells the other nodes that the vote of this one is lost when it stops.
void node_impl::tell_fleeting_vote(membership::tag_map& tags) {
  const auto text = tags.find(std::string{node_config::replica_tag});
  if (text == tags.end()) return;
  auto tag = parse_replica_tag(text->second);
  if (!tag || tag->voter_port == 0) return;
  tag->keeps_vote = false;
  text->second = to_string(*tag);
}

void node_impl::publish_tags() {
  if (is_going_) return;  // a member that has left cannot change its tags
  membership::tag_map tags = own_tags_;
  tags.merge(bootstrap_->tags());
  if (config_.directory.empty()) tell_fleeting_vote(tags);
  // A replica starts with the incarnation on its disk, and gives it up if its copy does not count. Only the new one
  // shows the other nodes that the replica which the view lists is gone.
  if (!config_.directory.empty() && decides_ != nullptr && bootstrap_->belongs())
    set_incarnation(tags, own_replica().incarnation);
  add_keys_tag(tags);
  if (tags == published_tags_) return;
  published_tags_ = tags;
  if (const auto error = cluster_->set_tags(std::move(tags)))
    log(log_level::error, "tags not published: " + error.message());
}

void node_impl::found_chain() {
  const auto& with = bootstrap_->founders();
  if (with.empty() || std::exchange(founding_begun_, true)) return;
  std::vector<replication::voter_address> voters;
  std::vector<replication::member> replicas;
  for (const founder& each : with) {
    voters.push_back({each.replica.id.node, each.voter});
    replicas.push_back(each.replica);
  }
  if (const auto error = decides_->use_voters(std::move(voters))) return founded(error);
  // The others join the node that has the data of a backup, and copy it.
  const auto source = std::find_if(with.begin(), with.end(), [](const founder& each) { return each.restored != 0; });
  if (source != with.end()) replicas = {source->replica};
  replication::view first = replication::first_view(chain_of_nodes, std::move(replicas), lease_of(config_));
  first.leases = config_.leases;
  if (first.leases == replication::lease_mode::none) first.lease = duration{0};
  if (source != with.end()) {
    first.epoch = first_epoch_of_mark(source->restored);
    first.storage = replication::storage_mode::disk;
  }
  decides_->async_found(std::move(first),
                        on_strand([](node_impl& self, std::error_code error, const replication::view&) {
                          if (self.phase_ == phase::running) self.founded(error);
                        }));
}

void node_impl::founded(std::error_code error) {
  if (error == errc::genesis_mismatch) {
    chain_conflict conflict{chain_conflict::reason::other_genesis, {}, {}};
    for (const founder& each : bootstrap_->founders()) conflict.nodes.push_back(each.replica.id.node);
    conflict.explanation =
        "the chain cannot be founded: the directory of one of its nodes holds a vote for an earlier chain (the log "
        "names the node); start the other nodes of the earlier chain. Only if nobody needs its data, stop these nodes "
        "and start them again with empty directories";
    register_conflict_ = std::move(conflict);
  } else if (error) {
    log(log_level::error, "the chain was not founded: " + error.message());
  }
  update_chain();
}

void node_impl::use_chain() {
  if (config_.expect == 1) return be_the_chain();
  const auto genesis = bootstrap_->chain();
  if (!genesis) return drop_client();
  std::vector<endpoint> reachable;
  for (const replication::member& each : bootstrap_->reachable())
    reachable.push_back(each.id.node == config_.id ? replica_reached_here() : each.at);
  if (reachable.size() > replication::view_replicas_max) reachable.resize(replication::view_replicas_max);
  if (reachable.empty() || (served_ == genesis && reachable == asked_)) return;
  if (served_ == genesis) {  // nodes of the chain have come, gone or moved
    asked_ = reachable;
    if (const auto error = client_->change_replicas(std::move(reachable)))
      log(log_level::error, "the chain's addresses cannot be used: " + error.message());
    return;
  }
  drop_client();
  served_ = genesis;
  make_client(std::move(reachable));
  wait_for_answer();
}

void node_impl::be_the_chain() {
  if (std::exchange(is_adopted_, true)) return;
  const endpoint at = cluster_->self().at.with_port(replica_->local_endpoint().port());
  replication::view alone;
  alone.chain = chain_of_nodes;
  alone.epoch = replica_->status().restored | draw_first_epoch();
  alone.replicas = {{{config_.id, incarnation_}, at}};
  alone.readers = {alone.replicas.front().id};
  make_client({replica_reached_here()});
  replica_->async_adopt(alone, on_strand([](node_impl& self, std::error_code error) {
                          if (self.phase_ != phase::running) return;
                          if (error) return self.stop(error);
                          self.serve();
                        }));
}

/// Returns where this process reaches its own replica. Not every router passes messages of this machine to its own
/// published address.
endpoint node_impl::replica_reached_here() const {
  return reached_from_here(replica_->local_endpoint());
}

void node_impl::make_client(std::vector<endpoint> replicas) {
  asked_ = replicas;
  replication::client_config config = client_config_of(config_, std::move(replicas));
  if (replica_ != nullptr) {
    config.local_node = config_.id;
    config.local_at = replica_reached_here();
  }
  client_ = std::make_shared<replication::client>(user_executor_, std::move(config),
                                                  replication::client_options{config_.log, config_.keys});
  client_->set_detours(detours_);
  if (replica_ != nullptr)
    replication::client_binding::of(*client_)->set_shortcut(replica_reached_here(),
                                                            replication::replica_binding::of(*replica_));
  calls_->inherit_writes_of(*client_);
  run_part(*client_, stop_client_);
}

/// Drops the client, since the chain that was found does not answer or another one replaces it.
void node_impl::drop_client() {
  if (client_ == nullptr) return;
  served_.reset();
  has_answer_ = false;
  is_serving_ = false;
  calls_->serve({});
  client_.reset();
  const std::lock_guard lock{mutex_};
  seen_.client.reset();
}

/// A chain is used only after one of its replicas has answered. Which key is read does not matter.
void node_impl::wait_for_answer() {
  client_->async_read("?", replication::eventual, replication::read_options{std::chrono::hours{1}},
                      on_strand([asked = std::weak_ptr{client_}](node_impl& self, std::error_code error, const auto&) {
                        const auto client = asked.lock();
                        if (self.phase_ != phase::running || client == nullptr || client != self.client_) return;
                        if (error == errc::not_running) return;  // the client has ended, and the node with it
                        if (error) return self.wait_for_answer();
                        self.answered();
                      }));
}

void node_impl::answered() {
  has_answer_ = true;
  bootstrap_->reached(clock::now());
  // A node that was absent when the chain was founded learns the voters from its view. Then its replica can ask to
  // join.
  if (decides_ != nullptr && !bootstrap_->belongs() && !votes_on_served_chain()) {
    if (const auto error = decides_->change_voters(voters_of(client_->view())))
      log(log_level::error, "the chain's voters cannot be used: " + error.message());
  }
  update_chain();
}

bool node_impl::votes_on_served_chain() const {
  return served_ && decides_->status().voted_genesis == *served_;
}

/// If all voters that this node knows were replaced while it was away, only other replicas know the present ones.
void node_impl::follow_voters() {
  if (decides_ == nullptr || !has_answer_ || !(bootstrap_->belongs() || votes_on_served_chain())) return;
  const replication::view newest = client_->view();
  const bool is_behind = replica_->status().lease_until <= clock::now() && decides_->status().epoch < newest.epoch;
  if (is_behind && std::exchange(followed_epoch_, newest.epoch) != newest.epoch)
    decides_->follow_voters(voters_of(newest));
}

/// Starts to serve once a replica has answered. If this node founded the chain, its own replica must know the view,
/// too.
void node_impl::serve_if_due() {
  const bool is_founding = founding_begun_ && replica_->status().view.epoch == 0;
  if (has_answer_ && !is_serving_ && !is_founding) serve();
}

/// Carries out calls from now on, since the chain is in force.
void node_impl::serve() {
  is_serving_ = true;
  direct_calls();
  {
    const std::lock_guard lock{mutex_};
    seen_.client = client_;
  }
  publish();
  told_ = client_->view();
  if (replica_ != nullptr && replica_->status().view.epoch >= told_.epoch) told_ = replica_->status().view;
  const replication::role here = role_here(told_);
  if (config_.expect > 1 && told_.leases != config_.leases)
    log(log_level::warning, std::string{"the chain was founded "} +
                                (told_.leases == replication::lease_mode::none ? "without" : "with") +
                                " leases, and stays so: the setting `leases` of this node has no effect");
  events_.push(node_event{chain_formed{told_, here}});
  log(log_level::info,
      here == replication::role::none ? "found the chain; this node is a client of it" : "the chain is in force");
}

/// Says which replicas carry out the user's calls.
void node_impl::direct_calls() {
  const bool has_replica = replica_ != nullptr && !replica_->status().disk_failed;
  call_targets targets;
  if (config_.reads == read_routing::own_replica && has_replica) targets.own = replica_;
  if (config_.reads == read_routing::round_robin) targets.reads = replication::routing::round_robin();
  targets.client = client_;
  calls_->serve(std::move(targets));
}

replication::role node_impl::role_here(const replication::view& in) const {
  return replica_ == nullptr ? replication::role::none : role_in(in, replica_->status().self);
}

/// The replica here has adopted another view, or was dropped from the chain.
void node_impl::view_changed() {
  const replication::view now = replica_->status().view;
  force_if_due();
  follow_detours();
  if (bootstrap_ && (!is_serving_ || !bootstrap_->belongs() || lost_since_)) {
    update_chain();
  } else if (bootstrap_) {
    look_at_keys();
    publish_tags();  // a replica that was dropped has a new incarnation
  }
  if (is_serving_ && now.epoch > told_.epoch) {
    told_ = now;
    events_.push(node_event{chain_changed{now, role_here(now)}});
  }
}

void node_impl::arm() {
  const auto deadline = bootstrap_->next_deadline();
  if (!deadline) {
    timer_.cancel();
    return;
  }
  timer_.expires_after(std::max<duration>(*deadline - clock::now(), duration{0}));
  timer_.async_wait(on_strand([](node_impl& self, std::error_code error) {
    if (error || self.phase_ != phase::running) return;
    self.bootstrap_->observe(self.cluster_->members(), clock::now());
    self.update_chain();
  }));
}

void node_impl::publish() {
  const std::lock_guard lock{mutex_};
  seen_.running = phase_ == phase::running;
  seen_.leave_remark = leave_remark_;
  seen_.remark = !seen_.running ? "not running" : !start_remark_.empty() ? start_remark_ : remark();
  if (!seen_.running || !bootstrap_) return;
  seen_.chain = state();
  seen_.malformed_tags = bootstrap_->malformed();
}

}  // namespace artillery::detail
