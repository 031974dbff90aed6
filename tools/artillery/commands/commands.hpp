#pragma once

#include "exit_code.hpp"
#include "options.hpp"

/// Runs the subcommands. Most send a request to the agent and print the answer. Those of discovery need no agent.
namespace tool {

[[nodiscard]] exit_code run(const members_options& options);
[[nodiscard]] exit_code run(const tags_options& options);
[[nodiscard]] exit_code run(const join_options& options);
[[nodiscard]] exit_code run(const advertise_options& options);
[[nodiscard]] exit_code run(const forget_options& options);
[[nodiscard]] exit_code run(const leave_options& options);
[[nodiscard]] exit_code run(const watch_options& options);
[[nodiscard]] exit_code run(const reachability_options& options);
[[nodiscard]] exit_code run(const event_options& options);
[[nodiscard]] exit_code run(const send_options& options);
[[nodiscard]] exit_code run(const query_options& options);
[[nodiscard]] exit_code run(const answer_options& options);
[[nodiscard]] exit_code run(const status_options& options);
[[nodiscard]] exit_code run(const metrics_options& options);
[[nodiscard]] exit_code run(const can_stop_options& options);
[[nodiscard]] exit_code run(const chain_options& options);
[[nodiscard]] exit_code run(const key_options& options);
[[nodiscard]] exit_code run(const get_options& options);
[[nodiscard]] exit_code run(const write_options& options);
[[nodiscard]] exit_code run(const transaction_options& options);
[[nodiscard]] exit_code run(const scan_options& options);
[[nodiscard]] exit_code run(const erase_range_options& options);
[[nodiscard]] exit_code run(const changes_options& options);
[[nodiscard]] exit_code run(const lock_options& options);
[[nodiscard]] exit_code run(const backup_options& options);
[[nodiscard]] exit_code run(const restore_options& options);
[[nodiscard]] exit_code run(const discover_options& options);
[[nodiscard]] exit_code run(const announce_options& options);
[[nodiscard]] exit_code run(const seek_options& options);
[[nodiscard]] exit_code run(const bench_options& options);
[[nodiscard]] exit_code run(const reload_options& options);
[[nodiscard]] exit_code run(const monitor_options& options);
[[nodiscard]] exit_code run(const version_options& options);

}  // namespace tool
