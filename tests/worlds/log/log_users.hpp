#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "worlds/log/log_process.hpp"

namespace artillery::sim {

/// Returns null unless a node with a log runs there.
[[nodiscard]] log_process* log_at(const machine& at) noexcept;
[[nodiscard]] replication::log_status log_status_at(const machine* at);

/// Calls the logs of simulated nodes, which must run, and passes all answers to the checks.
class log_users {
public:
  /// Gets its value when the call ends.
  using outcome = std::shared_ptr<std::optional<log_answer>>;
  struct totals {
    std::uint64_t entries = 0;
    std::uint64_t barriers = 0;
    std::uint64_t entries_read = 0;
  };
  static constexpr duration timeout = std::chrono::seconds{5};

  explicit log_users(log_checks& checks) noexcept : checks_{checks} {}

  outcome submit(const machine& at, std::size_t padding = 30);
  /// Submits an entry, and returns the ticket for `log_process::cancel`.
  logs::ticket begin_submit(const machine& at, std::size_t padding, const outcome& into = {},
                            const replication::submit_options& options = {.timeout = timeout});
  outcome submit_with(const machine& at, const replication::submit_options& options);
  /// The term is the index of the answer. `then` gets it, too.
  outcome lead(const machine& at, std::function<void(std::uint64_t)> then = {});
  outcome wait_deposed(const machine& at, std::uint64_t term, std::function<void()> then = {});
  outcome resign(const machine& at, std::uint64_t term, const node_id& successor = {});
  outcome barrier(const machine& at);
  outcome wait_applied(const machine& at, std::uint64_t index);
  outcome try_barrier(const machine& at);
  outcome read(const machine& at, std::uint64_t from);
  outcome snapshot(const machine& at);
  /// `forgotten`: members that an operator has removed from all lists.
  outcome skip(const machine& at, std::uint64_t index, duration time_max = std::chrono::seconds{30},
               const std::set<node_id>& forgotten = {});
  outcome trim(const machine& at, std::uint64_t before);
  [[nodiscard]] const totals& succeeded() const noexcept { return succeeded_; }

  /// If this is set, it takes the entries of `submit`, to pass them to a leader.
  std::function<void(std::size_t padding, const outcome& into)> forward;

private:
  [[nodiscard]] log_process::handler after_barrier(const machine& at, const outcome& into);

  log_checks& checks_;
  std::uint64_t last_number_ = 0;
  totals succeeded_;
};

}  // namespace artillery::sim
