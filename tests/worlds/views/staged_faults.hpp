#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "artillery/sim.hpp"
#include "replication/core.hpp"
#include "sim/protocols/simulated_authority.hpp"

namespace artillery::sim {

/// Faults that need a certain situation, which a random time would hardly ever hit. Each waits for its situation, for a
/// limited time, and then strikes.
class staged_faults {
public:
  /// How this class observes and changes the run. Replicas have the numbers of their nodes.
  struct means {
    std::size_t nodes = 0;
    std::function<const replication::core*(std::size_t)> core_at;  ///< null: down
    std::function<void(std::size_t at, std::size_t about)> say_failed;
    std::function<void(std::size_t, duration)> isolate;
  };

  staged_faults(world& in, simulated_authority& authority, means with)
      : world_{in}, authority_{authority}, with_{std::move(with)} {}

  /// While a learner is being synchronised, cuts a replica off and notifies the tail that it has failed. So the learner
  /// is promoted before the tail's gate has ended.
  void fail_while_joining(std::uint64_t draw, duration length);
  /// Cuts all replicas off from the authority for a while. When they can reach it again, one of them is cut off from
  /// the others and reported as failed. Before that, the voters have said yes to nobody for some time.
  void silence_authority(std::uint64_t draw, duration length);
  /// A frozen tail does not learn the outcome of its proposal. The new tail is dropped before the old one learns of it.
  void strand_frozen_tail(std::uint64_t draw, duration length);

  /// After this call nothing strikes any more.
  void end() noexcept { is_over_ = true; }

private:
  using condition = std::function<bool()>;

  /// Checks again and again whether the situation has occurred.
  void when(condition ready, std::function<void()> strike, std::uint64_t looks_left);
  [[nodiscard]] std::size_t node_at(std::size_t place) const;
  [[nodiscard]] std::size_t tail() const;
  [[nodiscard]] const replication::core* tail_core() const;
  void drop_new_tail(std::size_t stranded, duration length);

  world& world_;
  simulated_authority& authority_;
  means with_;
  bool is_over_ = false;
};

}  // namespace artillery::sim
