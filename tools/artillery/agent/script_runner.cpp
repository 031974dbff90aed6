#include "agent/script_runner.hpp"

#include <pthread.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <exception>
#include <filesystem>
#include <sstream>
#include <utility>

#include "agent/script_process.hpp"
#include "byte_json.hpp"
#include "notation.hpp"

namespace tool::agent {

namespace {

constexpr std::string_view scripts_component = "on-event";

/// The agent raises its limit on open files. With a high one, programs that use `select` fail.
std::string command_for_file_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY) return {};
  return "ulimit -Sn " + std::to_string(files.rlim_cur) + "; ";
}

/// With these, `artillery` in a script talks to this agent.
std::vector<std::string> variables_of_agent(const common_options& common) {
  return {"ARTILLERY_CLUSTER=" + common.cluster, "ARTILLERY_NAME=" + common.name,
          "ARTILLERY_SOCKET=" + std::filesystem::absolute(common.socket_path()).string()};
}

}  // namespace

script_runner::script_runner(const agent_options& options, agent_log& log)
    : log_{log}, preamble_{command_for_file_limit()}, variables_{variables_of_agent(options.common)} {
  configure(options);
}

script_runner::~script_runner() {
  {
    const std::lock_guard guard{mutex_};
    is_ending_ = true;
    end_at_ = artillery::clock::now() + drain_time;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
  if (const std::uint64_t left = waiting_.size() + lost_; left > 0) {
    log_.write(artillery::log_level::warning, scripts_component,
               std::to_string(left) + " events were not passed to their programs, since the agent has ended");
  }
}

void script_runner::prepare(const agent_options& options) {
  if (options.scripts.empty() || thread_.joinable()) return;
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the kernel discards exit codes
  thread_ = std::thread{[this] { serve(); }};
}

void script_runner::configure(const agent_options& options) {
  prepare(options);
  const std::lock_guard guard{mutex_};
  scripts_ = options.scripts;
  limit_ = options.script_timeout;
}

void script_runner::offer(const artillery::admin::report& what) {
  if (!thread_.joinable()) return;
  queued_event made{std::string{what.kind}, what.event.value("event", ""), std::nullopt, {}};
  if (what.event.contains("topic")) made.topic = bytes_from_json(what.event.at("topic"));
  const auto wants = [&made](const event_script& script) { return script.wants(made.kind, made.name, made.topic); };
  const std::lock_guard guard{mutex_};
  if (std::none_of(scripts_.begin(), scripts_.end(), wants)) return;
  made.line = to_line(what.event) + '\n';
  bytes_ += made.line.size();
  waiting_.push_back(std::move(made));
  for (; waiting_.size() > events_max || bytes_ > bytes_max; ++lost_) {
    bytes_ -= waiting_.front().line.size();
    waiting_.pop_front();
  }
  changed_.notify_all();
}

/// Waits for an event. Returns nothing when the agent ends.
std::optional<script_runner::queued_event> script_runner::next() {
  std::unique_lock guard{mutex_};
  const auto has_work = [this] { return !waiting_.empty() || lost_ > 0 || is_ending_; };
  // As the first process of a container, the agent inherits the programs that scripts leave in the background.
  while (::getpid() == 1) {
    while (::waitpid(-1, nullptr, WNOHANG) > 0) continue;
    if (changed_.wait_for(guard, std::chrono::seconds{1}, has_work)) break;
  }
  changed_.wait(guard, has_work);
  if (is_too_late()) return std::nullopt;
  if (const std::uint64_t lost = std::exchange(lost_, 0); lost > 0) {
    log_.write(artillery::log_level::warning, scripts_component,
               std::to_string(lost) +
                   " events were dropped, since the programs are too slow. Make them faster, or give them a filter");
    const nlohmann::json overflow{{"event", "overflow"}, {"lost", lost}, {"time", time_text()}};
    return queued_event{"agent", "overflow", std::nullopt, to_line(overflow) + '\n'};
  }
  if (waiting_.empty()) return std::nullopt;
  queued_event first = std::move(waiting_.front());
  waiting_.pop_front();
  bytes_ -= first.line.size();
  return first;
}

void script_runner::serve() {
  ::pthread_setname_np(::pthread_self(), "scripts");
  sigset_t all;  // this thread outlives the agent's signal handlers
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
  while (const auto event = next()) {
    std::unique_lock guard{mutex_};
    const std::vector<event_script> scripts = scripts_;
    const artillery::duration limit = limit_;
    guard.unlock();
    for (const event_script& script : scripts) {
      if (script.wants(event->kind, event->name, event->topic)) run(script, *event, limit);
    }
  }
}

void script_runner::run(const event_script& script, const queued_event& event, artillery::duration limit) {
  using artillery::log_level;
  const std::string subject = '`' + script.program + "` for the event " + event.name + ' ';
  if (is_too_late())
    return log_.write(log_level::warning, scripts_component, subject + "was not run, since the agent has ended");
  std::vector<std::string> variables = variables_;
  variables.push_back("ARTILLERY_EVENT=" + event.name);
  variables.push_back("ARTILLERY_EVENT_KIND=" + event.kind);
  try {
    const artillery::time_point start = artillery::clock::now();
    script_process process{preamble_ + script.program, event.line, variables};
    const bool is_in_time = process.wait([&] { return std::min(start + limit, end_at_.load()); });
    std::string problem;
    if (is_in_time) {
      problem = process.finish();
    } else {
      problem = is_too_late() ? "was ended, since the agent has ended"
                              : "was ended after " + to_text(limit) + ". If it needs longer, raise --on-event-timeout";
      process.signal(SIGTERM);
      static_cast<void>(process.wait([until = artillery::clock::now() + kill_after] { return until; }));
      process.signal(SIGKILL);
    }
    std::istringstream lines{process.output()};
    for (std::string line; std::getline(lines, line);)
      log_.write(problem.empty() ? log_level::info : log_level::warning, scripts_component, "output: " + line);
    if (!problem.empty()) return log_.write(log_level::warning, scripts_component, subject + problem);
    log_.write(log_level::debug, scripts_component,
               subject + "took " + to_milliseconds(artillery::clock::now() - start));
  } catch (const std::exception& failed) {
    log_.write(log_level::warning, scripts_component, subject + "could not be started: " + failed.what());
  }
}

}  // namespace tool::agent
