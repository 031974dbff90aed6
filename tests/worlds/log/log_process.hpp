#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "worlds/log/log_workers.hpp"

namespace artillery::sim {

class node_process;
struct call_answer;

/// What a call of a simulated log returns.
struct log_answer {
  std::error_code error{};
  replication::submit_result result{};
  std::vector<replication::committed_entry> entries{};
};

/// The production `log_core` at a simulated node. This class takes the place of src/log/io.
class log_process : private logs::log_effects {
public:
  using handler = std::function<void(const log_answer&)>;
  using user_call = std::function<void(logs::log_core&, logs::ticket, const logs::log_context&)>;

  log_process(world& where, node_process& node, machine& on, log_checks& checks, detail::random random);
  log_process(const log_process&) = delete;
  log_process& operator=(const log_process&) = delete;
  virtual ~log_process() = default;

  /// `done` runs within a step of the core, and never after the process has ended.
  logs::ticket begin(const user_call& what, handler done);
  /// Passes an input that has no answer.
  void notify(log_input what);
  /// The call gets no answer, unless it has one already.
  void cancel(logs::ticket request);
  /// "Not now" is `errc::busy`.
  void try_barrier(const handler& done);
  /// The program destroys its log. No further input reaches the core.
  void abdicate();
  void set_resigned(bool is_resigned);
  void end(bool loses_power) { workers_.end(loses_power); }

  [[nodiscard]] const logs::log_core& core() const noexcept { return core_; }
  [[nodiscard]] const log_workers& workers() const noexcept { return workers_; }
  [[nodiscard]] std::uint64_t submitter() const noexcept { return submitter_; }
  /// Returns the answer of `async_adopt`, once there is one.
  [[nodiscard]] const std::optional<log_answer>& adopted() const noexcept { return adopted_; }
  /// Returns the epoch in which the chain has answered last.
  [[nodiscard]] std::uint64_t answered_in() const noexcept { return answered_in_; }
  /// Whether the last commit at this node holds an entry for a skip.
  [[nodiscard]] bool has_seen_hold() const noexcept { return has_seen_hold_; }
  [[nodiscard]] std::uint64_t steps() const noexcept { return steps_; }

private:
  void input(const log_input& what);
  void flush();
  void check_stamp();
  void watch_view();
  void await_view();
  bool follow_view();
  bool follow_client();
  [[nodiscard]] bool has_replica() const noexcept;
  void tell_replica();
  void pass_on_awaited();
  void on_committed(const logs::window_bounds& bounds, const std::optional<logs::batch>& appended);
  void on_page(logs::ticket which, const logs::position& own, const call_answer& answer);
  void complete(logs::ticket request, const log_answer& answer);

  void append(logs::ticket which, logs::log_append what, std::optional<time_point> deadline) override;
  void query(logs::ticket which, const logs::window_query& what) override;
  void call(logs::ticket which, const endpoint& to, bytes request) override;
  void run(logs::ticket which, logs::disk_job job) override { workers_.run(which, std::move(job)); }
  void run(logs::machine_job job) override { workers_.run(std::move(job)); }
  void cancel_digest() override { workers_.cancel_digest(); }
  void reply(std::uint64_t caller, bytes answer) override;
  void submitted(logs::ticket request, std::error_code error, replication::submit_result result) override {
    complete(request, {error, std::move(result)});
  }
  void trimmed(logs::ticket request, std::error_code error) override { complete(request, {error}); }
  void barrier_passed(logs::ticket request, std::error_code error, std::uint64_t index) override {
    complete(request, {error, {index}});
  }
  void entries_read(logs::ticket request, std::error_code error,
                    std::vector<replication::committed_entry> entries) override {
    complete(request, {error, {}, std::move(entries)});
  }
  void skip_ended(logs::ticket request, std::error_code error, std::string problem) override {
    complete(request, {error, {.problem = std::move(problem)}});
  }
  void report(log_level /*level*/, const std::string& text) override { world_.note("log: " + text, on_.index); }

  world& world_;
  node_process& node_;
  machine& on_;
  log_checks& checks_;
  std::uint64_t submitter_;
  logs::log_core core_;
  log_workers workers_;
  logs::chain_facts chain_;
  logs::copy_facts copy_;  // as the replica knows them
  std::optional<log_answer> adopted_;
  logs::status_stamp stamp_;
  replication::log_status stamped_;
  std::uint64_t answered_in_ = 0;
  std::vector<log_input> deferred_commits_;
  bool is_awaiting_view_ = false;
  bool is_awaited_ = false;
  bool has_seen_hold_ = false;
  bool has_tried_barrier_ = false;
  bool is_flush_posted_ = false;
  bool has_stopped_ = false;
  std::optional<time_point> timer_;  // earliest one that is scheduled
  std::uint64_t steps_ = 0;
  std::uint64_t steps_max_ = 0;  // until the next `watch_view`
  logs::ticket last_request_ = 0;
  std::map<logs::ticket, handler> requests_;
};

}  // namespace artillery::sim
