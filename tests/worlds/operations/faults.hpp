#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "worlds/operations/site.hpp"

namespace artillery::sim::operations {

/// Injects faults, and ends them. Any faults may overlap, so the state of a host follows from all that are active.
class faults {
public:
  explicit faults(site& where) noexcept : site_{where} {}

  /// Limits the bandwidth of all streams, and takes the images for reverted disks. Call it before the first step.
  void prepare();
  /// Chooses the hosts, with a preference for those that matter now.
  void begin(const step& what);
  void begin(const step& what, const std::vector<host_record*>& victims);
  /// Ends the faults whose time is over, and updates the ground truth. Call it after `site::supervise`.
  void update();
  [[nodiscard]] bool is_any_active() const noexcept { return !active_.empty(); }

private:
  struct active_fault {
    step_kind kind;
    std::vector<host_record*> victims;
    time_point until;
    std::uint64_t seed;

    [[nodiscard]] bool strikes(const host_record& which) const noexcept;
  };
  /// Of the traffic from one host to another.
  struct path_state {
    bool is_cut = false;
    bool is_narrow = false;
    bool is_firewalled = false;
    std::uint32_t loss = 0;

    friend bool operator==(const path_state&, const path_state&) = default;
  };

  [[nodiscard]] std::vector<host_record*> choose_victims(const step& what, detail::random& random);
  void strike(active_fault& fault, host_record& victim, detail::random& random);
  void damage_store(machine& at, chain_choice chain);
  void flap(const step& what, host_record& victim);
  void change_address(host_record& victim, detail::random& random);
  void boot_twin(active_fault& fault, host_record& original);
  void finish(const active_fault& fault);
  [[nodiscard]] bool is_active(step_kind kind, const host_record& at) const;
  void update_host(host_record& which);
  [[nodiscard]] path_state path_between(const host_record& from, const host_record& to) const;
  [[nodiscard]] link_faults faults_of(const path_state& path) const;
  void update_paths();

  site& site_;
  std::vector<active_fault> active_;
  std::map<std::pair<std::size_t, std::size_t>, path_state> paths_;
  std::map<node_id, simulated_directory> images_;
};

}  // namespace artillery::sim::operations
