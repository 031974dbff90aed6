#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/logging.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/transaction.hpp"
#include "artillery/replication/types.hpp"
#include "bench/workload.hpp"
#include "event_script.hpp"
#include "providers.hpp"

/// The parsed command line, as plain values.
namespace tool {

enum class output_format : std::uint8_t {
  table,      ///< for people
  json,       ///< one value
  jsonl,      ///< one value per line, for each row or event
  prometheus  ///< only for metrics: the text format of Prometheus
};

/// The agent that a command uses, and its output format.
struct common_options {
  std::string cluster;
  std::string name;
  std::string socket;  ///< empty: derived from cluster and name
  output_format format = output_format::table;
  artillery::duration timeout = std::chrono::seconds{10};

  [[nodiscard]] std::string socket_path() const;
};

/// How a command that needs no agent finds services.
struct discovery_options {
  std::string cluster = "default";
  std::uint16_t port = artillery::discovery::config::default_port;
  std::vector<std::string> interfaces;     ///< empty: all
  std::vector<provider_choice> providers;  ///< empty: the network links
  std::vector<artillery::endpoint> remote_links;
  std::string key_file;  ///< empty: nothing is encrypted
  output_format format = output_format::table;
};

/// `host:port` as given; the host may be a name.
struct host_port {
  std::string host;
  std::string port;
};

/// Where the options of an agent with a configuration file come from. The names are those of the file, such as `bind`.
struct config_source {
  std::string path;                                        ///< empty: the agent has no file
  std::vector<std::string> words;                          ///< of the command line, after `agent`
  std::map<std::string, std::size_t> lines;                ///< of the settings that come from the file
  std::set<std::string> overridden;                        ///< settings of the file that the command line has, too
  std::map<std::string, std::vector<std::string>> values;  ///< of all options, from any source
};

struct agent_options {
  common_options common;
  config_source config;
  artillery::endpoint bind = artillery::endpoint::v4(127, 0, 0, 1, 0);
  std::string bind_interface;  ///< takes the place of the address in `bind`, which may not exist yet; empty: none
  std::uint16_t replication_port = 0;
  artillery::endpoint advertise;    ///< with `advertise_interface`, only the port counts
  std::string advertise_interface;  ///< empty: any
  std::string directory;            ///< empty: nothing is kept
  std::vector<host_port> seeds;
  std::map<std::string, std::string> tags;
  std::size_t expect = 1;
  bool discover = true;
  std::uint16_t discovery_port = artillery::discovery::config::default_port;
  std::vector<provider_choice> providers;         ///< empty: the network links
  std::vector<std::string> discovery_interfaces;  ///< empty: those of `bind`

  bool relay = false;
  bool insecure = false;
  std::string key_file;  ///< empty: nothing is encrypted
  artillery::timing_preset preset = artillery::timing_preset::local;
  std::size_t value_size_max = std::size_t{1} << 20U;
  std::uint64_t large_value_size_max = std::uint64_t{1} << 30U;
  std::size_t history_bytes_max = std::size_t{16} << 20U;
  std::size_t watches_max = 65'536;
  artillery::log_level log_level = artillery::log_level::warning;
  artillery::duration start_timeout = std::chrono::seconds{10};
  bool uses_leases = true;
  std::size_t memory_max = 0;  ///< 0: no limit
  bool in_memory = false;
  std::vector<artillery::endpoint> remote_links;
  std::optional<artillery::endpoint> redis;  ///< where clients of Redis connect
  std::optional<artillery::endpoint> http;   ///< where metrics, health checks and the live page are served
  std::size_t threads = 1;
  artillery::duration busy_poll{0};
  std::size_t commands_max = 4096;  ///< connections at the control socket
  std::vector<event_script> scripts;
  artillery::duration script_timeout = std::chrono::seconds{30};
};

/// When a command that prints events ends.
struct stream_options {
  std::optional<std::uint64_t> count;
  std::optional<artillery::duration> timeout;
};

/// Tags that a member must have: keys, and values; without a value, any value matches.
using tag_filter = std::vector<std::pair<std::string, std::optional<std::string>>>;

struct members_options {
  common_options common;
  bool watch = false;
  bool all = false;
  std::string name;   ///< empty: any
  std::string state;  ///< empty: any
  tag_filter tags;
  stream_options stream;
};

/// Shows the agent's own tags, or changes them.
struct tags_options {
  common_options common;
  std::vector<std::pair<std::string, std::string>> set;
  std::vector<std::string> removed;
};

struct join_options {
  common_options common;
  std::vector<std::string> seeds;
};

/// Removes a member that failed or left from the lists of all members.
struct forget_options {
  common_options common;
  std::string member;  ///< a name, an id, or the start of an id
};

/// Changes the address that the agent advertises.
struct advertise_options {
  common_options common;
  artillery::endpoint address;  ///< not set: the agent chooses it
};

struct leave_options {
  common_options common;
  std::string reason;
  bool force = false;  ///< at once, even with the last complete copy of the data
};

/// The live table of members.
struct watch_options {
  common_options common;
  stream_options stream;
};

/// Which members answer a query of the agent.
struct reachability_options {
  common_options common;
};

struct event_options {
  common_options common;
  bool listen = false;
  std::string topic;  ///< empty with `listen`: all topics
  std::optional<std::string> payload;
  stream_options stream;
};

/// A message to one member.
struct send_options {
  common_options common;
  std::string member;  ///< a name, an id, or the start of an id
  std::string topic;
  std::optional<std::string> payload;
  bool best_effort = false;
};

/// A query to all members, or to those with the given names and tags.
struct query_options {
  common_options common;
  std::string topic;
  std::optional<std::string> payload;
  std::vector<std::string> members;  ///< names, ids or starts of ids; empty: all
  tag_filter tags;
};

/// Answers all queries of a topic with the same payload.
struct answer_options {
  common_options common;
  std::string topic;
  std::optional<std::string> payload;
  stream_options stream;
};

struct status_options {
  common_options common;
  bool wait = false;
  bool counters = false;
};

struct metrics_options {
  common_options common;
};

struct get_options {
  common_options common;
  std::vector<std::string> keys;
  artillery::replication::consistency consistency = artillery::replication::strong;
  std::string route;  ///< for `parse_route`; empty: the agent chooses
  bool raw = false;
  std::string output;
};

/// put, cas and del.
struct write_options {
  enum class kind : std::uint8_t { put, cas, del };

  common_options common;
  kind what = kind::put;
  std::string key;
  std::optional<std::string> value;
  std::string file;
  artillery::replication::version expected;    ///< for cas; none: the object must be absent
  std::optional<artillery::duration> expires;  ///< for put
  bool head_acknowledges = false;              ///< for put
};

/// txn, add and append.
struct transaction_options {
  common_options common;
  artillery::replication::transaction what;
  bool head_acknowledges = false;
  bool is_single = false;  ///< add and append: the output is that of the one operation
};

struct scan_options {
  common_options common;
  artillery::replication::key_range range;
  artillery::replication::consistency consistency = artillery::replication::strong;
  std::string route;  ///< for `parse_route`; empty: the agent chooses
  std::optional<std::uint64_t> limit;
  std::string cursor;  ///< in base64; empty: from the beginning
  bool reverse = false;
  bool keys_only = false;
  bool counts = false;
};

/// del with a prefix or a range.
struct erase_range_options {
  common_options common;
  artillery::replication::key_range range;
};

/// Prints the changes of objects.
struct changes_options {
  common_options common;
  artillery::replication::key_range range;
  std::optional<artillery::replication::version> after;  ///< not set: from now on
  stream_options stream;
};

/// Holds a lock until the command is interrupted, or `program` has ended.
struct lock_options {
  common_options common;
  std::string key;
  std::string value;
  artillery::duration time_to_live = std::chrono::seconds{10};
  std::optional<artillery::duration> wait;  ///< not set: no limit
  std::vector<std::string> program;         ///< empty: none
};

/// Whether a node can be stopped without loss.
struct can_stop_options {
  common_options common;
  bool wait = false;
};

/// status, add, remove, replace, promote, repair and restart.
struct chain_options {
  enum class kind : std::uint8_t { status, add, remove, replace, promote, repair, restart };

  common_options common;
  kind what = kind::status;
  std::string node;             ///< for add, remove, replace and promote: a name, an id, or the start of an id
  std::string by;               ///< for replace: the node that takes its place
  bool force = false;           ///< for repair: found a new chain in place of the lost one
  bool confirmed = false;       ///< --yes was given
  bool other_clusters = false;  ///< nodes with other keys do not belong to the chain
};

/// Keys: files with them, and those of the running agent.
struct key_options {
  enum class kind : std::uint8_t { generate, show, install, use, retire, list };

  common_options common;
  kind what = kind::list;
  std::string file;     ///< for generate, show and install; `-`: standard output or input
  std::uint8_t id = 0;  ///< for use and retire
  bool force = false;   ///< even if it cuts off members
};

/// Writes a backup of the chain.
struct backup_options {
  common_options common;
  std::string file;                      ///< `-`: standard output
  std::optional<std::string> directory;  ///< is read in place of an agent's data
  bool confirmed = false;                ///< --yes was given
};

/// Prepares a directory with a backup, or checks the backup. Needs no agent.
struct restore_options {
  std::string file;  ///< `-`: standard input
  std::string directory;
  bool checks = false;  ///< changes nothing
  output_format format = output_format::table;
};

/// Lists services, and shows changes.
struct discover_options {
  discovery_options common;
  std::vector<std::string> types;  ///< empty: all
  bool once = false;               ///< only those that are found within `stream.timeout`
  stream_options stream;
};

/// Announces a service until the command is interrupted, or `command` has ended.
struct announce_options {
  discovery_options common;
  artillery::discovery::service what;
  std::vector<std::string> command;  ///< empty: none
};

/// Finds one service.
struct seek_options {
  discovery_options common;
  std::string type;
  artillery::duration timeout = std::chrono::seconds{5};
  bool all_addresses = false;
};

/// Measures a running chain.
struct bench_options {
  common_options common;
  bench::workload mix = bench::parse_workload(bench::default_workload);
  std::uint64_t objects = 10'000;
  std::size_t value_size = 100;
  std::uint64_t clients = 16;
  std::uint64_t depth = 1;
  artillery::duration length = std::chrono::seconds{10};
  artillery::replication::consistency consistency;
  bench::read_place read_at = bench::read_place::any;
  std::uint64_t seed = 1;
  std::string key_file;  ///< empty: none
};

/// Checks a configuration file. Needs no agent.
struct config_check_options {
  std::string file;
  std::vector<std::string> words;  ///< further options of the agent
  output_format format = output_format::table;
};

/// Makes the agent read its configuration file again.
struct reload_options {
  common_options common;
  bool wait = false;  ///< for an agent that does not listen yet
};

/// Prints the agent's log messages.
struct monitor_options {
  common_options common;
  artillery::log_level level = artillery::log_level::info;
  stream_options stream;
};

struct version_options {
  common_options common;
};

using command =
    std::variant<agent_options, members_options, tags_options, join_options, advertise_options, forget_options,
                 leave_options, watch_options, reachability_options, event_options, send_options, query_options,
                 answer_options, status_options, metrics_options, can_stop_options, chain_options, key_options,
                 get_options, write_options, transaction_options, scan_options, erase_range_options, changes_options,
                 lock_options, backup_options, restore_options, discover_options, announce_options, seek_options,
                 bench_options, config_check_options, reload_options, monitor_options, version_options>;

}  // namespace tool
