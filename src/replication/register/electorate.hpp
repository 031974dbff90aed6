#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/effects.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/register/register_message.hpp"
#include "replication/register/voter_paths.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::replication {

/// Records which voters gave an answer. Each voter counts once, however often it answers.
class tally {
public:
  void add(std::size_t voter) noexcept { voters_ |= std::uint32_t{1} << voter; }
  void remove(std::size_t voter) noexcept { voters_ &= ~(std::uint32_t{1} << voter); }
  [[nodiscard]] bool has(std::size_t voter) const noexcept { return (voters_ >> voter & 1U) != 0; }
  [[nodiscard]] std::size_t count() const noexcept { return static_cast<std::size_t>(std::popcount(voters_)); }
  [[nodiscard]] friend tally operator|(tally one, tally other) noexcept {
    one.voters_ |= other.voters_;
    return one;
  }
  void clear() noexcept { voters_ = 0; }
  [[nodiscard]] std::uint32_t bits() const noexcept { return voters_; }

private:
  std::uint32_t voters_ = 0;
};
static_assert(view_replicas_max <= 32, "a tally has a bit for each voter");

/// The voters of one term as a proposer knows them, and the means to send them questions. In the chain's first term,
/// the configuration says which nodes they are. Their genesis and the incarnations of their directories may have to be
/// asked for first. In a later term, the term's first view lists them.
class electorate {
public:
  /// Number of questions in a row that a voter may leave unanswered before they also take the fallback path. Over a
  /// slow link, an answer may arrive only after several repetitions.
  static constexpr std::uint8_t unanswered_max = 5;

  /// `voters`: an incarnation of 0 is not known yet. `paths`: how questions reach them.
  electorate(std::uint32_t cluster, std::uint64_t chain, std::vector<member> voters, const voter_paths& paths);

  /// Returns the voters of the term that begins with `first`, a chosen view. The genesis stays the same.
  [[nodiscard]] electorate next(const view& first) const;

  /// Returns other nodes, as if they were the voters of a chain that is not known yet.
  [[nodiscard]] electorate others(std::vector<member> nodes) const;

  /// Sets the genesis, and the incarnations of the voters that it names.
  void learn(std::uint64_t genesis, const std::vector<member>& voters);
  /// Sets the incarnation that a voter reported, while the genesis is not known.
  void meet(std::size_t voter, std::uint64_t incarnation) noexcept { voters_[voter].id.incarnation = incarnation; }
  /// Sets where these nodes listen now. Nodes that are no voters are ignored. `voters` does not change: all founders
  /// must propose the same first view, with the same addresses.
  void locate(std::vector<member> places) noexcept;
  [[nodiscard]] bool is_known() const noexcept { return genesis_ != 0; }
  [[nodiscard]] std::uint64_t genesis() const noexcept { return genesis_; }
  /// Epoch of the term's first view; 0: the chain's first term.
  [[nodiscard]] std::uint64_t term() const noexcept { return first_.epoch; }
  /// First view of the term; in the chain's first term, a view with epoch 0.
  [[nodiscard]] const view& first() const noexcept { return first_; }
  /// Whether this view lists other voters, and so ends the term.
  [[nodiscard]] bool is_hand_over(const view& chosen) const noexcept {
    return !are_same_voters(chosen.voters, voters_);
  }
  [[nodiscard]] const std::vector<member>& voters() const noexcept { return voters_; }
  [[nodiscard]] std::size_t size() const noexcept { return voters_.size(); }
  [[nodiscard]] std::size_t majority() const noexcept { return voters_.size() / 2 + 1; }
  /// Whether so many voters have said no that the others are no majority.
  [[nodiscard]] bool is_lost(const tally& noes) const noexcept { return size() - noes.count() < majority(); }

  [[nodiscard]] std::optional<std::size_t> find(const node_id& voter) const noexcept;
  /// Returns the voter that listens at this address.
  [[nodiscard]] std::optional<std::size_t> find_at(const endpoint& place) const noexcept;
  /// Whether these are the configured nodes, in any order and with any incarnations.
  [[nodiscard]] bool are_those(const std::vector<member>& voters) const noexcept;

  /// A voter has answered on this connection.
  void heard(std::size_t voter, const connection& from) noexcept {
    if (from.number == paths_.port) unanswered_[voter] = 0;
  }

  /// Sends a question to voter `to`. Sets its chain, genesis, term and voter's incarnation.
  void ask(std::size_t to, register_request question, network_effects& out, bool may_fall_back = true);
  /// Sends a question to all voters that are not in `except`.
  void ask_all(const register_request& question, const tally& except, network_effects& out);
  /// Decodes a voter's answer. Returns nothing if it is malformed or concerns another chain.
  [[nodiscard]] std::optional<register_reply> take(bytes_view datagram) const;

  void hash(detail::state_hash& into) const;

private:
  std::uint32_t cluster_;
  std::uint64_t chain_;
  std::uint64_t genesis_ = 0;
  view first_;
  std::vector<member> voters_;
  std::vector<member> located_;           // where nodes listen now, voters or not
  std::vector<endpoint> places_;          // where each voter listens now
  std::vector<std::uint8_t> unanswered_;  // questions to each voter since its last answer over UDP
  voter_paths paths_;
  std::vector<std::byte> scratch_;  // not part of the state: buffer for outgoing datagrams
};

}  // namespace artillery::replication
