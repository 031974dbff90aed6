#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Detects that no replica of the chain is left, and reports that as a conflict.
///
/// A chain whose objects are only in memory ends with its last replica. It begins again by itself, empty, once all its
/// nodes have answered that they hold no object of it. A chain on disks never does: its directories are missing or
/// damaged, and an operator may still have them.
class loss_recovery {
public:
  void update(node_step& step, bool has_chain);
  void on_reply(node_reply reply);

  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return loss_.conflict; }
  /// Whether the chain is about to begin again by itself.
  [[nodiscard]] bool is_returning(time_point now) const noexcept { return now < loss_.returns_by; }

private:
  /// State that ends when a replica is there again.
  struct suspected_loss {
    std::optional<time_point> since;
    time_point asks_at{};
    time_point returns_by{};
    std::string copies;  ///< which nodes may still hold objects, as text
    std::optional<chain_conflict> conflict;
    bool counts_copies = false;  ///< until the next round of `survey_` ends
  };
  /// A request whose reply has not been handled yet.
  struct inquiry {
    std::uint64_t epoch = 0;  ///< of the view whose replicas are gone
    std::optional<node_reply> reply{};
    bool asks_voters = false;  ///< whether they report the loss, too
  };

  void ask(const lost_copies& lost, node_step& step);
  void ask_voters(node_step& step);
  void handle_reply(const inquiry& asked, const lost_copies& lost, node_step& step);
  void note_possible_holders(const node_step& step);
  void count_copies(node_step& step);

  suspected_loss loss_;
  std::optional<inquiry> inquiry_;
  survey_rounds survey_{survey_rounds::default_interval, survey_depth::with_copies};
  std::set<node_id> holders_;  ///< the nodes that may hold objects of the view of `holders_epoch_`
  std::uint64_t holders_epoch_ = 0;
  std::uint64_t restarted_from_ = 0;  ///< epoch of the last view from which the chain was to begin again
};

}  // namespace artillery::detail
