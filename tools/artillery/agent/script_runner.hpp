#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "admin/reports/report.hpp"
#include "agent/events/agent_log.hpp"
#include "config/agent_options.hpp"

namespace tool::agent {

/// Runs the programs of `--on-event` on a thread of its own: one at a time, in the order of the events. If they are too
/// slow, the oldest events are dropped, and the log and an `overflow` event count them.
class script_runner {
public:
  static constexpr std::size_t events_max = 1024;
  static constexpr std::size_t bytes_max = std::size_t{16} << 20U;
  /// When the agent ends, the remaining events have this much time in all.
  static constexpr std::chrono::seconds drain_time{2};
  /// Time between SIGTERM and SIGKILL.
  static constexpr std::chrono::seconds kill_after{1};

  /// The programs get the limit on open files that this process has now. `log` must outlive this object.
  script_runner(const agent_options& options, agent_log& log);
  script_runner(const script_runner&) = delete;
  script_runner& operator=(const script_runner&) = delete;
  ~script_runner();

  /// Replaces the programs and their time limit, also for the events that wait.
  void configure(const agent_options& options);
  /// Does the part of `configure` that can fail, and has no effect that a user sees.
  void prepare(const agent_options& options);
  /// Queues an event if a program wants it. Never waits for a program.
  void offer(const artillery::admin::report& what);

private:
  struct queued_event {
    std::string kind;
    std::string name;
    std::optional<std::string> topic;
    std::string line;
  };

  void serve();
  [[nodiscard]] std::optional<queued_event> next();
  void run(const event_script& script, const queued_event& event, artillery::duration limit);
  [[nodiscard]] bool is_too_late() const { return artillery::clock::now() >= end_at_.load(); }

  agent_log& log_;
  const std::string preamble_;
  const std::vector<std::string> variables_;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<event_script> scripts_;
  artillery::duration limit_{};
  std::deque<queued_event> waiting_;
  std::size_t bytes_ = 0;
  std::uint64_t lost_ = 0;
  bool is_ending_ = false;
  std::atomic<artillery::time_point> end_at_{artillery::time_point::max()};
  std::thread thread_;  ///< started with the first program
};

}  // namespace tool::agent
