#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// Weighs the answers of the witnesses. An accusation is confirmed if
///
/// - the accused answers that it does not serve the chain, or
/// - some node answers, and nobody has heard the accused since the accusation began, or
/// - the accuser's network is not clearly worse than that of the accused.
///
/// Questions and answers are sent only once. The path to each node earns credit for an answer, and loses much more for
/// a missing one. It also earns credit if that node has missed the accused. So a loss that all hosts share cancels out,
/// and only a loss that the accuser has alone keeps the credit low. A fault of the accuser affects all its paths, so
/// the two best ones decide.
class accusation {
public:
  /// What one answer says about the accused.
  enum class answer : std::uint8_t {
    serves,          ///< the answer of the accused itself
    does_not_serve,  ///< likewise; also if it runs an older release
    reached,         ///< by a witness
    missed,
    unknown,  ///< the witness runs an older release
  };

  /// Rounds overlap, so that a silent node does not slow them down. So a failed probe shows in this many rounds.
  static constexpr int rounds_per_probe_time = 2;

  /// Takes the answers of the next round. Returns a hint for the replica if the accusation is confirmed.
  [[nodiscard]] std::optional<replication::peer_hint> weigh(const std::map<node_id, answer>& answers);

private:
  void book(const std::map<node_id, answer>& answers);
  [[nodiscard]] bool has_enough_credit() const;

  std::map<node_id, int> credits_;  ///< of each node that has ever answered
  bool is_heard_ = false;           ///< the accused, in any round, by the accuser or a witness
  int silent_rounds_ = 0;           ///< in a row, without any answer
};

}  // namespace artillery::detail
