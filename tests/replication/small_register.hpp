#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec/wire.hpp"
#include "replication/register/acceptor.hpp"
#include "replication/register/proposer.hpp"

/// Voters and proposers of one register in memory. Messages stay in a queue until the test delivers them. Disks write
/// at once unless they are held, and time passes only when the test advances it. Voters are of the first release unless
/// `draws_epochs` is set, so that the first epoch is 1. `cut` and `mend` concern UDP: the fallback path always works.
class small_register {
public:
  using register_event = artillery::replication::register_event;
  using replica_id = artillery::replication::replica_id;
  using view = artillery::replication::view;
  static constexpr std::uint64_t chain = 7;
  static constexpr artillery::duration lease = std::chrono::seconds{2};

  explicit small_register(std::size_t voters = 3, std::size_t proposers = 2) {
    for (std::size_t i = 0; i < voters; ++i) disks_.push_back(empty_disk(i, 1));
    for (std::size_t i = 0; i < voters; ++i) start_voter(i);
    told_.resize(proposers);
    for (std::size_t i = 0; i < proposers; ++i) start_proposer(i, i);
  }

  // --- participants ---
  static artillery::node_id voter_node(std::size_t i) { return {1, i + 1}; }
  static replica_id replica(std::size_t i) { return {{2, i + 1}, 1}; }
  static artillery::endpoint voter_place(std::size_t i) {
    return artillery::endpoint::v4(10, 0, 1, static_cast<std::uint8_t>(i), 7400);
  }
  /// Where this voter listens now.
  artillery::endpoint place_of(std::size_t i) const {
    const auto moved = moved_.find(i);
    return moved == moved_.end() ? voter_place(i) : moved->second;
  }
  static artillery::endpoint proposer_place(std::size_t i) {
    return artillery::endpoint::v4(10, 0, 2, static_cast<std::uint8_t>(i), 7400);
  }
  static std::uint32_t cluster() { return artillery::detail::cluster_tag("default"); }
  std::vector<artillery::replication::member> voters(std::uint64_t incarnation = 0) const {
    std::vector<artillery::replication::member> all;
    for (std::size_t i = 0; i < disks_.size(); ++i) all.push_back({{voter_node(i), incarnation}, voter_place(i)});
    return all;
  }

  /// A view with the replicas `of`. Its voters are those of the table, with their first incarnations.
  view view_of(std::uint64_t epoch, const std::vector<std::size_t>& of) const {
    view v;
    v.chain = chain;
    v.epoch = epoch;
    for (const std::size_t i : of) v.replicas.push_back({replica(i), proposer_place(i)});
    v.voters = voters(1);
    v.leases = artillery::replication::lease_mode::timed;
    v.lease = lease;
    return v;
  }

  artillery::replication::acceptor& voter(std::size_t i) { return voters_.at(i).at(0); }
  artillery::replication::proposer& proposer(std::size_t i) { return proposers_.at(i).at(0); }
  void restart_voter(std::size_t i) { start_voter(i); }
  void restart_voter_with(std::size_t i, const artillery::replication::voter_state& disk) {
    disks_[i] = disk;
    start_voter(i);
  }
  /// Crashes a voter during its oldest write. It restarts with the contents of that write, which may not be on the
  /// disk.
  void restart_in_write(std::size_t i) {
    const auto under_way =
        std::find_if(writes_.begin(), writes_.end(), [i](const write& one) { return one.voter == i; });
    const artillery::replication::voter_state found = under_way->contents;
    start_voter(i);
    voters_[i] = {artillery::replication::acceptor{cluster(), found, now}};
    sink out{*this, voter_place(i), i};
    voter(i).write_anew(out);
  }
  void lose_disk(std::size_t i, std::uint64_t incarnation) {
    disks_[i] = empty_disk(i, incarnation);
    start_voter(i);
  }
  /// Starts another process at the same address, without state, that uses these voters.
  void restart_proposer(std::size_t i, std::uint64_t seed, const std::vector<std::size_t>& of_voters) {
    start_proposer(i, seed, of_voters);
  }
  /// Starts another process at the same address, without state.
  void restart_proposer(std::size_t i, std::uint64_t seed) { start_proposer(i, seed); }
  const artillery::replication::voter_state& disk(std::size_t i) const { return disks_[i]; }

  // --- faults ---
  void cut(std::size_t voter) { unreachable_.insert(voter); }
  void mend(std::size_t voter) { unreachable_.erase(voter); }
  /// The voter listens at another address from now on.
  void move(std::size_t voter, const artillery::endpoint& to) { moved_[voter] = to; }
  /// Stops a proposer's process. Its messages wait until `resume`.
  void pause(std::size_t proposer) { paused_.insert(proposer); }
  void resume(std::size_t proposer) {
    paused_.erase(proposer);
    std::deque<letter> held = std::exchange(held_, {});
    for (const letter& each : held) arrive(each);
    deliver();
  }
  void hold_disks() { disks_held_ = true; }
  void release_disks() {
    disks_held_ = false;
    while (!writes_.empty()) finish_write({});
  }
  void fail_write() { finish_write(std::make_error_code(std::errc::io_error)); }
  std::size_t writes_under_way() const { return writes_.size(); }

  // --- messages and time ---
  void ask(std::size_t of, const artillery::replication::authority_question& question) {
    sink out{*this, proposer_place(of), of};
    proposer(of).ask(replica(of), question, now, out);
  }
  void found(std::size_t of, const view& first, std::optional<std::uint64_t> time_of_day = {}) {
    sink out{*this, proposer_place(of), of};
    proposer(of).found(first, time_of_day, now, out);
  }
  /// Sends a request directly to a voter. Returns the answers that it sends at once.
  std::vector<artillery::replication::register_reply> say(std::size_t to,
                                                          const artillery::replication::register_request& question) {
    std::vector<std::byte> datagram;
    encode(datagram, cluster(), question);
    sink out{*this, voter_place(to), to};
    replies_.clear();
    voter(to).receive(artillery::connection::datagram(by_hand()), datagram, now, out);
    finish_writes();
    return replies_;
  }
  /// Answers to direct requests since the last `say`.
  const std::vector<artillery::replication::register_reply>& replies() const { return replies_; }

  /// Delivers all messages, and those that they cause.
  void deliver() {
    while (deliver_one()) {
    }
  }
  bool deliver_one() {
    if (mail_.empty()) return false;
    const letter next = std::move(mail_.front());
    mail_.pop_front();
    arrive(next);
    return true;
  }
  std::size_t under_way() const { return mail_.size(); }
  /// Holds all current messages back until `deliver_late`, like a slow network.
  void delay() { late_.swap(mail_); }
  void deliver_late() {
    for (letter& each : late_) mail_.push_back(std::move(each));
    late_.clear();
    deliver();
  }

  /// Advances the time from one deadline to the next. Every message arrives at once.
  void pass(artillery::duration length) {
    const artillery::time_point end = now + length;
    deliver();
    while (true) {
      std::optional<std::size_t> who;
      std::optional<std::size_t> writes;  // a voter that must retry a failed write
      artillery::time_point when = end;
      for (std::size_t i = 0; i < voters_.size(); ++i) {
        const auto due = voter(i).next_deadline();
        if (!due || *due > when) continue;
        writes = i;
        when = *due;
      }
      for (std::size_t i = 0; i < proposers_.size(); ++i) {
        const auto due = proposer(i).next_deadline();
        if (due && *due <= when && !paused_.contains(i)) {
          who = i;
          when = *due;
        }
      }
      now = std::max(now, when);
      if (!who && writes) {
        sink out{*this, voter_place(*writes), *writes};
        voter(*writes).expire(now, out);
        finish_writes();
        continue;
      }
      if (!who) break;
      sink out{*this, proposer_place(*who), *who};
      proposer(*who).expire(now, out);
      deliver();
    }
    now = end;
  }

  // --- events of proposers ---
  const std::vector<register_event>& told(std::size_t of) const { return told_[of]; }
  /// The newest answer of this type.
  template <class Answer>
  std::optional<Answer> answer(std::size_t of) const {
    for (auto each = told_[of].rbegin(); each != told_[of].rend(); ++each) {
      const auto* said = std::get_if<artillery::replication::authority_answer>(&*each);
      if (said != nullptr && std::holds_alternative<Answer>(*said)) return std::get<Answer>(*said);
    }
    return std::nullopt;
  }
  template <class Event>
  std::vector<Event> events(std::size_t of) const {
    std::vector<Event> all;
    for (const register_event& each : told_[of]) {
      if (const auto* event = std::get_if<Event>(&each)) all.push_back(*event);
    }
    return all;
  }

  artillery::time_point now{std::chrono::seconds{100}};
  bool draws_epochs = false;
  bool voters_move = false;   ///< of proposers that start from now on
  bool has_fallback = false;  ///< likewise

private:
  struct letter {
    artillery::endpoint from;
    artillery::endpoint to;
    artillery::bytes datagram;
    std::uint64_t path = 0;
  };
  static constexpr std::uint64_t fallback_path = 1;
  struct write {
    std::size_t voter;
    artillery::operation op;
    artillery::replication::voter_state contents;
  };

  class sink final : public artillery::effects<register_event> {
  public:
    sink(small_register& table, const artillery::endpoint& self, std::size_t index)
        : table_{table}, self_{self}, index_{index} {}
    using network_effects::send;
    void send(const artillery::connection& to, artillery::bytes_view header,
              std::span<const artillery::bytes>) override {
      const artillery::endpoint from = to.number == fallback_path ? fallback_of(self_) : self_;
      table_.mail_.push_back({from, to.peer, artillery::bytes::copy(header), to.number});
      if (to.peer != by_hand()) return;
      std::error_code error;
      table_.replies_.push_back(artillery::replication::decode_register_reply(header, cluster(), error).value());
      table_.mail_.pop_back();
    }
    void open(std::uint64_t, const artillery::endpoint&) override {}
    void close(std::uint64_t) override {}
    void persist(artillery::operation op, std::span<const artillery::bytes> slices) override {
      table_.writes_.push_back({index_, op, artillery::replication::decode_voter(slices.front()).state});
    }
    void deliver(register_event event) override { table_.told_[index_].push_back(std::move(event)); }

  private:
    small_register& table_;
    artillery::endpoint self_;
    std::size_t index_;
  };

  /// The address on the fallback path of the voter or proposer whose UDP address this is.
  static artillery::endpoint fallback_of(const artillery::endpoint& at) {
    const std::size_t index = at.address()[3];
    const bool is_voter = at == voter_place(index);
    return artillery::replication::fallback_address(is_voter ? voter_node(index) : replica(index).node);
  }
  static artillery::endpoint by_hand() { return artillery::endpoint::v4(10, 0, 3, 0, 1); }
  static artillery::replication::voter_state empty_disk(std::size_t i, std::uint64_t incarnation) {
    artillery::replication::voter_state state;
    state.chain = chain;
    state.self = {voter_node(i), incarnation};
    return state;
  }
  void start_voter(std::size_t i) {
    std::erase_if(writes_, [i](const write& one) { return one.voter == i; });
    if (voters_.size() <= i) voters_.resize(i + 1);
    voters_[i] = {artillery::replication::acceptor{cluster(), disks_[i], now}};
  }
  void finish_writes() {
    while (!disks_held_ && !writes_.empty()) finish_write({});
  }
  /// The datagram as a voter of the first release decodes it.
  artillery::bytes as_heard(const artillery::bytes& datagram) const {
    std::error_code error;
    auto question = artillery::replication::decode_register_request(datagram, cluster(), error);
    if (!draws_epochs && question && question->length != artillery::duration{0}) return {};  // malformed
    if (draws_epochs || !question || !question->asks_features) return datagram;
    question->asks_features = false;
    std::vector<std::byte> plain;
    encode(plain, cluster(), *question);
    return artillery::bytes::copy(plain);
  }
  void start_proposer(std::size_t i, std::uint64_t seed, const std::vector<std::size_t>& of_voters = {}) {
    artillery::replication::proposer_config config;
    config.chain = chain;
    config.node = replica(i).node;
    config.voters = voters();
    config.voters_move = voters_move;
    if (has_fallback) config.paths.fallback = fallback_path;
    if (!of_voters.empty()) config.voters.clear();
    for (const std::size_t each : of_voters) config.voters.push_back(voters()[each]);
    if (proposers_.size() <= i) proposers_.resize(i + 1);
    proposers_[i] = {artillery::replication::proposer{config, artillery::detail::random{1000 + seed}}};
  }
  void arrive(const letter& what) {
    for (std::size_t i = 0; i < voters_.size(); ++i) {
      const bool is_there = what.to == place_of(i) || what.from == place_of(i);
      const bool is_lost = unreachable_.contains(i) && is_there && what.path != fallback_path;
      if (is_lost) return;
    }
    const auto from = artillery::connection::datagram(what.from, what.path);
    const bool is_fallback = what.path == fallback_path;
    for (std::size_t i = 0; i < voters_.size(); ++i) {
      if (what.to != (is_fallback ? fallback_of(voter_place(i)) : place_of(i))) continue;
      sink out{*this, what.to, i};
      voter(i).receive(from, as_heard(what.datagram), now, out);
      finish_writes();
    }
    for (std::size_t i = 0; i < proposers_.size(); ++i) {
      if (what.to != (is_fallback ? fallback_of(proposer_place(i)) : proposer_place(i))) continue;
      if (paused_.contains(i)) {
        held_.push_back(what);
        continue;
      }
      sink out{*this, what.to, i};
      proposer(i).receive(from, what.datagram, now, out);
    }
  }
  void finish_write(std::error_code error) {
    const write done = writes_.front();
    writes_.pop_front();
    if (!error) disks_[done.voter] = done.contents;
    sink out{*this, voter_place(done.voter), done.voter};
    voter(done.voter).completed(done.op, error, now, out);
  }

  std::vector<artillery::replication::voter_state> disks_;
  std::vector<std::vector<artillery::replication::acceptor>> voters_;  // one element each, replaced as a whole
  std::vector<std::vector<artillery::replication::proposer>> proposers_;
  std::deque<letter> mail_;
  std::deque<letter> late_;
  std::deque<write> writes_;
  std::set<std::size_t> unreachable_;
  std::map<std::size_t, artillery::endpoint> moved_;
  std::set<std::size_t> paused_;
  std::deque<letter> held_;  // messages for paused proposers
  std::vector<std::vector<register_event>> told_;
  std::vector<artillery::replication::register_reply> replies_;
  bool disks_held_ = false;
};
