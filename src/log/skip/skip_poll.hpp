#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "log/log_effects.hpp"
#include "log/peers/peer_message.hpp"
#include "replication/interface/known_node.hpp"

namespace artillery::replication::machines {

/// Why an entry cannot be skipped.
struct skip_obstacle {
  std::error_code error;  ///< `errc::timed_out`: it may pass, so the call waits
  std::string problem;
};

/// L14: asks each node that may have applied an entry, and judges the answers.
///
/// These are the nodes of the view, the members that can host a replica or may be down, and each node that reports
/// meanwhile. A node that an operator has removed counts only if it answers.
class skip_poll {
public:
  skip_poll(std::uint64_t index, const std::vector<known_node>& members);

  /// Sends the questions that are due.
  void flush(const machine_report& own, const log_step& step);
  /// Takes the report in any message.
  void note(const machine_report& from);
  void call_ended(ticket which, std::error_code error, const bytes& answer);

  /// `hold`: the version of the skips that each node must have confirmed. Nothing before the entry is held.
  [[nodiscard]] std::optional<skip_obstacle> obstacle(std::optional<std::uint64_t> hold,
                                                      const chain_facts& chain) const;

private:
  enum class standing : std::uint8_t { silent, older_release, never_ran_log, log_has_ended, reports };
  struct voter {
    std::string name{};
    std::optional<endpoint> at{};
    bool must_answer = false;  // see `known_node`
    standing is = standing::silent;
    skip_report report{};
    ticket call = 0;
    time_point asks_at = time_point::min();
  };

  [[nodiscard]] voter& find(const node_id& node);
  [[nodiscard]] static bool counts(const node_id& node, const voter& who, const chain_facts& chain);
  [[nodiscard]] std::optional<skip_obstacle> objection(const node_id& node, const voter& who,
                                                       std::optional<std::uint64_t> hold,
                                                       const chain_facts& chain) const;
  [[nodiscard]] std::string advice_after_apply(const node_id& node, const chain_facts& chain) const;
  [[nodiscard]] std::string other_silent_nodes(const node_id& named, const chain_facts& chain) const;
  [[nodiscard]] skip_obstacle nobody_has_stopped() const;

  std::uint64_t index_;
  std::map<node_id, voter> voters_;
  bool has_stopped_node_ = false;  // some node has reported that it has stopped at the entry
};

}  // namespace artillery::replication::machines
