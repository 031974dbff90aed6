#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "replication/views/view_authority.hpp"

namespace artillery::sim {

/// The authority over a chain's views in a simulated world. It answers the replicas' questions and records which views
/// were chosen. Derived classes implement it with or without voters.
class simulated_authority {
public:
  /// The process that asks. It may have ended when the answer arrives.
  struct asker {
    std::size_t at = 0;  ///< index of its host in the chain
    std::uint64_t process = 0;
    replication::replica_id who;
  };
  using deliver = std::function<void(const asker&, const replication::authority_answer&)>;

  simulated_authority(const simulated_authority&) = delete;
  simulated_authority& operator=(const simulated_authority&) = delete;
  virtual ~simulated_authority() = default;

  /// To be called when all hosts of the chain exist.
  virtual void begin() {}
  virtual void ask(const asker& who, const replication::authority_question& question) = 0;
  /// Cuts the connection between this host of the chain and the authority.
  virtual void cut_off(std::size_t index) = 0;
  virtual void mend() = 0;
  /// Keeps delays short and ends all failures.
  virtual void calm() = 0;
  /// To be called when the process on this host of the chain has ended. Any part of the authority in that process ends,
  /// too.
  virtual void went_down(std::size_t /*index*/) {}
  virtual void is_back(std::size_t /*index*/) {}
  /// Whether the process on this host asks an authority that was replaced, and so gets no answers any more.
  [[nodiscard]] virtual bool asks_lost_voters(std::size_t /*index*/) const { return false; }
  /// Whether views can still change after this host of the chain is lost for good.
  [[nodiscard]] virtual bool can_do_without(std::size_t /*index*/) const { return true; }

  /// Records which views were chosen, and returns the first violation, such as a view that is not one of R1's steps
  /// from the one before. To be called after every event of the world.
  [[nodiscard]] virtual const std::optional<std::string>& fault() { return fault_; }

  /// All chosen views, by epoch.
  [[nodiscard]] const std::map<std::uint64_t, replication::view>& chosen() const noexcept { return chosen_; }
  [[nodiscard]] const replication::view& newest() const noexcept { return chosen_.rbegin()->second; }
  using counters = std::vector<std::pair<std::string, std::uint64_t>>;
  [[nodiscard]] virtual counters figures() const { return {}; }

protected:
  explicit simulated_authority(replication::view genesis);

  void choose(const replication::view& next);
  /// Records the first view of a chain that replaces the current one.
  void begin_again(const replication::view& first);
  void blame(std::string what);

private:
  void check_step(const replication::view& before, const replication::view& after);

  std::map<std::uint64_t, replication::view> chosen_;
  std::optional<std::string> fault_;
};

}  // namespace artillery::sim
