#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <system_error>

#include "artillery/sim.hpp"
#include "replication/core.hpp"
#include "sim/protocols/simulated_authority.hpp"
#include "worlds/authority/voted_authority.hpp"

namespace artillery::sim {

/// How a new chain is forced to replace one whose voters are lost.
struct forcing_manners {
  bool is_mistaken = false;  ///< the voters still exist
  bool is_left_out = false;  ///< the replica that continues was dropped, and does not know it
  duration alone{};          ///< how long it was cut off for that
  duration aftermath{};      ///< how long the nodes of the lost chain continue afterwards
  std::uint64_t draw = 0;
};

/// An operator who assumes that the majority of the voters is lost for good, and forces a new chain at one replica.
class view_forcing {
public:
  /// How this class observes and changes the run. Replicas have the numbers of their nodes.
  struct means {
    std::size_t nodes = 0;
    std::function<const replication::core*(std::size_t)> core_at;  ///< null: down
    std::function<time_point(std::size_t)> local_time;
    std::function<void(std::size_t, duration)> isolate;
    std::function<void(std::size_t at, std::size_t about)> say_failed;
  };

  view_forcing(world& in, voted_authority& authority, means with)
      : world_{in}, authority_{authority}, with_{std::move(with)} {}

  void begin(const forcing_manners& how);
  /// Ends the attempt, whatever its state.
  void end();
  /// Whether the attempt has ended: it was refused, or the new chain is in force.
  [[nodiscard]] bool is_over() const noexcept { return is_over_; }

  [[nodiscard]] bool has_forced() const noexcept { return figures_.forced > 0; }
  struct figures {
    std::uint64_t tried = 0;
    std::uint64_t refused_by_majority = 0;
    std::uint64_t refused_as_stale = 0;
    std::uint64_t forced = 0;
  };
  [[nodiscard]] const figures& counted() const noexcept { return figures_; }

private:
  using step = void (view_forcing::*)();

  /// Returns the core of the replica that is to continue, while it lives.
  [[nodiscard]] const replication::core* survivor() const;
  [[nodiscard]] std::optional<std::size_t> choose(std::uint64_t draw) const;
  void after(duration pause, step next);
  void leave_out();
  void lose_voters();
  void wait_for_lease();
  void ask();
  void decide(std::error_code read);
  void wait_for_adoption();
  void give_up();

  world& world_;
  voted_authority& authority_;
  means with_;
  forcing_manners how_;
  std::size_t at_ = 0;
  replication::replica_id who_;
  time_point begun_;  // on the survivor's clock
  std::uint64_t forced_epoch_ = 0;
  bool is_over_ = true;
  figures figures_;
};

}  // namespace artillery::sim
