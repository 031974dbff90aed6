#include <asio/signal_set.hpp>
#include <csignal>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "commands/announced_program.hpp"
#include "commands/commands.hpp"
#include "commands/discovery_run.hpp"
#include "discovery_json.hpp"
#include "notation.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

/// Announces the service until a signal arrives, or until the program has ended.
class announcement {
public:
  explicit announcement(const announce_options& options) : options_{options} {}

  exit_code run();

private:
  void report() const;
  void wait_for_signal();
  void withdraw();
  void end_if_done();

  const announce_options& options_;
  discovery_run run_{options_.common};
  asio::signal_set signals_{run_.context(), SIGINT, SIGTERM};
  std::optional<announced_program> program_;
  artillery::node_id instance_;
  exit_code result_ = exit_code::done;
  bool is_withdrawing_ = false;
  bool is_withdrawn_ = false;
  bool is_program_running_ = false;
};

exit_code announcement::run() {
  // With `nohup`, the command ignores SIGHUP and outlives its terminal.
  struct sigaction inherited{};
  if (::sigaction(SIGHUP, nullptr, &inherited) == 0 && inherited.sa_handler != SIG_IGN) signals_.add(SIGHUP);
  wait_for_signal();
  if (!options_.command.empty()) {
    program_.emplace(run_.context(), options_.command, [this](int code) {
      is_program_running_ = false;
      result_ = static_cast<exit_code>(code);
      withdraw();
      end_if_done();
    });
    is_program_running_ = true;
  }
  instance_ = run_.beacon().announce(options_.what);
  report();
  return run_.run();
}

/// The output of a program must stay as it is, so the report then goes to standard error.
void announcement::report() const {
  const auto& what = options_.what;
  std::string text = "announcing " + what.name + " (" + what.type + ") at";
  std::string before;
  for (const auto& at : what.endpoints) {
    const std::string place =
        at.is_any() ? " port " + std::to_string(at.port()) + " of this machine" : ' ' + artillery::to_string(at);
    if (place != std::exchange(before, place)) text += place;  // 0.0.0.0 and :: are the same to people
  }
  text = output::printable(text + ", instance " + artillery::to_string(instance_)) + '\n';
  if (program_) {
    output::print_to_error("artillery: " + text);
    return;
  }
  auto announced = service_json(what, run_.id());
  announced["instance"] = artillery::to_string(instance_);
  announced["event"] = "announced";
  announced["time"] = time_text();
  output::print(options_.common.format, announced, text);
}

void announcement::wait_for_signal() {
  signals_.async_wait([this](std::error_code error, int number) {
    if (error) return;
    if (is_withdrawing_) {
      if (program_) program_->kill();
      return run_.end(exit_code::failed);
    }
    if (program_) program_->pass_on(number);
    withdraw();
    wait_for_signal();
  });
}

void announcement::withdraw() {
  if (std::exchange(is_withdrawing_, true)) return;
  run_.beacon().async_withdraw(instance_, [this](std::error_code) {
    is_withdrawn_ = true;
    end_if_done();
  });
}

void announcement::end_if_done() {
  if (is_withdrawn_ && !is_program_running_) run_.end(result_);
}

}  // namespace

exit_code run(const announce_options& options) {
  return announcement{options}.run();
}

}  // namespace tool
