#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "replication/model/query.hpp"
#include "worlds/history/objects_history.hpp"
#include "worlds/objects/objects_swarm.hpp"

namespace artillery::sim {

/// The watches of a run. Each is a loop of queries for changes. It continues at its position in any client, and
/// sometimes begins anew after the position of an earlier answer.
class objects_watchers {
public:
  /// Requests from this number on belong to watches.
  static constexpr replication::request_id first_request = replication::request_id{1} << 32U;

  /// Records the watches in `seen`, and reads the answered calls there.
  objects_watchers(world& in, const objects_mix& mix, objects_history& seen, detail::random random)
      : world_{in}, mix_{mix}, seen_{seen}, random_{random} {}

  void begin(std::vector<host> clients);
  void client_crashed(host client);
  /// `result` counts only without an error.
  void answered(replication::request_id request, std::error_code error, const replication::query_result& result);
  /// From now on, no watch begins anew without a need.
  void calm_down() noexcept { is_calm_ = true; }

  [[nodiscard]] bool have_reached(std::uint64_t seq) const;
  [[nodiscard]] const std::optional<std::string>& fault() const noexcept { return fault_; }
  [[nodiscard]] std::uint64_t compactions() const noexcept { return compactions_; }

private:
  struct running_watch {
    std::size_t record = 0;  // in the history
    replication::version position{};
    host at = 0;
    replication::request_id request = 0;  // 0: it pauses
  };

  void begin_after(running_watch& which, const replication::version& position);
  void poll_soon(std::size_t index);
  void poll(std::size_t index);

  world& world_;
  objects_mix mix_;
  objects_history& seen_;
  detail::random random_;
  std::vector<host> clients_;
  std::vector<running_watch> watches_;
  replication::request_id next_request_ = first_request;
  std::uint64_t compactions_ = 0;
  bool is_calm_ = false;
  std::optional<std::string> fault_;
};

}  // namespace artillery::sim
