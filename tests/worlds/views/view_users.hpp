#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "worlds/chain/chain_figures.hpp"
#include "worlds/views/view_checks.hpp"
#include "worlds/views/view_swarm.hpp"

namespace artillery::sim {

/// A chain that has come to rest after its faults.
struct healed_chain {
  /// Runs the world with all checks until `done` holds, for at most this time. Returns false if the run must end, since
  /// a check has failed or the chain is lost.
  std::function<bool(duration, const std::function<bool()>& done)> run;
  /// Returns a seed for one more program.
  std::function<std::uint64_t()> next_seed;
};

/// The users of a chain whose view changes, and the checks of what they saw.
class view_users {
public:
  using counters = std::vector<std::pair<std::string, std::uint64_t>>;

  view_users() = default;
  view_users(const view_users&) = delete;
  view_users& operator=(const view_users&) = delete;
  virtual ~view_users() = default;

  // As in `chain_load`.
  virtual void begin(std::vector<host> replicas, std::vector<host> clients) = 0;
  [[nodiscard]] virtual std::unique_ptr<client_program> client(std::size_t index, std::uint64_t seed,
                                                               client_program::ended on_end) = 0;
  [[nodiscard]] virtual replica_callers callers() = 0;
  virtual void client_crashed(std::size_t index) = 0;
  virtual void replica_crashed(std::size_t /*replica*/) {}
  virtual void replica_is_back(std::size_t /*replica*/) {}
  [[nodiscard]] virtual bool ended() const = 0;
  [[nodiscard]] virtual const std::optional<std::string>& fault() const = 0;
  [[nodiscard]] virtual std::uint64_t blocks() const = 0;

  /// Called after each event, for each running replica.
  virtual void observe(const replica_program& /*replica*/) {}
  /// Makes the last calls. Returns the violation if there is one.
  [[nodiscard]] virtual std::optional<std::string> finish(const healed_chain& chain) = 0;
  /// Checks the history against what the replicas have committed.
  [[nodiscard]] virtual std::optional<std::string> check(const view_observer& observer, chain_figures& figures) = 0;
  /// Returns the counters of `figures`, and those of the users.
  [[nodiscard]] virtual counters count(chain_figures& figures) const = 0;
};

/// `first_block`: number of the first block of operations among all choices of the run.
using view_users_maker = std::function<std::unique_ptr<view_users>(world&, const view_swarm&, const run_options&,
                                                                   std::uint64_t first_block, std::uint64_t seed)>;

/// Returns users that read and write single objects: a `chain_load`.
[[nodiscard]] std::unique_ptr<view_users> make_plain_users(world& in, const view_swarm& swarm,
                                                           const run_options& options, std::uint64_t first_block,
                                                           std::uint64_t seed);

}  // namespace artillery::sim
