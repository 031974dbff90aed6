#include "worlds/authority/voted_authority.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/codec/wire.hpp"
#include "replication/register/forced_view.hpp"
#include "worlds/authority/voted_asker.hpp"

namespace artillery::sim {

using replication::authority_answer;
using replication::authority_question;
using replication::view;

voted_authority::voted_authority(world& in, const view& genesis, const voted_manners& manners, std::size_t chain_hosts,
                                 std::uint64_t seed, deliver answer)
    : simulated_authority{with_voters(genesis, manners.voters)},
      world_{in},
      manners_{manners},
      chain_hosts_{chain_hosts},
      seeds_{seed},
      answer_{std::move(answer)},
      checks_{manners.voters, 0, &newest()},
      disks_(manners.voters),
      disk_lives_(manners.voters, 1),
      is_lost_(manners.voters, false),
      is_gone_(manners.voters, false),
      asks_lost_(chain_hosts, false) {
  manners_.proposer.cluster = voted_cluster;
  manners_.proposer.chain = genesis.chain;
  for (std::size_t v = 0; v < manners_.voters; ++v) {
    manners_.proposer.voters.push_back({{{3, v + 1}, 0}, voter_place(v)});
  }
}

voted_authority::~voted_authority() = default;

view voted_authority::with_voters(view genesis, std::size_t voters) {
  for (std::size_t v = 0; v < voters; ++v) genesis.voters.push_back({{{3, v + 1}, 1}, voter_place(v)});
  return genesis;
}

// --- voters and proposers ---

void voted_authority::begin() {
  for (std::size_t v = 0; v < manners_.voters; ++v) add_voter(v);
  for (std::size_t i = 0; i < chain_hosts_; ++i) asker_hosts_.push_back(world_.add(asker_place(i), proposer(i)));
  set_links(manners_.links);
  for (const host h : voter_hosts_) world_.set_disk_faults(h, manners_.disks);
  const time_point now = world_.now();
  for (const voted_manners::fault& fault : manners_.faults) {
    world_.schedule(now + fault.at, [this, fault] { strike(fault); });
  }
}

/// Adds a voter whose register was founded before this run, according to its disk.
void voted_authority::add_voter(std::size_t i) {
  const host h = world_.add(voter_place(i), voter(i));
  voter_hosts_.push_back(h);
  world_.set_clock_drift(h, manners_.clock_drift[i]);
  world_.crash(h);
  replication::voter_state founded;
  founded.chain = newest().chain;
  founded.self = {{3, i + 1}, 1};
  founded.genesis = replication::genesis_of(newest());
  founded.value = newest();
  founded.promised = {1, {1, 1}, 1};  // the founder's ballot, which showed that the first view was in force
  disks_[i] = {.synced = 1, .durable = founded, .found = founded};
  world_.set_disk(h, {bytes::copy(replication::encode_voter(founded))});
  world_.restart(h, voter(i));
}

std::unique_ptr<program> voted_authority::voter(std::size_t i) {
  voter_program::identity self;
  self.index = i;
  self.cluster = detail::cluster_tag(voted_cluster);
  self.chain = newest().chain;
  self.fresh = {{3, i + 1}, disk_lives_[i]};
  if (forced_ && forced_->at == i) {
    self.index = 0;
    self.fresh = forced_->voter;
    return std::make_unique<voter_program>(self, disks_[i], forced_->checks, world_);
  }
  self.is_of_first_release = (manners_.old_voters >> i & 1U) != 0;
  return std::make_unique<voter_program>(self, disks_[i], checks_, world_);
}

std::unique_ptr<program> voted_authority::proposer(std::size_t index) {
  replication::proposer_config config = manners_.proposer;
  config.node = {1, index + 1};
  if (forced_) config.voters = {{{forced_->voter.node, 0}, voter_place(forced_->at)}};
  register_checks& checks = forced_ ? forced_->checks : checks_;
  const auto tell = [this, &checks](const asker& who, const authority_answer& answer) { told(checks, who, answer); };
  return std::make_unique<asking_program>(config, seeds_.next(), checks, tell);
}

void voted_authority::set_links(const link_faults& faults) {
  for (const host a : asker_hosts_) {
    for (const host v : voter_hosts_) {
      world_.set_faults(a, v, faults);
      world_.set_faults(v, a, faults);
    }
  }
}

// --- questions and answers ---

void voted_authority::ask(const asker& who, const authority_question& question) {
  if (asker_hosts_.empty()) return;  // not started yet: the asker repeats its question
  world_.schedule(world_.now(), [this, who, question] {
    world_.call(asker_hosts_[who.at], [who, question](program& p, time_point now, network_effects& out) {
      static_cast<asking_program&>(p).ask(who, question, now, out);
    });
  });
}

void voted_authority::told(register_checks& checks, const asker& who, const authority_answer& answer) {
  checks.told({who.at, who.process}, answer, world_.now());
  world_.schedule(world_.now(), [this, who, answer] { answer_(who, answer); });
}

const std::optional<std::string>& voted_authority::fault() {
  const register_checks& current = forced_ ? forced_->checks : checks_;
  while (current.newest() > newest().epoch) {
    const view* next = current.view_of(newest().epoch + 1);
    if (next == nullptr) break;  // the checks have reported that already
    world_.note("view", next->epoch);
    choose(*next);
  }
  if (!current.violations().empty()) blame(current.violations().front());
  if (forced_) check_lost();
  return simulated_authority::fault();
}

// --- faults ---

void voted_authority::strike(const voted_manners::fault& fault) {
  using kind = voted_manners::fault::kind;
  const auto which = static_cast<std::size_t>(fault.draw % manners_.voters);
  switch (fault.what) {
    case kind::none: return;
    case kind::pause:
      ++pauses_;
      world_.pause(voter_hosts_[which]);
      return world_.schedule(world_.now() + fault.length, [this, which] { world_.resume(voter_hosts_[which]); });
    case kind::crash:
    case kind::lose_disk:
      stop_voter(which);
      if (fault.what == kind::lose_disk) lose_disk(which);
      return world_.schedule(world_.now() + fault.length, [this, which] { start_voter(which); });
  }
}

void voted_authority::stop_voter(std::size_t i) {
  if (!world_.is_up(voter_hosts_[i])) return;
  world_.crash(voter_hosts_[i]);
  ++crashes_;
}

void voted_authority::start_voter(std::size_t i) {
  if (!is_gone_[i] && !world_.is_up(voter_hosts_[i])) world_.restart(voter_hosts_[i], voter(i));
}

/// Only a minority of the voters may lose their disks. Otherwise the chain could never change its view again.
void voted_authority::lose_disk(std::size_t i) {
  const auto lost = static_cast<std::size_t>(std::count(is_lost_.begin(), is_lost_.end(), true));
  if (forced_ || is_lost_[i] || 2 * (lost + 1) >= manners_.voters) return;
  is_lost_[i] = true;
  world_.set_disk(voter_hosts_[i], {});
  disks_[i] = {};
  ++disk_lives_[i];
  ++disks_lost_;
  checks_.lost(i);
}

void voted_authority::cut_off(std::size_t index) {
  if (!asker_hosts_.empty()) world_.isolate(asker_hosts_[index]);
}

void voted_authority::mend() {
  for (const host a : asker_hosts_) {
    for (const host v : voter_hosts_) {
      world_.uncut(a, v);
      world_.uncut(v, a);
    }
  }
}

void voted_authority::calm() {
  set_links({});
  for (const host h : voter_hosts_) world_.set_disk_faults(h, disk_faults{});
  for (std::size_t v = 0; v < manners_.voters; ++v) start_voter(v);
}

void voted_authority::went_down(std::size_t index) {
  if (asker_hosts_.empty()) return;
  world_.crash(asker_hosts_[index]);
  if (index < manners_.voters) stop_voter(index);
}

void voted_authority::is_back(std::size_t index) {
  if (asker_hosts_.empty()) return;
  if (!world_.is_up(asker_hosts_[index])) world_.restart(asker_hosts_[index], proposer(index));
  asks_lost_[index] = false;
  if (index < manners_.voters) start_voter(index);
}

bool voted_authority::can_do_without(std::size_t index) const {
  if (forced_) return forced_->at != index;
  auto away = static_cast<std::size_t>(std::count(is_lost_.begin(), is_lost_.end(), true));
  if (index < manners_.voters && !is_lost_[index]) ++away;
  return 2 * away < manners_.voters;
}

simulated_authority::counters voted_authority::figures() const {
  return {
      {"runs_with_voters", 1}, {"voter_crashes", crashes_}, {"voters_lost", disks_lost_}, {"voters_paused", pauses_}};
}

// Replaces a register that lost its majority by a new one at a remaining voter. This does what a real process does, but
// without its strand and its files.

using replication::replica_id;
using replication::view;

const voter_program* voted_authority::voter_at(std::size_t i) const {
  return i < manners_.voters ? static_cast<const voter_program*>(world_.running(voter_hosts_[i])) : nullptr;
}

const voted_authority::asking_program* voted_authority::asker_at(std::size_t index) const {
  return static_cast<const asking_program*>(world_.running(asker_hosts_[index]));
}

bool voted_authority::has_voter(std::size_t index) const {
  const voter_program* const voter = voter_at(index);
  return voter != nullptr && voter->acceptor() != nullptr && !is_lost_[index];
}

const view& voted_authority::accepted_at(std::size_t index) const {
  return voter_at(index)->acceptor()->state().value;
}

const view& voted_authority::told_at(std::size_t index) const {
  return asker_at(index)->proposer().newest_told();
}

void voted_authority::lose_voters_but(std::size_t kept) {
  for (std::size_t v = 0; v < manners_.voters; ++v) {
    if (v == kept) continue;
    is_gone_[v] = true;
    stop_voter(v);
  }
}

void voted_authority::find_voters() {
  for (std::size_t v = 0; v < manners_.voters; ++v) {
    if (!is_gone_[v]) continue;
    is_gone_[v] = false;
    if (v >= chain_hosts_ || world_.is_up(asker_hosts_[v])) start_voter(v);
  }
}

bool voted_authority::has_lost_voters() const {
  return 2 * static_cast<std::size_t>(std::count(is_gone_.begin(), is_gone_.end(), true)) >= manners_.voters;
}

void voted_authority::read_at(std::size_t index, read_over done) {
  world_.call(asker_hosts_[index], [over = std::move(done)](program& p, time_point now, network_effects& out) {
    static_cast<asking_program&>(p).read(over, now, out);
  });
}

std::error_code voted_authority::objection_at(std::size_t index, std::error_code read, const view& known,
                                              const replica_id& survivor) const {
  const asking_program* const asks = asker_at(index);
  const voter_program* const voter = voter_at(index);
  if (asks == nullptr || voter == nullptr) return errc::not_serving;
  return replication::objection_to_force({.read = read,
                                          .voter = voter->acceptor(),
                                          .genesis = asks->proposer().genesis(),
                                          .told = &asks->proposer().newest_told()},
                                         known, survivor);
}

bool voted_authority::force_at(std::size_t index, const view& known, const replica_id& survivor) {
  const replica_id voter{{3, index + 1}, seeds_.next()};
  const auto first = replication::forced_view(known, survivor, {voter, voter_place(index)}, seeds_.next());
  if (!first) return false;
  if (!has_lost_voters()) blame("another chain takes the place of one whose voters are there");
  begin_again(*first);
  forced_.emplace(forced_register{index, voter, register_checks{1, 0, &*first}, checks_.newest()});
  for (std::size_t i = 0; i < chain_hosts_; ++i) asks_lost_[i] = i != index && world_.is_up(asker_hosts_[i]);
  // The file is replaced by a single rename.
  world_.crash(voter_hosts_[index]);
  const replication::voter_state vote = replication::first_vote(*first);
  disks_[index] = {.synced = 1, .durable = vote, .found = vote};
  world_.set_disk(voter_hosts_[index], {bytes::copy(replication::encode_voter(vote))});
  world_.restart(voter_hosts_[index], this->voter(index));
  world_.crash(asker_hosts_[index]);
  world_.restart(asker_hosts_[index], proposer(index));
  return true;
}

bool voted_authority::asks_lost_voters(std::size_t index) const {
  return asks_lost_[index];
}

/// Checks that the lost majority really never votes again. Otherwise two chains would continue.
void voted_authority::check_lost() {
  if (checks_.newest() > forced_->lost_epoch) {
    blame("the lost chain took a step to epoch " + std::to_string(checks_.newest()) + " after another took its place");
  }
  if (!checks_.violations().empty()) blame(checks_.violations().front());
}

}  // namespace artillery::sim
