#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "replication/core.hpp"
#include "sim/protocols/chain_store.hpp"
#include "worlds/explorer/explore_answers.hpp"
#include "worlds/explorer/explore_choice.hpp"
#include "worlds/explorer/explore_network.hpp"

namespace artillery::sim {

/// Number of faults that are still possible in a small chain whose view changes. Pauses before a retry and leases are
/// not limited: they may end at any moment.
struct views_budget {
  std::uint8_t doubts = 0;    ///< hints to a replica that another one has failed, true or false
  std::uint8_t crashes = 0;   ///< of replicas, which never return
  std::uint8_t resends = 0;   ///< writes that are sent again, to any replica that acts as the head then
  std::uint8_t give_ups = 0;  ///< proposals whose outcome is reported as unknown
  std::uint8_t thaws = 0;     ///< freezes of a tail that last as long as they may
};

/// Size of a small chain whose view changes, and its possible faults.
struct views_scope {
  std::size_t replicas = 2;  ///< of the first view
  std::size_t spares = 0;
  std::uint8_t writes = 1;
  std::uint8_t reads = 1;  ///< strong reads, from the process of any replica
  replication::lease_mode leases = replication::lease_mode::none;
  bool renews = true;           ///< a replica that lost its lease may get another one in the same epoch
  bool fences = true;           ///< a read of the register voids what its asker proposed before
  bool comes_back = true;       ///< a replica that was dropped asks to be synchronised
  std::uint64_t begins_in = 2;  ///< the epoch that was just chosen when the exploration begins; 3: it admits a spare
  views_budget budget = {};
};

/// A chain of real cores whose view changes, for the explorer. The register answers each question in two steps, and
/// anything may happen between them. A lease is a flag that may end at any time, and a node's clock advances only then.
/// A gate ends, or the voters report that they confirmed no old lease, only once the replicas that the gate waits for
/// have no lease and no renewal in transit. In a scope without leases, R12 applies.
///
/// These rules are checked after each step:
/// - Only chosen views are in force (I1).
/// - Logs are in prefix order (I3).
/// - Every replica of the newest chosen view holds everything that was ever committed (I4).
/// - Each answer fits those before it (I5).
/// - Once a later tail has opened, no replica that its view leaves out holds a lease (I6).
/// - A frozen tail commits nothing (I9).
///
/// Simplifications:
/// - The run begins in epoch 2, the first that accepts writes, or in epoch 3 if that admits a learner.
/// - The register is one voter that neither crashes nor forgets. The answer to a proposal may be missing, and the
///   proposal may be chosen later.
/// - Stores are copied at once. Replicas do not send their settings, which are all equal.
/// - Reports of failures, true or not, replace the deadlines that detect them. Requests are not lost.
/// - Writes go to any replica that considers itself the head.
/// - "Once in an epoch" in a scope's description means that a replica which lost its lease gets no other in that epoch.
///
/// The search ends without a bound, and skips no state, because states with the same future have the same hash:
/// - A clock either passes the length of a lease at once, which ends the lease and the node's own gate, or moves by a
///   nanosecond, which ends all its backoffs. Other deadlines are 10,000 hours ahead (`state_hash::coarse`). A backoff
///   that ends later has the same effect as a stream whose hello arrives later.
/// - The hash covers the meaning of request and stream numbers, not their values: which answer the core would accept
///   (`core::hash_of`), and to which link a stream belongs. So retries and expired leases lead back to known states.
/// - A stream is up at both ends at once. Before its hello, only timers that are never reached depend on it. A stream
///   that is closed before it is up counts as one whose hello never arrives.
/// - The history holds only what later answers are compared with (`explore_answers`). A read that is refused at once
///   counts as never sent.
/// - A renewal for an epoch that its sender has left, or from before the end of its lease, is never answered. A
///   confirmation would have no effect, and a refusal the same as the next one.
class views_setup {
public:
  struct actor {
    replication::core core;
    chain_store objects;
    time_point now;
    bool has_client = false;  // the stream of the writing client is open here
    std::uint64_t hash = 0;
  };
  struct question {
    std::uint8_t node = 0;
    replication::authority_question asked;
    std::optional<replication::authority_answer> answer;  // set once the register has decided
    bool is_void = false;                                 // for a proposal: a later read has voided it
    bool is_given_up = false;                             // for a proposal: its answer is not delivered
  };
  struct state {
    std::vector<std::shared_ptr<const actor>> nodes;  // null: crashed
    explore_network network{true};
    std::vector<question> questions;
    std::vector<replication::view> chosen;                      // by epoch, from 1
    std::map<replication::replica_id, replication::log> ended;  // ended replicas of the newest view, with their logs
    std::vector<std::uint64_t> committed;  // by log position, from 1: the epoch of the record; 0: not seen
    explore_answers answers{0, 0};
    std::uint64_t session = 0;
    std::uint8_t writes_asked = 0;
    std::uint8_t reads_left = 0;
    views_budget left;
  };

  explicit views_setup(views_scope scope) : scope_{scope} {}

  [[nodiscard]] state initial() const;
  void choices(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] std::optional<std::string> apply(state& at, const explore_choice& choice) const;
  [[nodiscard]] std::optional<std::string> check_end(const state& at) const;
  [[nodiscard]] std::uint64_t hash(const state& at) const;
  [[nodiscard]] std::string describe(const state& at, const explore_choice& choice) const;

private:
  using kind = explore_choice::kind;
  struct outcome;
  class sink;

  static constexpr std::uint8_t step_decide = 0;
  static constexpr std::uint8_t step_tell = 1;
  static constexpr std::uint8_t expire_retry = 0;
  static constexpr std::uint8_t expire_lease = 1;
  static constexpr std::uint8_t expire_freeze = 2;

  [[nodiscard]] std::size_t nodes() const noexcept { return scope_.replicas + scope_.spares; }

  // how the cores are driven
  [[nodiscard]] std::shared_ptr<actor> make(std::size_t node) const;
  template <class Call>
  void run(state& at, std::size_t node, outcome& came_to, Call call) const;
  void start(state& at, std::size_t node) const;
  void deliver(state& at, std::size_t stream, std::size_t end, outcome& came_to) const;
  void bring_up(state& at, outcome& came_to) const;
  void drop_renewals(state& at, std::size_t node) const;
  void expire(state& at, const explore_choice& choice, outcome& came_to) const;
  void ask_session(state& at) const;
  void write(state& at, std::size_t number, std::size_t node, outcome& came_to) const;
  void read(state& at, std::size_t node, outcome& came_to) const;
  void crash(state& at, std::size_t node) const;
  void make_happen(state& at, const explore_choice& choice, outcome& came_to) const;

  // the authority, and the leases that may remain
  [[nodiscard]] bool may_decide(const state& at, const question& one) const;
  void decide(state& at, std::size_t which) const;
  void tell(state& at, std::size_t which, outcome& came_to) const;
  void give_up(state& at, std::size_t which, outcome& came_to) const;
  [[nodiscard]] static bool holds_lease(const actor& one) noexcept;
  [[nodiscard]] static bool are_without_lease(const state& at, const std::vector<replication::replica_id>& whom,
                                              std::uint64_t before);
  [[nodiscard]] static bool lease_may_fall(const state& at, std::size_t node);
  [[nodiscard]] static bool time_may_pass(const state& at, std::size_t node);

  // invariants, and the hash of the state
  [[nodiscard]] std::optional<std::string> judge(state& at, outcome& came_to) const;
  [[nodiscard]] static std::optional<std::string> note_commits(state& at, const actor& before, const actor& after);
  [[nodiscard]] static std::optional<std::string> check_logs(const state& at);
  [[nodiscard]] static std::optional<std::string> check_leases(const state& at);
  static void hash_view(const replication::view& one, detail::state_hash& into);
  [[nodiscard]] static std::uint64_t hash_of(const state& at, const question& one);

  // explore_views.cpp
  void settle(state& at, std::uint64_t until_epoch) const;
  void add_arrivals(const state& at, std::vector<explore_choice>& out) const;
  void add_requests(const state& at, std::vector<explore_choice>& out) const;
  void add_faults(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] static bool retries(const state& at, std::size_t node);

  views_scope scope_;
};

}  // namespace artillery::sim
