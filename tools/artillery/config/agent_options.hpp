#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/discovery/types.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/logging.hpp"
#include "artillery/node/types.hpp"
#include "command_line/options.hpp"
#include "config/event_script.hpp"
#include "network/authority.hpp"
#include "network/providers.hpp"
#include "output/format.hpp"

namespace tool {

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

enum class engine_kind : std::uint8_t { memory, rocksdb };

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
  artillery::duration beat_min{};      ///< 0: that of the preset
  artillery::duration forget_after{};  ///< 0: that of the preset
  std::size_t value_size_max = std::size_t{1} << 20U;
  std::uint64_t large_value_size_max = std::uint64_t{1} << 30U;
  std::optional<std::size_t> history_bytes_max;  ///< not set: see `plan_memory`
  std::size_t watches_max = 65'536;
  artillery::log_level log_level = artillery::log_level::warning;
  artillery::duration start_timeout = std::chrono::seconds{10};
  std::size_t replicas_min = 1;
  bool uses_leases = true;
  std::size_t memory_max = 0;  ///< 0: see `plan_memory`
  std::size_t state_memory_max = std::size_t{256} << 20U;
  bool in_memory = false;
  bool no_chain = false;
  std::vector<artillery::endpoint> remote_links;
  std::optional<artillery::endpoint> redis;  ///< where clients of Redis connect
  std::optional<artillery::endpoint> http;   ///< where metrics, health checks and the live page are served
  std::size_t threads = 1;
  artillery::duration busy_poll{0};
  std::size_t commands_max = 4096;  ///< connections at the control socket
  std::vector<event_script> scripts;
  artillery::duration script_timeout = std::chrono::seconds{30};

  std::size_t chains = 1;
  std::size_t copies = 0;                            ///< 0: follows from `expect`
  std::optional<artillery::duration> replace_after;  ///< not set: the library's default
  bool no_replace_voters = false;
  authority_options authority;
  engine_kind engine = engine_kind::memory;
  std::optional<std::size_t> engine_cache;  ///< of each replica; not set: see `plan_memory`

  /// Whether the views are in a table: in a root chain, or in etcd.
  [[nodiscard]] bool has_table() const noexcept { return chains > 1 || !authority.endpoints.empty(); }
};

/// Checks a configuration file. Needs no agent.
struct config_check_options {
  std::string file;
  std::vector<std::string> words;  ///< further options of the agent
  output_format format = output_format::table;
};

}  // namespace tool
