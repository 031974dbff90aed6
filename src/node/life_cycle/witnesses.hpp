#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/replication/types.hpp"
#include "node/life_cycle/accusation.hpp"

namespace artillery::detail {

/// The input and the output of one update of `witnesses`.
struct witness_step {
  node_id self;
  time_point now;
  std::vector<const replication::replica_status*> replicas{};  ///< all of this node
  /// The other nodes that could testify, best first. It includes those that seem to have failed just now.
  std::vector<node_id> candidates{};
  /// This node has not reached the placement table for long, and no accuser can be the cause. It then learns no view,
  /// so it serves no chain, whatever its replicas' roles are.
  bool lacks_authority = false;

  /// `witnesses::on_answers` must follow.
  struct query {
    std::uint64_t number = 0;
    std::vector<node_id> to;
    bytes payload;
    duration timeout{};
  };
  std::vector<query> queries{};
  std::vector<std::pair<membership::query, bytes>> answers{};
  /// A hint for this node's replica of a chain.
  struct confirmation {
    std::uint64_t chain = 0;
    node_id accused;
    replication::peer_hint how = replication::peer_hint::confirmed;

    friend bool operator==(const confirmation&, const confirmation&) = default;
  };
  std::vector<confirmation> confirmed{};
  time_point wakes_at = time_point::max();
};

/// Keeps a replica from becoming the only one by its own accusation: a host that loses packets sees its healthy peers
/// fail. The accuser asks other nodes in rounds to probe the accused. `accusation` weighs their answers.
///
/// The rule is suspended if there is no third node, or if only older releases answer.
class witnesses {
public:
  /// Nodes in one question, which must fit into a datagram.
  static constexpr std::size_t probed_max = 8;

  /// Returns a question that asks a witness only to probe these nodes.
  [[nodiscard]] static bytes question_about(std::vector<node_id> nodes, duration probe_time);
  /// Returns the nodes that a witness has reached. No value if the answer is of an older release.
  [[nodiscard]] static std::optional<std::vector<node_id>> reached_in(std::string_view answer);

  [[nodiscard]] static bool is_question(const membership::query& asked) noexcept;
  void on_question(const membership::query& asked);
  void on_answers(std::uint64_t number, std::error_code error,
                  const std::vector<std::pair<node_id, std::string>>& answers);
  /// Whether `update` has nothing to do unless a replica accuses another one.
  [[nodiscard]] bool is_idle() const noexcept {
    return testimonies_.empty() && accusations_.empty() && rounds_.empty();
  }
  void update(witness_step& step);

private:
  using answer_map = std::map<node_id, std::string>;
  /// A question of another node.
  struct testimony {
    membership::query asked;
    std::uint64_t probe = 0;  ///< number of the query to the accused; 0: not sent yet
    std::optional<answer_map> answers{};
  };
  struct open_accusation {
    std::set<std::uint64_t> rounds{};  ///< the open ones that cover it
    accusation evidence{};
  };
  using accusation_map = std::map<std::pair<std::uint64_t, node_id>, open_accusation>;

  /// Returns true once the question is answered.
  [[nodiscard]] bool testify(testimony& one, witness_step& step);
  [[nodiscard]] std::uint64_t probe(const std::vector<node_id>& accused, duration time, witness_step& step);
  void note_accusations(witness_step& step);
  void judge(std::uint64_t round, const answer_map& answers, witness_step& step);
  void ask(witness_step& step);

  std::vector<testimony> testimonies_;
  accusation_map accusations_;  ///< by chain and node
  std::uint64_t last_query_ = 0;
  std::map<std::vector<node_id>, std::uint64_t> probes_;       ///< the open ones, by their receivers
  std::map<std::uint64_t, std::optional<answer_map>> rounds_;  ///< of the accuser; with answers once they have ended
  time_point asks_at_ = time_point::min();
};

}  // namespace artillery::detail
