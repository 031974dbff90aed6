#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "artillery/sim.hpp"
#include "replication/register/quorum_core.hpp"
#include "worlds/nodes/machine.hpp"

namespace artillery::sim {

/// The `quorum_authority` of a simulated node. Its vote is in the node's directory.
class quorum_program final : public program {
public:
  using input = std::function<void(replication::quorum_core&, time_point, replication::quorum_core::sink&)>;
  /// Must not call the program.
  using event_handler = std::function<void(replication::quorum_core_event)>;

  quorum_program(const replication::proposer_config& config, const endpoint& at, machine& on, detail::random random,
                 event_handler on_event);

  /// Call this before the start. The vote is only in memory until `share`.
  void keep_private() noexcept { is_private_ = true; }
  void share();
  void run(const input& what, time_point now, network_effects& out);
  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override;
  [[nodiscard]] const replication::quorum_core& core() const noexcept { return core_; }

private:
  class sink;

  replication::quorum_core core_;
  replication::voter_state unused_;  ///< for an empty directory
  endpoint at_;
  machine& machine_;
  detail::random random_;
  event_handler on_event_;
  struct write {
    std::optional<operation> op;  ///< none: the exchange of the vote in a force
    replication::voter_state vote;
    time_point begins;
    time_point ends;
  };
  std::deque<write> writes_;
  bool is_private_ = false;
};

}  // namespace artillery::sim
