#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/node/types.hpp"
#include "node/life_cycle/lineage.hpp"
#include "node/procedures/directory_mark.hpp"
#include "node/size_record.hpp"
#include "replication/register/voter_state.hpp"
#include "sim/protocols/replica_disk.hpp"
#include "worlds/log/log_site.hpp"
#include "worlds/slewed_clock.hpp"

namespace artillery::sim {

/// The index of one of many chains. None: the nodes' own chain, which is the root if there are many.
using chain_choice = std::optional<std::size_t>;

/// What a directory has of one chain.
struct replica_folder {
  std::shared_ptr<replica_disk> log;  ///< null: there is none
  bool lacks_writes = false;          ///< see `simulated_directory`
};

/// The directory of a simulated node. Copy it with `snapshot`.
struct simulated_directory {
  node_id id;                                    ///< none: the directory is empty
  std::optional<replication::voter_state> vote;  ///< the file `register/voter`
  std::uint64_t genesis = 0;                     ///< the file `register/joined`
  detail::size_record size;                      ///< the file `register/size`
  detail::lineage lineage;                       ///< the file `register/lineage`
  detail::directory_mark mark{};                 ///< in the file `address`
  std::shared_ptr<replica_disk> log;             ///< the folder `chain`; null: there is none
  bool is_marked = false;                        ///< the file `chain.private`
  bool has_backup = false;                       ///< `log` is still the folder `restored`
  bool has_damaged_log = false;                  ///< a folder `chain/damaged-…`
  log_directory entries;                         ///< of the replicated log and its state machine
  std::uint64_t cluster = 0;                     ///< the file `chains/layout`
  std::pair<std::uint64_t, std::size_t> copies;  ///< the `copy_count` in that file
  std::map<std::size_t, replica_folder> chains;
  /// Logs of replicas that have moved away. Only the data that they had saved beside the log still exists.
  std::multimap<std::size_t, std::shared_ptr<const replica_disk>> erased;

  // --- for the checks ---
  bool was_in_chain = false;  ///< a node with this directory has served calls
  bool lacks_writes = false;  ///< the log was cut short or put back, and its replica has not caught up since

  [[nodiscard]] simulated_directory snapshot() const {
    simulated_directory copy = *this;
    if (log != nullptr) copy.log = std::make_shared<replica_disk>(*log);
    for (auto& [chain, folder] : copy.chains) folder.log = std::make_shared<replica_disk>(*folder.log);
    for (replica_disk* each : copy.logs()) each->crash();
    return copy;
  }
  [[nodiscard]] replica_folder folder_of(chain_choice chain) const {
    if (!chain) return {log, lacks_writes};
    return chains.contains(*chain) ? chains.at(*chain) : replica_folder{};
  }
  /// The folder must exist.
  void set_lacks_writes(chain_choice chain, bool lacks) {
    (chain ? chains.at(*chain).lacks_writes : lacks_writes) = lacks;
  }
  [[nodiscard]] std::vector<replica_disk*> logs() const {
    std::vector<replica_disk*> all;
    if (log != nullptr) all.push_back(log.get());
    for (const auto& [chain, folder] : chains) all.push_back(folder.log.get());
    return all;
  }
};

/// The one disk that all replicas of a machine share.
class shared_disk {
public:
  virtual ~shared_disk() = default;
  [[nodiscard]] virtual replication::disk_usage measure(chain_choice chain, const disk_capacity& log) = 0;
  /// The free space and the size of a replica, in the units of a real disk.
  [[nodiscard]] virtual std::uint64_t free_for_planner() const = 0;
  [[nodiscard]] virtual std::uint64_t size_for_planner(std::size_t chain) const = 0;
};

/// The fault of a disk: each sync takes this long, but none ends after `until`.
struct slow_disk {
  duration sync{};
  time_point until{};  ///< on the machine's clock
};

class node_process;

/// A machine on which one node after another runs.
struct machine {
  /// Number of addresses between which a machine can change.
  static constexpr std::uint8_t addresses = 2;
  enum class port : std::uint16_t { membership = 7000, replica, voter, client, chains = 7100, chain_clients = 7200 };

  std::size_t index = 0;
  node_config config;  ///< without an id; `directory` only says whether there is one
  simulated_directory directory;
  slow_disk disk;
  shared_disk* space = nullptr;                   ///< null: each log has a disk of its own
  bool has_engine = false;                        ///< for the objects of each replica on disk, except the root's
  std::function<void(chain_choice)> on_deletion;  ///< called after a replica has deleted stored data
  /// Called when the voter writes its file.
  std::function<void(const replication::voter_state&)> on_vote;
  log_settings log;
  log_ailments ailments;
  slewed_clock clock;
  bool has_closed_port = false;  ///< the replicas of its data chains accept no connections
  bool speaks_0_4 = false;       ///< its node sends and understands only what that release does
  std::uint8_t address = 0;
  std::size_t displacements = 0;          ///< processes that another one with their node id has ended
  bool is_in_service = true;              ///< false: not added yet, or lost for good
  std::shared_ptr<node_process> process;  ///< null: no node runs

  /// Returns an empty log in place of `former`, which may be null. An engine and saved data stay.
  [[nodiscard]] std::shared_ptr<replica_disk> new_log(chain_choice chain, const replica_disk* former,
                                                      std::uint64_t incarnation, std::uint64_t seed,
                                                      duration sync_max) const;
  /// Lets the log of this chain use `space`.
  void place_on_disk(chain_choice chain, replica_disk& of_chain) const;
  /// Lets each sync take this long, until that true time.
  void slow_down(duration sync, time_point until);
  [[nodiscard]] bool has_directory() const noexcept { return !config.directory.empty(); }
  [[nodiscard]] endpoint at(port which) const noexcept { return at(which, address); }
  [[nodiscard]] endpoint at(port which, std::uint8_t network) const noexcept {
    return endpoint::v4(10, 1, network, static_cast<std::uint8_t>(index + 1), static_cast<std::uint16_t>(which));
  }
  /// Views name the port `chains`, but the replica of each chain has a port of its own after it. So has each client.
  [[nodiscard]] endpoint of_chain(port which, std::size_t chain, std::uint8_t network) const noexcept {
    return at(which, network).with_port(static_cast<std::uint16_t>(static_cast<std::size_t>(which) + 1 + chain));
  }
};

/// Gives engines to all machines in a sixth of the seeds, and to about half of them in another sixth.
void draw_engines(std::vector<machine>& machines, std::uint64_t seed);

}  // namespace artillery::sim
