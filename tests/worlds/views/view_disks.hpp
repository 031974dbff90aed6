#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "sim/protocols/replica_disk.hpp"

namespace artillery::sim {

/// The disks of a run's replicas, if they have any, by host.
class view_disks {
public:
  /// `sync_takes_max`: if it is empty, the replicas have no disks.
  view_disks(std::optional<duration> sync_takes_max, std::uint64_t seed)
      : sync_takes_max_{sync_takes_max}, seeds_{seed} {}

  void resize(std::size_t hosts) { disks_.resize(hosts); }
  [[nodiscard]] bool there_are() const noexcept { return sync_takes_max_.has_value(); }
  [[nodiscard]] const std::shared_ptr<replica_disk>& at(std::size_t index) const { return disks_.at(index); }

  /// Returns the incarnation of the replica on the host's disk, which restarts there. Returns nothing if a new replica
  /// starts instead, with an incarnation of its own.
  [[nodiscard]] std::optional<std::uint64_t> restarts_as(std::size_t index);
  /// To be called when a new replica starts on this host.
  void begin_anew(std::size_t index, std::uint64_t incarnation);
  /// To be called when the host's process has ended. `is_lost`: its disk is lost, too.
  void crash(std::size_t index, bool is_lost);
  /// Another program fills the host's disk, if it has one, except for this many bytes.
  void fill(std::size_t index, std::uint64_t left);
  /// All disks have space again.
  void make_room();
  /// Returns the id of the replica on the disk of a host that is down.
  [[nodiscard]] replication::replica_id name_at(std::size_t index) const;
  /// Returns the disk of exactly this replica; null if it has none or lost it.
  [[nodiscard]] const replica_disk* of(const replication::replica_id& who) const;

  [[nodiscard]] std::uint64_t restarts() const noexcept { return restarts_; }

private:
  std::optional<duration> sync_takes_max_;
  detail::random seeds_;
  std::vector<std::shared_ptr<replica_disk>> disks_;  // null: lost, with its contents
  std::uint64_t restarts_ = 0;
};

}  // namespace artillery::sim
