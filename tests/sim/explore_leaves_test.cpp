// A model of `leave_procedure` around the real `may_release`. Nodes 0 to 2 are replicas and voters, and 3 is a spare.
// Nodes 0 and 1 leave, with reports and views of any age, and their disks are destroyed. Any node may crash, and one
// replica may be dropped by mistake.
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/state_hash.hpp"
#include "catch.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"
#include "sim/planting.hpp"
#include "worlds/explorer/explore_model.hpp"

namespace artillery::sim::explore_leaves {
namespace {

using node_set = unsigned;

constexpr node_set only(std::size_t node) {
  return 1U << node;
}

constexpr bool has(node_set some, std::size_t node) {
  return (some & only(node)) != 0;
}

struct leaves {
  enum class stage : std::uint8_t { stays, waits, withdrawn, going, gone, crashed };
  struct survey {
    node_set answered = 0;
    node_set leaving = 0;
    bool is_fresh = false;  ///< it was taken after the withdrawal
    friend bool operator==(const survey&, const survey&) = default;
  };
  struct node {
    stage now = stage::stays;
    node_set known = 0;  ///< the replicas, for a node that leaves; the others know the newest view
    survey asked{};
    friend bool operator==(const node&, const node&) = default;
  };

  bool asks_after_withdrawal = true;
  bool drops_when_retired = false;
  std::array<node, 4> nodes{};
  node_set replicas = 7;
  node_set voters = 7;
  node_set written = 7;  ///< the nodes with the newest write
  bool may_crash = true;
  bool may_suspect = true;

  friend bool operator==(const leaves&, const leaves&) = default;

  static constexpr auto steps() {
    return std::to_array<model_step<leaves>>({{"begins to leave, or exits", &leaves::proceed},
                                              {"asks the others", &leaves::ask},
                                              {"learns the view", &leaves::learn},
                                              {"decides", &leaves::decide},
                                              {"drops", &leaves::drop, 4},
                                              {"is admitted", &leaves::admit},
                                              {"takes the vote of", &leaves::swap, 4},
                                              {"acknowledges a write", &leaves::write},
                                              {"crashes", &leaves::crash}});
  }

  [[nodiscard]] node_set in(stage first, stage last) const {
    node_set some = 0;
    for (std::size_t i = 0; i < nodes.size(); ++i) some |= nodes[i].now >= first && nodes[i].now <= last ? only(i) : 0;
    return some;
  }
  [[nodiscard]] node_set running() const { return in(stage::stays, stage::going); }
  [[nodiscard]] bool decides(std::size_t at) const { return has(in(stage::waits, stage::withdrawn), at); }
  [[nodiscard]] bool can_change() const {
    return std::popcount(voters & running()) >= 2 && (replicas & running()) != 0;
  }

  void proceed(std::size_t at, std::size_t /*other*/) {
    if (nodes[at].now == stage::going) nodes[at] = {stage::gone};
    if (nodes[at].now == stage::stays && at < 2) nodes[at] = {stage::waits, replicas};
  }
  void ask(std::size_t at, std::size_t /*other*/) {
    if (decides(at)) nodes[at].asked = {running(), in(stage::waits, stage::going), nodes[at].now != stage::waits};
  }
  void learn(std::size_t at, std::size_t /*other*/) {
    if (decides(at)) nodes[at].known = replicas;
  }
  /// Each node may believe that it is still a replica.
  [[nodiscard]] detail::release_verdict judge(std::size_t at) const {
    const node& own = nodes[at];
    detail::release_request request{{1, at}};
    replication::view chain;
    detail::peer_reports reports;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      const node_id id{1, i};
      if (has(own.known, i)) chain.replicas.push_back({{id, 1}, {}});
      if (has(voters, i)) chain.voters.push_back({{id, 1}, {}});
      if (has(voters, i)) request.voters.push_back(id);
      const bool is_leaving = has(own.asked.leaving, i);
      if (has(own.asked.answered, i))
        reports[id] = {.can_host = !is_leaving, .is_leaving = is_leaving, .is_sound = true, .epoch = 1};
    }
    return detail::may_release(request, chain, {reports});
  }
  void decide(std::size_t at, std::size_t /*other*/) {
    node& own = nodes[at];
    if (!decides(at) || own.asked.answered == 0) return;
    const detail::release_verdict verdict = judge(at);
    const bool is_replica = has(own.known, at);
    const bool has_surplus = std::popcount(own.known) > 3 && !verdict.holders.empty();
    const bool needs_drop = is_replica && !verdict.holders.empty();
    if (verdict.is_worth_waiting()) {
      const bool frees_vote = verdict.lacks == detail::shortfall::vote && (!is_replica || has_surplus);
      own.now = frees_vote ? stage::withdrawn : stage::waits;
      own.asked.is_fresh = own.asked.is_fresh && frees_vote;
    } else if (!needs_drop || (own.now == stage::withdrawn && (own.asked.is_fresh || !asks_after_withdrawal))) {
      own = {stage::going};
    } else {
      own.now = stage::withdrawn;
    }
  }
  void drop(std::size_t at, std::size_t other) {
    const bool are_replicas = at != other && has(replicas & running(), at) && has(replicas, other);
    if (!can_change() || !are_replicas || (decides(at) && nodes[at].known != replicas)) return;
    if (nodes[at].now >= stage::withdrawn && !drops_when_retired) return;
    if (nodes[other].now < stage::withdrawn && !std::exchange(may_suspect, false)) return;
    replicas &= ~only(other);
    learn(at, other);
  }
  /// The tail takes part, and so knows the view.
  void admit(std::size_t at, std::size_t /*other*/) {
    if (!can_change() || nodes[at].now != stage::stays || has(replicas, at) || !is_known_to_replicas()) return;
    replicas |= only(at);
    written |= only(at);
  }
  void swap(std::size_t at, std::size_t other) {
    const bool lacks_vote = nodes[at].now == stage::stays && has(replicas & ~voters, at);
    if (can_change() && lacks_vote && has(voters & ~replicas, other)) voters ^= only(at) | only(other);
  }
  [[nodiscard]] bool is_known_to_replicas() const {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (has(replicas, i) && (!has(running(), i) || (decides(i) && nodes[i].known != replicas))) return false;
    }
    return true;
  }
  /// A head that has withdrawn holds new writes.
  void write(std::size_t at, std::size_t /*other*/) {
    if (has(replicas & in(stage::stays, stage::waits), at) && is_known_to_replicas()) written = replicas;
  }
  void crash(std::size_t at, std::size_t /*other*/) {
    if (has(running(), at) && std::exchange(may_crash, false)) nodes[at] = {stage::crashed};
  }

  [[nodiscard]] std::optional<std::string> fault() const {
    const node_set kept = ~in(stage::gone, stage::gone);
    if ((written & kept) == 0) return "the last copy of a write is gone";
    if ((replicas & kept) == 0) return "the last copy that the view lists is gone";
    return std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> fault_at_end() const {
    if (can_change() && in(stage::waits, stage::going) != 0) return "a node waits in vain";
    return std::nullopt;
  }
  [[nodiscard]] std::uint64_t hash() const {
    detail::state_hash all;
    all.add(replicas).add(voters).add(written).add(may_crash).add(may_suspect);
    for (const node& each : nodes) {
      all.add(each.now).add(each.known);
      all.add(each.asked.answered).add(each.asked.leaving).add(each.asked.is_fresh);
    }
    return all.value();
  }
};

TEST_CASE("two leaves, a swap and a crash never release the last copy, and no leave waits for the other",
          "[life][explore]") {
  CHECK(fault_of_model(leaves{}) == "");
}

TEST_CASE("the model of leaves loses the last copy without any one of its rules", "[life][explore]") {
  const auto loses_copy = Catch::StartsWith("the last copy");
  CHECK_THAT(fault_of_model(leaves{.asks_after_withdrawal = false}), loses_copy);
  CHECK_THAT(fault_of_model(leaves{.drops_when_retired = true}), loses_copy);
  const planting mistake{detail::node_mutation::relies_on_leaving_node};
  CHECK_THAT(fault_of_model(leaves{}), loses_copy);
}

}  // namespace
}  // namespace artillery::sim::explore_leaves
