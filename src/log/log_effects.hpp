#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/logging.hpp"
#include "artillery/replication/log_types.hpp"
#include "artillery/replication/view.hpp"
#include "log/jobs.hpp"
#include "replication/log_format/window.hpp"

// What the log's core needs from its driver, and what it passes back.

namespace artillery::replication::machines {

/// Identifies a user's call, or an effect, until it is answered. Never 0.
using ticket = std::uint64_t;

/// Stands for the replica that a follower lacks. No view lists it, even if the node was a replica before.
inline constexpr std::uint64_t follower_incarnation = UINT64_MAX;

/// What the log knows of the chain.
struct chain_facts {
  member self{};                   ///< this node's replica, also outside the view
  std::uint64_t epoch = 0;         ///< of the newest known view; 0: none
  std::vector<member> replicas{};  ///< of that view
  std::size_t replicas_min = 1;
  bool waits_for_disks = false;
  std::size_t replicas_wanted = 1;
  bool is_resigned = false;         ///< the node is about to leave, and must not lead
  bool can_change_view = false;     ///< otherwise the epoch is fixed
  std::vector<node_id> standby{};   ///< the voters and learners of that view
  std::vector<node_id> kept_out{};  ///< see `view::kept_out`

  /// Takes all that the view decides.
  void follow(const view& in_force) {
    epoch = in_force.epoch;
    replicas = in_force.replicas;
    waits_for_disks = in_force.storage != storage_mode::memory;
    kept_out = in_force.kept_out;
    standby.clear();
    for (const auto* const list : {&in_force.voters, &in_force.learners}) {
      for (const member& each : *list) standby.push_back(each.id.node);
    }
  }
};

/// Receives the effects. The driver answers each one of the first group exactly once, in a later step.
class log_effects {
public:
  /// Writes through a client's session, so exactly once.
  virtual void append(ticket which, log_append what, std::optional<time_point> deadline) = 0;
  /// Reads at this node's replica if it serves, otherwise at another one. Ends within seconds.
  virtual void query(ticket which, const window_query& what) = 0;
  /// Calls the log of another node. Ends within seconds; with `errc::not_running` if that node runs no log, and with
  /// `errc::unsupported_version` at an older release.
  virtual void call(ticket which, const endpoint& to, bytes request) = 0;
  /// Jobs run and end in the order of these calls.
  virtual void run(ticket which, disk_job job) = 0;
  /// At most one runs at a time, beside one `write_snapshot` and one `digest` that have resumed applying.
  virtual void run(machine_job job) = 0;

  /// Advisory: asks the digest that has resumed applying to end early.
  virtual void cancel_digest() {}
  virtual void reply(std::uint64_t caller, bytes answer) = 0;
  virtual void submitted(ticket request, std::error_code error, submit_result result) = 0;
  virtual void trimmed(ticket request, std::error_code error) = 0;
  virtual void barrier_passed(ticket request, std::error_code error, std::uint64_t index) = 0;
  virtual void entries_read(ticket request, std::error_code error, std::vector<committed_entry> entries) = 0;
  virtual void skip_ended(ticket request, std::error_code error, std::string problem) = 0;
  virtual void report(log_level level, const std::string& text) = 0;

protected:
  log_effects() = default;
  log_effects(const log_effects&) = default;
  log_effects& operator=(const log_effects&) = default;
  ~log_effects() = default;
};

struct log_context {
  time_point now;
  log_effects& out;
};

/// What never changes while a log runs.
struct log_setup {
  log_config config{};
  bool has_machine = true;
  bool has_directory = true;     ///< its files outlast the process
  std::uint64_t submitter = 1;   ///< random for each run, and not 0
  std::size_t budget_bytes = 0;  ///< `memory_limits::objects_bytes_max` of this node; 0: no limit
  bool is_follower = false;      ///< L13: its node has no replica

  /// Size of what is sent, read or written at once.
  [[nodiscard]] std::size_t piece_size() const noexcept { return config.memory_bytes / 8; }
  /// Size up to which a journal grows for a reader that lags, and that first needs a state of this size.
  [[nodiscard]] std::uint64_t journal_bytes_max(std::uint64_t state_size) const noexcept {
    return 16 * config.kept_bytes + 2 * state_size;
  }
};

/// Context of one step, as the parts of the core get it.
struct log_step : log_context {
  const log_setup& setup;
  const chain_facts& chain;
  ticket& last_ticket;
  time_point& wakes_at;

  [[nodiscard]] ticket next_ticket() const noexcept { return ++last_ticket; }
  ticket run(disk_job job) const {
    const ticket which = next_ticket();
    out.run(which, std::move(job));
    return which;
  }
  /// Whether this time has come. If not, the core wakes up then.
  [[nodiscard]] bool is_due(time_point at) const noexcept {
    if (at > now && at < wakes_at) wakes_at = at;
    return at <= now;
  }
};

}  // namespace artillery::replication::machines
