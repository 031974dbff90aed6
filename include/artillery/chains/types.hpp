#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/chains/table.hpp"
#include "artillery/clock.hpp"
#include "artillery/health.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/view.hpp"

/// @file
/// Settings and status of a sharded cluster: see docs/operating/sharding.md.

namespace artillery::chains {

/// Maximum number of replicas that one node is given. A replica that is moving away does not count.
inline constexpr std::size_t replicas_per_node_max = 16;
/// The tag of a node that names its zone. The replicas of a chain are spread over the zones.
inline constexpr std::string_view zone_tag = "zone";

/// Configuration of many chains, for `layout`. Set it alike at all nodes. After the bootstrap, a restart can change
/// only `replace_after` and `open_store`. A node refuses a directory that was used with another `count` or kind of
/// table.
///
/// All replicas of a node share one TCP port: `node_config::replication_port` + 1 with a root, and that port itself
/// with a `table`. `node_config::store_bytes_max` applies to each replica, and `node_config::history_bytes_max` is
/// divided by the number of copies. `node_config::replicas_min` does not apply to the root. `node::chain` describes the
/// root.
struct config {
  /// Number of chains, from 1 to 1,024. Choose the number of nodes that you expect: it changes only by a restore.
  /// With 1 and no `table`, the node has one chain with its own voters, as if `node_config::chains` were unset.
  std::size_t count = 1;
  /// Number of replicas of each chain in a new cluster, at most 7. `node::async_resize` changes it later.
  /// With 0 (default), it is `node_config::expect`, but at most 3 with a root.
  std::size_t copies = 0;
  /// Where the views are. If it is not set (default), `node_config::expect` nodes keep them in a root chain.
  std::shared_ptr<chains::table> table = {};
  /// Length of a replica's lease, from 100 ms to one minute. A crash pauses its chains for a little longer. It cannot
  /// change later. With 0 (default), it is 300 ms with a root, 1 s with the preset `wan`, and 3 s with a `table`.
  /// Each node reads the table about three times per lease, and relies on 84 % of it. So of a lease of 3 s, 1.5 to
  /// 2.5 s normally remain. That covers most elections in etcd, which take 1 to 2 s with its default timers.
  duration lease{};
  /// A node that is absent for this long is replaced. One that cannot run any replica counts as absent, too.
  duration replace_after = std::chrono::minutes{10};
  /// Returns the store of one replica, in place of `node_config::objects`. Keep its files in `directory`, which is
  /// deleted when the replica has moved away. If it throws, the node reports that, and tries again later.
  std::function<std::shared_ptr<replication::store>(const std::string& directory)> open_store = {};
};

/// The size of some replicas, as their nodes report it.
struct usage {
  std::uint64_t objects = 0;       ///< number of objects
  std::uint64_t memory_bytes = 0;  ///< of keys and values; 0 with `config::open_store`
  std::uint64_t disk_bytes = 0;    ///< of the logs and the stores' files
};

/// The data that one node holds of a chain, even if the chain has dropped that node.
struct held_copy {
  node_id node;  ///< the holder
  /// Sequence number of its newest record. No value if the node has not answered, still reads its disk, or runs 0.3.
  std::optional<std::uint64_t> last{};
};

/// One chain in a `status`.
struct chain_status {
  replication::view view{};       ///< its epoch is 0 until the chain is founded
  std::vector<node_id> wanted{};  ///< the nodes that should hold it; the first one should be the head
  bool is_moving = false;         ///< other nodes hold it
  /// Number of its replicas at nodes that are present. After a survey: of those that have confirmed that they serve.
  std::size_t copies = 0;
  chains::usage usage{};  ///< of its largest replica; 0 without a survey
  /// After a survey: the sequence number of the newest record in this node's copy; 0 if it has none.
  std::uint64_t last_here = 0;
  /// After a survey in which no replica served: another node whose copy is, or may be, more complete than this node's.
  std::optional<held_copy> fuller_copy{};
};

/// A node that holds replicas, or is ready to.
struct host_status {
  node_id id;                 ///< as in membership
  std::string name{};         ///< empty if it is no known member
  std::string zone{};         ///< value of its `zone_tag`
  bool is_present = false;    ///< it runs, and offers to hold replicas
  bool is_draining = false;   ///< see `async_drain`
  std::size_t replicas = 0;   ///< number of chains that list it, or want it
  std::size_t heads = 0;      ///< number of chains whose head it is
  bool has_answered = false;  ///< the survey; otherwise `usage` is 0
  chains::usage usage{};      ///< of all its replicas
  bool runs = false;          ///< also if it is not present, since it leaves or cannot hold replicas
  bool is_leaving = false;    ///< it runs, and its replicas still serve
};

/// All chains and their nodes: the result of `status_of` and `async_survey`.
struct status {
  std::size_t copies = 0;  ///< that each chain should have
  /// Why this node answers no calls, or none for some chains, and what to do. Empty if it answers all.
  std::string remark{};
  std::vector<std::string> warnings{};  ///< problems that need an operator, in words
  std::vector<chain_status> chains{};   ///< by their index
  std::vector<host_status> hosts{};     ///< by their ids
  health_report health{};               ///< the findings from which `remark` and `warnings` are rendered
};

/// Options of `async_rebuild`.
struct rebuild_options {
  /// The operator's consent. Without it (default), the call only reports what a rebuild would do.
  bool is_confirmed = false;
  bool ignores_other_keys = false;  ///< for a lost root: see `force_options::ignore_other_keys`
  /// Must be positive. It includes the time in which the nodes read their directories.
  duration timeout = std::chrono::minutes{10};
};

/// The copy from which one chain continues after a rebuild.
struct rebuilt_chain {
  node_id holder;               ///< the node with that copy
  std::string holder_name{};    ///< its name, or the start of its id
  replication::version last{};  ///< newest record of the copy; none if the chain begins empty
  std::size_t copies = 0;       ///< number of running nodes that have a replica of the chain
};

/// Result of `async_rebuild`.
struct rebuild_report {
  std::vector<rebuilt_chain> chains{};  ///< by their index; empty after an error
  std::vector<std::string> warnings{};  ///< the nodes and data that may be missing
  std::string problem{};                ///< cause and remedy of an error
};

}  // namespace artillery::chains
