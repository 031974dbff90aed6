#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/membership/types.hpp"
#include "chains/table/rollback_proof.hpp"
#include "node/data_holders.hpp"

namespace artillery::chains {

/// Whether a node has trouble: a full or slow disk, a damaged or stalled store, or too little memory.
enum class host_fitness : std::uint8_t {
  fit,
  resting,      ///< it had lasting trouble a short time ago
  cannot_join,  ///< only replicas outside their chains have trouble
  unfit         ///< a replica that serves has trouble
};

/// What a node publishes in `node_config::chains_tag`, after the number of chains.
struct host_tag {
  std::uint16_t port = 0;     ///< of its replicas; 0: it hosts none
  std::uint64_t cluster = 0;  ///< the id in its directory; 0: none yet
  bool is_offered = true;     ///< false if it leaves, has stopped its chains, or can run no replica
  std::uint64_t backup = 0;   ///< see `stored_layout`
  host_fitness fitness = host_fitness::fit;
  rollback_proof proof{};      ///< of a node that has stopped its chains
  bool is_cut_off = false;     ///< the table does not answer its reads or its writes
  bool needs_planner = false;  ///< it is cut off, and is the root's head
  bool is_loading = false;     ///< a replica still reads its directory, some seconds after its start
  bool is_leaving = false;     ///< only that keeps it from being offered, so its replicas still serve
  bool will_restart = false;   ///< it leaves, but has promised to return with its directory
};
[[nodiscard]] std::string to_string(const host_tag& tag);

/// The members with this number of chains, as membership reports them.
class host_list {
public:
  struct host {
    std::string name;
    std::string zone;
    endpoint at;  ///< of its replicas
    endpoint reached_at;
    host_tag tag;
    bool is_present = false;
    time_point absent_since{};
    bool runs = false;         ///< with a port for replicas, even if it is not offered
    time_point worsened_at{};  ///< when `tag.fitness` last became worse
    bool is_older = false;     ///< it runs 0.3
    endpoint member_at{};
    std::uint64_t boot = 0;
  };

  void update(const std::vector<membership::member>& members, std::size_t count, time_point now);

  [[nodiscard]] const std::map<node_id, host>& all() const noexcept { return hosts_; }
  /// Returns null if the node is not known.
  [[nodiscard]] const host* find(const node_id& id) const noexcept;
  /// Whether it runs, has a port for replicas, and does not leave.
  [[nodiscard]] bool is_present(const node_id& id) const noexcept;
  /// Whether it leaves, but still serves. Releases up to 0.4 do not publish that.
  [[nodiscard]] bool is_leaving(const node_id& id) const noexcept;
  /// Whether it has left or leaves with the promise to return.
  [[nodiscard]] bool will_restart(const node_id& id) const noexcept;
  /// See `service_record`.
  [[nodiscard]] bool is_unreliable(const node_id& id) const noexcept { return unreliable_.contains(id); }
  void set_unreliable(std::set<node_id> nodes) noexcept { unreliable_ = std::move(nodes); }
  /// Whether a present node has the name and the address of this absent one, which has thus lost its directory.
  [[nodiscard]] bool is_reimaged(const node_id& id) const noexcept;
  /// An unknown node counts as absent since this node has run.
  [[nodiscard]] time_point absent_since(const node_id& id) const noexcept;
  /// When a node last came or went.
  [[nodiscard]] time_point changed_at() const noexcept { return changed_at_; }
  /// Returns its name, or the start of its id.
  [[nodiscard]] std::string name_of(const node_id& id) const;
  /// Names the running members with another number of chains, each with that number.
  [[nodiscard]] const std::string& dissenters() const noexcept { return dissenters_; }
  /// The members that hold data with another number of chains.
  [[nodiscard]] const detail::data_holders& other_data() const noexcept { return other_data_; }

private:
  std::map<node_id, host> hosts_;
  std::set<node_id> unreliable_;
  time_point began_at_ = time_point::max();
  time_point changed_at_{};
  std::string dissenters_;
  detail::data_holders other_data_;
};

}  // namespace artillery::chains
