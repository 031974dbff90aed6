#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <optional>

#include "command_line/command.hpp"

namespace tool {

/// All commands, in the groups and the order of `artillery --help`. Each function is defined in commands/. It adds one
/// command to `app`, with a callback that sets `chosen`.
#define ARTILLERY_FOR_EACH_COMMAND(GROUP, X)   \
  GROUP("Running an agent")                    \
  X(add_agent_command)                         \
  X(add_config_command)                        \
  X(add_reload_command)                        \
  X(add_leave_command)                         \
  X(add_version_command)                       \
  GROUP("Key-value store")                     \
  X(add_get_command)                           \
  X(add_put_command)                           \
  X(add_del_command)                           \
  X(add_cas_command)                           \
  X(add_txn_command)                           \
  X(add_add_command)                           \
  X(add_append_command)                        \
  X(add_scan_command)                          \
  X(add_changes_command)                       \
  X(add_lock_command)                          \
  GROUP("Monitoring and benchmarks")           \
  X(add_status_command)                        \
  X(add_can_stop_command)                      \
  X(add_metrics_command)                       \
  X(add_monitor_command)                       \
  X(add_bench_command)                         \
  GROUP("Administration")                      \
  X(add_resize_command)                        \
  X(add_drain_command)                         \
  X(add_backup_command)                        \
  X(add_restore_command)                       \
  X(add_log_command)                           \
  X(add_recover_command)                       \
  X(add_chain_command)                         \
  X(add_key_command)                           \
  GROUP("Membership")                          \
  X(add_members_command)                       \
  X(add_watch_command)                         \
  X(add_id_command)                            \
  X(add_tags_command)                          \
  X(add_join_command)                          \
  X(add_advertise_command)                     \
  X(add_forget_command)                        \
  X(add_reachability_command)                  \
  X(add_owners_command)                        \
  GROUP("Messages and shared state")           \
  X(add_event_command)                         \
  X(add_send_command)                          \
  X(add_query_command)                         \
  X(add_answer_command)                        \
  X(add_state_command)                         \
  GROUP("Service discovery, without an agent") \
  X(add_discover_command)                      \
  X(add_announce_command)                      \
  X(add_seek_command)

#define ARTILLERY_SKIP_GROUP(title)
#define ARTILLERY_DECLARE_COMMAND(add) void add(CLI::App& app, std::optional<command>& chosen);
ARTILLERY_FOR_EACH_COMMAND(ARTILLERY_SKIP_GROUP, ARTILLERY_DECLARE_COMMAND)
#undef ARTILLERY_SKIP_GROUP
#undef ARTILLERY_DECLARE_COMMAND

/// Adds `report` to the command `bench`.
void add_bench_report_command(CLI::App& bench, std::optional<command>& chosen);

inline constexpr const char* program_summary = "runs an agent, and sends commands to a running agent";

/// Defines all commands. Parsing the command line sets `chosen`, which must outlive the result.
[[nodiscard]] std::unique_ptr<CLI::App> make_command_line(std::optional<command>& chosen);

}  // namespace tool
