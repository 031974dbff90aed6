// A model of `succession` around the real `find_successor` and `must_stop`. Three nodes vote on the first chain. Two
// recoveries may happen at any time, with clocks in any order. One node may restart at any step, or be lost for good.
// The last node keeps its objects in memory.
#include <algorithm>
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

namespace artillery::sim::explore_recoveries {
namespace {

using detail::lineage;
using detail::node_mutation;

/// A chain's genesis is also its epoch. The first chain has 1, and the forced ones 2 and 3.
struct recoveries {
  static constexpr std::size_t in_memory = 2;

  struct node {
    lineage known = lineage::of_first(1);
    lineage stored = known;
    std::uint64_t chain = 1;  ///< that it serves; 0: none
    bool votes = true;
    bool is_lost = false;
    std::uint64_t next = 0;
    unsigned writes = 0;  ///< a bit for each
    unsigned saved = 0;
    std::uint64_t last_epoch = 0;
    friend bool operator==(const node&, const node&) = default;

    [[nodiscard]] replication::version last() const {
      return {last_epoch, static_cast<std::uint64_t>(std::popcount(writes))};
    }
  };

  std::array<node, 3> nodes{};
  std::array<unsigned, 4> committed{};  ///< by chain
  unsigned forced = 0;                  ///< a bit for each chain
  unsigned written = 0;
  bool may_fail = true;

  friend bool operator==(const recoveries&, const recoveries&) = default;

  static constexpr auto steps() {
    return std::to_array<model_step<recoveries>>({{"stores its lineage", &recoveries::store},
                                                  {"asks (3: all)", &recoveries::ask, 4},
                                                  {"joins", &recoveries::join},
                                                  {"writes with", &recoveries::write, 3},
                                                  {"forces chain 2 +", &recoveries::force, 2},
                                                  {"fails (1: for good)", &recoveries::fail, 2}});
  }

  [[nodiscard]] bool has_majority(std::uint64_t chain) const {
    const auto votes = [chain](const node& each) { return each.chain == chain && each.votes; };
    return chain != 0 && std::ranges::count_if(nodes, votes) >= (chain == 1 ? 2 : 1);
  }
  [[nodiscard]] detail::peer_report report_of(std::size_t at) const {
    const node& own = nodes[at];
    const std::size_t voters = own.chain == 1 ? 3 : 1;
    return {.lineage = own.known,
            .voters = own.votes ? voters : 0,
            .is_durable = at != in_memory,
            .epoch = own.chain,
            .last = own.last(),
            .commit = own.last().seq};
  }
  static void follow_force(node& own) {
    if (!own.known.next_fork || own.chain == 0 || own.chain == own.known.genesis) return own.known.next_fork.reset();
    own.known = {own.chain, 1, own.known.genesis, own.chain, *own.known.next_fork};
  }

  void store(std::size_t at, std::size_t /*other*/) { nodes[at].stored = nodes[at].known; }
  void ask(std::size_t at, std::size_t other) {
    node& own = nodes[at];
    if (own.is_lost || own.next != 0) return;
    detail::peer_reports reports;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (i != at && !nodes[i].is_lost && (other == nodes.size() || other == i)) reports[{1, i}] = report_of(i);
    }
    const auto successor = detail::find_successor(own.known, reports);
    if (!successor) return;
    const bool stops = detail::must_stop(report_of(at), reports, successor->known, has_majority(own.chain));
    own.known.is_stopped = own.known.is_stopped || stops;
    own.next = stops ? 0 : successor->known.genesis;
    own.chain = 0;
    own.votes = false;
  }
  void join(std::size_t at, std::size_t /*other*/) {
    node& own = nodes[at];
    const auto donor = std::ranges::find_if(nodes, [&](const node& one) { return one.chain == own.next && one.votes; });
    if (own.next == 0) return;
    if (donor == nodes.end()) {  // the successor has been superseded, too
      own.next = 0;
      return;
    }
    const unsigned saved = own.saved | (at == in_memory ? 0 : own.writes & ~donor->writes);
    own = *donor;
    own.stored = own.known;
    own.votes = false;
    own.saved = saved;
  }
  /// A replica that misses a write has been dropped.
  void write(std::size_t at, std::size_t other) {
    const std::uint64_t chain = nodes[at].chain;
    const auto is_current = [&](std::size_t i) {
      return nodes[i].chain == chain && nodes[i].writes == committed[chain];
    };
    if (written == 3 || at > other || !has_majority(chain) || !is_current(at) || !is_current(other)) return;
    committed[chain] |= written + 1;
    written |= written + 1;
    for (node* each : {&nodes[at], &nodes[other]}) {
      each->writes = committed[chain];
      each->last_epoch = chain;
    }
  }
  void force(std::size_t at, std::size_t other) {
    node& own = nodes[at];
    const std::uint64_t chain = 2 + other;
    if (own.is_lost || own.next != 0 || (forced >> chain & 1U) != 0 || chain <= own.known.generation) return;
    own.known.next_fork = own.last();
    if (!detail::mutant(node_mutation::forces_before_lineage)) own.stored = own.known;
    forced |= 1U << chain;
    committed[chain] = own.writes;
    own.chain = chain;
    own.votes = true;
    follow_force(own);
  }
  void fail(std::size_t at, std::size_t for_good) {
    node& own = nodes[at];
    if ((at == in_memory && for_good == 0) || !std::exchange(may_fail, false)) return;
    own.known = own.stored;
    follow_force(own);
    if (own.chain != 0 && own.chain != own.known.genesis) own.known = lineage::of_first(own.chain);
    if (for_good != 0) own = {.chain = 0, .votes = false, .is_lost = true, .saved = own.saved | own.writes};
  }

  [[nodiscard]] std::optional<std::string> fault() const {
    unsigned kept = 0;
    for (const node& each : nodes) kept |= each.writes | each.saved;
    if (kept != written) return "a write is erased";
    // The operator may always force or fail again, so a state at rest need not be the last one.
    return fault_at_end();
  }
  [[nodiscard]] bool is_at_rest() const {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      recoveries next = *this;
      next.ask(i, nodes.size());
      if (next.nodes[i].chain != nodes[i].chain) return false;
    }
    return true;
  }
  [[nodiscard]] std::optional<std::string> fault_at_end() const {
    const auto serving = std::ranges::count_if(std::array{1U, 2U, 3U}, [&](auto each) { return has_majority(each); });
    if (serving > 1 && is_at_rest()) return "two chains serve";
    return std::nullopt;
  }
  [[nodiscard]] std::uint64_t hash() const {
    detail::state_hash all;
    all.add(committed[1]).add(committed[2]).add(committed[3]).add(forced).add(written).add(may_fail);
    for (const node& each : nodes) {
      for (const lineage* of : {&each.known, &each.stored}) {
        const replication::version next = of->next_fork.value_or(replication::version{9, 9});
        all.add(of->genesis).add(of->origin).add(of->parent).add(of->is_stopped);
        all.add(of->fork.epoch).add(of->fork.seq).add(next.epoch).add(next.seq);
      }
      all.add(each.chain).add(each.votes).add(each.is_lost).add(each.next);
      all.add(each.writes).add(each.saved).add(each.last_epoch);
    }
    return all.value();
  }
};

TEST_CASE("concurrent recoveries end with one chain, and erase no unsaved write", "[life][explore]") {
  CHECK(fault_of_model(recoveries{}) == "");
}

TEST_CASE("the model of recoveries finds a mistake in either rule", "[life][explore]") {
  {
    const planting mistake{node_mutation::joins_with_unsaved_writes};
    CHECK_THAT(fault_of_model(recoveries{}), Catch::StartsWith("a write is erased"));
  }
  const planting mistake{node_mutation::forces_before_lineage};
  CHECK_THAT(fault_of_model(recoveries{}), Catch::StartsWith("two chains serve"));
}

}  // namespace
}  // namespace artillery::sim::explore_recoveries
