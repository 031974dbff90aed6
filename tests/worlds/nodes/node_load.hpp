#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.hpp"
#include "worlds/nodes/health_checks.hpp"
#include "worlds/nodes/node_checks.hpp"

namespace artillery::sim {

/// Whether no other write of a run has this key. The other keys are written again and again.
[[nodiscard]] inline bool is_written_once(std::string_view key) noexcept {
  return key.starts_with("once/");
}

/// The users of simulated nodes: reads and writes at random nodes, and one watch that moves between them.
class node_load {
public:
  node_load(world& where, std::vector<machine>& machines, node_checks& checks, detail::random random);

  /// Adds enough writes for a busy chain, until this time.
  void keep_busy(time_point until);

  /// When the last write began that this machine's node has acknowledged, and the same for a strong read.
  [[nodiscard]] time_point served_since(std::size_t machine) const;
  [[nodiscard]] time_point read_since(std::size_t machine) const { return read_at_[machine]; }
  [[nodiscard]] std::uint64_t answered() const noexcept { return answered_; }
  [[nodiscard]] std::uint64_t changes_watched() const noexcept { return changes_; }
  [[nodiscard]] std::uint64_t watches_compacted() const noexcept { return compacted_; }

private:
  void tick();
  void write(machine& at, const std::string& key);
  void read(machine& at, const std::string& key);
  void watch(machine& at);
  void record(answered_call call);
  [[nodiscard]] answered_call begin_call(const machine& at, const std::string& key) const;

  world& world_;
  std::vector<machine>& machines_;
  node_checks& checks_;
  outage_checks outages_{checks_};
  detail::random random_;
  std::string tag_;  ///< ends each key, so that it belongs to the chain of the checks
  std::uint64_t writes_ = 0;
  std::vector<time_point> wrote_at_;
  std::vector<time_point> read_at_;
  std::optional<replication::version> position_;  ///< of the watch; none: it has to read first
  std::uint64_t watch_call_ = 0;                  ///< only the answer to the last one counts
  time_point watch_until_{};
  std::uint64_t answered_ = 0;
  std::uint64_t changes_ = 0;
  std::uint64_t compacted_ = 0;
};

}  // namespace artillery::sim
