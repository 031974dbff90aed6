#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "artillery/membership/types.hpp"
#include "node/procedures/chain_bootstrap.hpp"

namespace tests {

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;
using membership::member_state;

constexpr duration settle = 400ms;

/// Runs of nodes, and a register. A node sees the tags of another one only when the test says so. The register accepts
/// each chain that all of its voters would accept. Each voter votes once.
class bootstrapping_nodes {
public:
  explicit bootstrapping_nodes(std::size_t expect) : expect_{expect} {}

  time_point now{1h};
  bool replicas_answer = true;

  /// Starts a new run of the node with this id. Returns the index of the run.
  std::size_t start(std::uint64_t id) { return start(id, expect_); }
  /// Likewise, with the data of a backup.
  std::size_t start_restored(std::uint64_t id, std::uint32_t mark) { return start(id, expect_, mark); }
  /// Likewise. Its voter has taken part in a chain, whose voters are missing now.
  std::size_t start_with_vote(std::uint64_t id) { return start(id, expect_, 0, artillery::detail::earlier_chain{}); }
  std::size_t start(std::uint64_t id, std::size_t expect, std::uint32_t restored = 0,
                    std::optional<artillery::detail::earlier_chain> earlier = {}) {
    const std::uint64_t incarnation = 1000 + lives_.size();
    const auto port = static_cast<std::uint16_t>(7000 + lives_.size());
    lives_.push_back({node_id{0, id},
                      chain_bootstrap{{{{node_id{0, id}, incarnation}, endpoint::v4(127, 0, 0, 1, port)},
                                       static_cast<std::uint16_t>(expect == 1 ? 0 : port + 1000),
                                       expect,
                                       settle,
                                       true,
                                       {},
                                       restored,
                                       earlier}},
                      {},
                      incarnation});
    return lives_.size() - 1;
  }
  [[nodiscard]] std::size_t size() const { return lives_.size(); }
  [[nodiscard]] chain_bootstrap& operator[](std::size_t which) { return lives_[which].bootstrap; }
  [[nodiscard]] node_id id(std::size_t which) const { return lives_[which].id; }

  /// `observer` learns the newest tags of `subject`.
  void show(std::size_t observer, std::size_t subject, member_state state = member_state::alive) {
    look(observer, subject, state);
    update(observer);
  }
  void mark(std::size_t observer, std::size_t subject, member_state state) {
    lives_[observer].sees[lives_[subject].id].state = state;
    update(observer);
  }
  void show_tags(std::size_t observer, std::uint64_t id, membership::tag_map tags) {
    membership::member& seen = lives_[observer].sees[node_id{0, id}];
    seen.id = node_id{0, id};
    seen.tags = std::move(tags);
    update(observer);
  }

  /// Lets all these nodes see each other repeatedly until nothing changes any more. Advances the time.
  void meet(const std::vector<std::size_t>& who) {
    for (int round = 0; round < 6; ++round) {
      for (const std::size_t observer : who) {
        for (const std::size_t subject : who) {
          if (observer != subject) look(observer, subject, member_state::alive);
        }
        update(observer);
      }
      pass(settle);
    }
  }
  void pass(duration time) {
    now += time;
    for (auto& one : lives_) {
      const auto due = one.bootstrap.next_deadline();
      if (due && now >= *due) one.bootstrap.observe(members_of(one), now);
    }
  }
  /// Whether a voter voted for two chains, or a chain was founded twice with different nodes.
  [[nodiscard]] bool voted_twice() const { return voted_twice_; }
  /// Ids of the nodes in the chain that this run uses; empty if it uses none.
  [[nodiscard]] std::vector<node_id> chain_of(std::size_t which) const {
    const auto genesis = lives_[which].bootstrap.chain();
    return genesis ? founded_with_.at(*genesis) : std::vector<node_id>{};
  }

private:
  struct life {
    node_id id;
    chain_bootstrap bootstrap;
    std::map<node_id, membership::member> sees;
    std::uint64_t incarnation = 0;
  };

  static std::vector<membership::member> members_of(const life& observer) {
    std::vector<membership::member> members;
    for (const auto& [id, member] : observer.sees) members.push_back(member);
    return members;
  }
  void look(std::size_t observer, std::size_t subject, member_state state) {
    membership::member& seen = lives_[observer].sees[lives_[subject].id];
    seen.id = lives_[subject].id;
    seen.state = state;
    seen.tags = lives_[subject].bootstrap.tags();
  }
  void update(std::size_t observer) {
    chain_bootstrap& bootstrap = lives_[observer].bootstrap;
    bootstrap.observe(members_of(lives_[observer]), now);
    found(bootstrap.founders());
    // A voter knows what it voted for.
    if (const auto voted = voted_.find(lives_[observer].incarnation); voted != voted_.end())
      bootstrap.belong(voted->second, now);
    // Replicas that seem reachable answer, unless the test says otherwise.
    if (replicas_answer && !bootstrap.reachable().empty()) bootstrap.reached(now);
  }
  void found(const std::vector<founder>& with) {
    if (with.empty()) return;
    const std::uint64_t genesis = with.front().replica.id.incarnation;
    std::vector<node_id> nodes;
    for (const founder& each : with) {
      nodes.push_back(each.replica.id.node);
      if (voted_.emplace(each.replica.id.incarnation, genesis).first->second != genesis) voted_twice_ = true;
    }
    if (founded_with_.emplace(genesis, nodes).first->second != nodes) voted_twice_ = true;
  }

  std::size_t expect_;
  std::vector<life> lives_;
  std::map<std::uint64_t, std::uint64_t> voted_;  // genesis of the chain, by incarnation of the voter
  std::map<std::uint64_t, std::vector<node_id>> founded_with_;
  bool voted_twice_ = false;
};

inline std::vector<node_id> ids(std::initializer_list<std::uint64_t> low) {
  std::vector<node_id> made;
  for (const std::uint64_t each : low) made.push_back({0, each});
  return made;
}

}  // namespace tests
