#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/random.hpp"
#include "replication/register/acceptor.hpp"
#include "replication/register/proposer.hpp"

namespace artillery::replication {

/// One process's part in a chain's register, as a pure state machine: a proposer and, if the process has a directory, a
/// voter. Both use one datagram socket. The first bytes of a datagram show which of them it is for. Copyable.
class register_core {
public:
  /// When questions have waited for the voter's disk for this long, it replies `writing` to each further one that
  /// waits.
  static constexpr duration slow_write = std::chrono::milliseconds{250};

  /// `config.voters` may be empty. Then no voter is asked before `use_voters`. See `proposer` for the rest.
  register_core(const proposer_config& config, detail::random random);

  /// Makes this process a voter with the state that was `found` in its file. The voter answers nothing before it has
  /// written that state anew. The process started at `now`.
  void vote(voter_state found, time_point now, network_effects& out);
  /// To be called when it is not known any more what the disk holds. The voter writes its file anew before it answers
  /// again.
  void write_anew(network_effects& out) { acceptor_->write_anew(out); }
  /// Sets the voters if they were not known at the start. May be called once.
  void use_voters(std::vector<member> voters, time_point now, effects<register_event>& out);

  /// See `proposer::locate`.
  void locate(const std::vector<member>& places) noexcept { proposer_.locate(places); }
  void stay_with(std::uint64_t genesis) noexcept { proposer_.stay_with(genesis); }

  /// Switches to the voters of a chain that replaces the former one. Pending questions get no answer. The voter here,
  /// if any, must not have been founded.
  void ask_others(const proposer_config& config, detail::random random);
  /// Replaces a lost register by a new one. `durable` is the state of the new register's voter here. It must be
  /// on disk already. If it is founded, `config` names that voter and the genesis. The former voter must be settled,
  /// and answers nothing any more.
  void begin_again(const proposer_config& config, detail::random random, voter_state durable, time_point now);

  void ask(const replica_id& who, const authority_question& question, time_point now, effects<register_event>& out) {
    proposer_.ask(who, question, now, out);
  }
  void survey(question_id id, std::vector<member> whom, time_point now, effects<register_event>& out) {
    proposer_.survey(id, std::move(whom), now, out);
  }
  void forget(question_id question) { proposer_.forget(question); }
  void found(view first, std::optional<std::uint64_t> time_of_day, time_point now, effects<register_event>& out) {
    proposer_.found(std::move(first), time_of_day, now, out);
  }

  void receive(const connection& from, bytes_view datagram, time_point now, effects<register_event>& out);
  void completed(operation op, std::error_code error, time_point now, effects<register_event>& out);
  void expire(time_point now, effects<register_event>& out);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  [[nodiscard]] const replication::proposer& proposer() const noexcept { return proposer_; }
  /// Null while this process does not vote.
  [[nodiscard]] const replication::acceptor* voter() const noexcept { return acceptor_ ? &*acceptor_ : nullptr; }
  /// Number of questions for a voter that arrived while this process had none.
  [[nodiscard]] std::uint64_t misdirected() const noexcept { return misdirected_; }
  [[nodiscard]] std::uint64_t hash(time_point now) const;

private:
  void ask_voter(const connection& from, bytes_view datagram, time_point now, network_effects& out);

  std::uint32_t cluster_;
  replication::proposer proposer_;
  std::optional<replication::acceptor> acceptor_;
  std::optional<time_point> waiting_since_;  // since when questions wait for the disk without a break
  std::uint64_t misdirected_ = 0;
};

}  // namespace artillery::replication
