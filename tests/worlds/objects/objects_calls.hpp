#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.hpp"
#include "replication/model/request.hpp"
#include "worlds/history/objects_history.hpp"
#include "worlds/objects/objects_swarm.hpp"

namespace artillery::sim {

/// All keys of a run: counters, texts, large values, and a text that lies behind the reserved keys.
inline constexpr std::array<std::string_view, 11> simulated_keys{"c0", "c1", "c2", "k0", "k1",          "k1/a",
                                                                 "k2", "k3", "u0", "u1", "\xff\xff\xff"};

/// Returns the commands of the replicas.
[[nodiscard]] replication::command_map simulated_commands();
/// Returns a range with at least one of the keys.
[[nodiscard]] replication::key_range draw_range(detail::random& random);

/// A call, and the plan that its client sends if it is neither a read nor a plain write.
struct drawn_call {
  objects_call call{};
  std::optional<replication::write_plan> plan{};
};

/// Draws the calls of all users. Later calls build on earlier answers: versions, sessions, cursors and uploads.
class call_drawer {
public:
  explicit call_drawer(const objects_mix& mix) : mix_{mix} {}

  /// `number`: unique in the run. It makes the values unique.
  [[nodiscard]] drawn_call draw(std::uint64_t number, detail::random& random);

  /// Takes an answered call. `cursor`: of a page.
  void learn(const objects_call& answered, const bytes& cursor = {});
  /// Takes the outcome of a step of an upload.
  void continue_upload(const replication::write_plan& step, const replication::plan_outcome& outcome);

private:
  struct upload_state {
    replication::session_id id{};
    bytes key;
    std::uint64_t size = 0;
    std::uint64_t piece_size = 0;
    std::uint64_t sent = 0;
  };

  [[nodiscard]] replication::lifetime draw_lifetime(detail::random& random) const;
  [[nodiscard]] replication::session_id draw_session(detail::random& random) const;
  [[nodiscard]] replication::transaction draw_transaction(std::uint64_t number, detail::random& random) const;
  void draw_operations(replication::transaction& into, std::uint64_t mark, detail::random& random) const;
  [[nodiscard]] drawn_call draw_session_call(detail::random& random) const;
  [[nodiscard]] drawn_call draw_upload_step(detail::random& random);
  [[nodiscard]] objects_call draw_scan(detail::random& random);

  objects_mix mix_;
  std::map<std::string, replication::version, std::less<>> versions_;  // the last that a read returned
  std::vector<replication::session_id> sessions_;                      // also those that have ended
  std::optional<objects_call> next_page_;
  std::vector<upload_state> uploads_;  // those that wait for their next step
  std::map<replication::session_id, upload_state> busy_uploads_;
};

}  // namespace artillery::sim
