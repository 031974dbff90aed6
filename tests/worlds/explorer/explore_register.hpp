#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/register/acceptor.hpp"
#include "replication/register/proposer.hpp"
#include "worlds/explorer/explore_choice.hpp"
#include "worlds/explorer/explore_network.hpp"

namespace artillery::sim {

/// Size of a small register, and its possible faults.
struct register_scope {
  std::size_t voters = 3;
  /// The questions of each proposer, one after another. True: a compare-and-swap from the epoch that it knows; false: a
  /// read.
  std::vector<std::vector<bool>> swaps{{true}, {true}};
  std::uint8_t hastened = 0;  ///< deadlines of proposers that pass while messages are in transit
  std::uint8_t crashes = 0;   ///< voters that restart with the contents of their disks
  std::uint8_t restarts = 0;  ///< proposers that restart and know nothing of what was in progress
  std::uint8_t losses = 0;    ///< of datagrams
  std::uint8_t rounds = 2;    ///< maximum number of ballots that a proposer begins in one life before its run ends
  std::size_t hasty = 0;      ///< the first so many proposers give a question up instead of repeating it
};

/// Real acceptors with disks, and real proposers, for the explorer. Their register is founded already.
///
/// Every order of deliveries and writes is tried. A proposer's clock advances only to its deadlines. They pass when
/// nothing is in transit, or earlier, as often as the scope allows (`hastened`). The clocks of voters stand still,
/// since no lease is requested.
///
/// An acceptance counts when the disk has it. A write that was in progress at a crash may be found at the next start,
/// and is lost in another crash unless the voter wrote it again. Proposers may restart and abandon requests.
///
/// Each ballot and each epoch must have one view, and epochs must have no gap. Each answer must agree with what was
/// chosen, no refused proposal may be chosen, and every request must be answered.
class register_setup {
public:
  struct vote {
    replication::ballot in;
    std::uint64_t epoch = 0;
    std::uint64_t proposal = 0;  // id of the proposal
    std::uint32_t by = 0;        // one bit for each voter
  };
  using proposed = std::pair<std::uint64_t, std::uint64_t>;  // epoch, and id of the proposal
  struct voter_actor {
    replication::acceptor core;
    replication::voter_state durable;
    std::vector<std::pair<operation, replication::voter_state>> writes;  // in progress, oldest first
  };
  struct proposer_actor {
    replication::proposer core;
    time_point now;
    std::uint64_t life = 1;
    std::size_t asked = 0;
    bool waits = false;
    std::uint64_t known = 1;  // epoch
    std::uint64_t newest_when_asked = 0;
    std::vector<proposed> open{};  // its proposals in this life that may still be chosen
  };
  struct state {
    std::vector<std::shared_ptr<const voter_actor>> voters;
    std::vector<std::shared_ptr<const proposer_actor>> proposers;
    explore_network network;
    std::vector<vote> votes;               // by ballot
    std::vector<proposed> chosen{{1, 0}};  // ascending
    std::vector<proposed> voided;          // must never be chosen any more
    std::string fault;
    std::uint8_t hastened_left = 0;
    std::uint8_t crashes_left = 0;
    std::uint8_t restarts_left = 0;
    std::uint8_t losses_left = 0;
  };

  explicit register_setup(const register_scope& scope) : scope_{scope} {}

  [[nodiscard]] state initial() const;
  void choices(const state& at, std::vector<explore_choice>& out) const;
  [[nodiscard]] std::optional<std::string> apply(state& at, const explore_choice& choice) const;
  [[nodiscard]] std::optional<std::string> check_end(const state& at) const;
  [[nodiscard]] std::uint64_t hash(const state& at) const;
  [[nodiscard]] std::string describe(const state& at, const explore_choice& choice) const;

private:
  class voter_sink;
  class proposer_sink;
  [[nodiscard]] replication::view view_of(std::uint64_t epoch, std::uint64_t proposal) const;
  [[nodiscard]] replication::member voter(std::size_t i) const;
  [[nodiscard]] replication::proposer proposer(std::size_t index, std::uint64_t life) const;
  [[nodiscard]] bool is_over(const proposer_actor& one) const noexcept;
  template <class Call>
  void run_voter(state& at, std::size_t node, Call call) const;
  template <class Call>
  void run_proposer(state& at, std::size_t index, Call call) const;
  void ask(state& at, std::size_t index) const;
  static void accepted(state& at, std::size_t voter, const replication::ballot& in, const replication::view& value);
  static void note_chosen(state& at, const vote& one);
  static void told(state& at, proposer_actor& self, const replication::authority_answer& answer);
  static void void_above(state& at, proposer_actor& self, std::uint64_t epoch);

  register_scope scope_;
};

}  // namespace artillery::sim
