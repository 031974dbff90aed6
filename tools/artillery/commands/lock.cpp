#include "commands/lock.hpp"

#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>

#include "byte_json.hpp"
#include "command_line/object_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "command_line/verbatim_words.hpp"
#include "control/client.hpp"
#include "control/protocol.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/progress_line.hpp"
#include "output/table.hpp"
#include "requests/object_messages.hpp"
#include "system/caught_signals.hpp"
#include "system/locked_program.hpp"

namespace tool {

namespace {

using nlohmann::json;

struct granted_lock {
  json reply;                     ///< with the token
  artillery::time_point made_at;  ///< the agent made the reply no earlier
};

/// Waits until the lock is held. An agent of an earlier release sends the token without an offer.
granted_lock acquire_lock(control::client& client, const lock_options& options) {
  json request{{"op", "lock"},
               {"key", bytes_to_json(options.key)},
               {"ttl_ms", whole_milliseconds(options.time_to_live)},
               {"offer", true}};
  if (options.wait) request["wait_ms"] = whole_milliseconds(*options.wait);
  progress_line progress;
  std::optional<artillery::time_point> accepted_at;
  control::message reply = client.request(std::move(request), options.value, options.common.timeout);
  for (; !reply.head.contains("token"); reply = client.next_part(options.common.timeout)) {
    if (reply.head.contains("offer")) {
      accepted_at = artillery::clock::now();
      client.send(control::encode({{"op", "accept"}}), *accepted_at + options.common.timeout);
    } else {
      progress.show("waiting for the lock");
    }
  }
  return {plain_head(reply), accepted_at.value_or(artillery::clock::now())};
}

/// Handles the signals that have arrived. Returns the exit code if the lock is no longer needed.
std::optional<int> take_lock_signals(int signals, std::optional<locked_program>& program) {
  signalfd_siginfo caught{};
  while (::read(signals, &caught, sizeof caught) > 0) {
    const auto number = static_cast<int>(caught.ssi_signo);
    if (number == SIGCHLD) continue;
    if (!program) return 0;
    const bool is_from_keyboard = caught.ssi_code == SI_KERNEL && (number == SIGINT || number == SIGQUIT);
    if (!is_from_keyboard) program->signal(number);  // otherwise the program has it, too
  }
  return program ? program->result() : std::nullopt;
}

/// Tracks the agent's messages, which say how long the lock lasts at least.
class lock_deadlines {
public:
  explicit lock_deadlines(artillery::duration time_to_live) : time_to_live_{time_to_live}, times_{time_to_live} {}

  void note(const json& message, artillery::time_point made_at = artillery::clock::now()) {
    // The agent of an earlier release does not say it. Its session outlasts half of the time to live and the grace.
    const auto held = message.find("held_ms");
    const bool is_known = held != message.end() && held->is_number_integer();
    const artillery::duration left = is_known ? std::chrono::milliseconds{held->get<int>()} : time_to_live_;
    kill_at_ = made_at + left - times_.margin;
    silence_ends_ = artillery::clock::now() + time_to_live_ / 2;
  }

  [[nodiscard]] artillery::time_point next_message_by() const { return std::min(silence_ends_, stop_at()); }
  /// Whether the session lasts longer than the program may need to stop.
  [[nodiscard]] bool has_time() const { return artillery::clock::now() < stop_at(); }
  [[nodiscard]] artillery::duration grace_left() const {
    return std::min(times_.grace, kill_at_ - artillery::clock::now());
  }

private:
  [[nodiscard]] artillery::time_point stop_at() const { return kill_at_ - times_.grace; }

  artillery::duration time_to_live_;
  control::lock_times times_;
  artillery::time_point kill_at_{};
  artillery::time_point silence_ends_{};
};

/// Returns the exit code when the lock is no longer needed. Throws `failure` with the reason if the lock is lost.
int hold_lock(control::client& client, lock_deadlines& deadlines, int signals, std::optional<locked_program>& program) {
  while (deadlines.has_time()) {
    std::optional<control::message> news;
    try {
      news = client.receive_unless(signals, deadlines.next_message_by());
    } catch (const failure&) {
      if (deadlines.has_time()) throw;
      break;
    }
    if (news) {
      control::require_ok(news->head);
      deadlines.note(news->head);
    } else if (const auto code = take_lock_signals(signals, program)) {
      return *code;
    }
  }
  throw failure{exit_code::lock_lost, "its session could not be renewed in time"};
}

/// Starts the program. Without one, prints the token.
void begin_work(const lock_options& options, json held, const sigset_t& mask, std::optional<locked_program>& program) {
  const std::string token = output::field_text(held, "token");
  if (options.program.empty()) {
    held.erase("held_ms");
    held["key"] = bytes_to_json(options.key);
    output::table table{{"KEY", "TOKEN"}};
    table.add({options.key, token});
    return output::print(options.common.format, held, table.text());
  }
  ::setenv("ARTILLERY_LOCK_KEY", options.key.c_str(), 1);
  ::setenv("ARTILLERY_LOCK_TOKEN", token.c_str(), 1);
  program.emplace(options.program, mask);
}

/// A failure is only reported: the exit code of the program matters more, and the lock ends by itself.
void release_lock(control::client& client, const lock_options& options) {
  try {
    control::message reply = client.request({{"op", "unlock"}}, options.common.timeout);
    while (reply.head.value("more", false)) reply = client.next_part(options.common.timeout);
  } catch (const failure& failed) {
    output::print_message(std::string{"warning: the release of the lock was not confirmed, it ends after --ttl: "} +
                          failed.what());
  }
}

exit_code run_lock(const lock_options& options) {
  control::client client{options.common.socket_path()};
  granted_lock held = acquire_lock(client, options);
  lock_deadlines deadlines{options.time_to_live};
  deadlines.note(held.reply, held.made_at);
  sigset_t inherited;
  ::sigprocmask(SIG_BLOCK, nullptr, &inherited);
  // A signal that ended this command would release the lock while the program's children work on.
  const support::file_descriptor signals =
      catch_signals({SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, SIGALRM, SIGPIPE, SIGCHLD});
  std::optional<locked_program> program;
  if (deadlines.has_time()) begin_work(options, std::move(held.reply), inherited, program);
  try {
    const int code = hold_lock(client, deadlines, signals.number(), program);
    release_lock(client, options);
    return static_cast<exit_code>(code);
  } catch (const failure& failed) {
    if (program) program->end(deadlines.grace_left());
    throw failure{exit_code::lock_lost, "the lock '" + output::printable(options.key) + "' is lost: " + failed.what() +
                                            (program ? ". The program was ended" : "")};
  }
}

}  // namespace

void add_lock_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<lock_options>();
  options->value = host_name() + ':' + std::to_string(::getpid());
  CLI::App* lock = app.add_subcommand("lock", "Hold a lock while a program runs, or until the command is interrupted");
  lock->footer(
      R"(Waits until KEY is absent, and writes it. The key is deleted when this command ends, or --ttl after its agent
has failed. The command exits with the exit code of the program. Exit code 4: the lock was not free within --wait, or
the chain did not answer. Exit code 5: the chain did not confirm the write, so the key may exist until --ttl has
passed. In these cases the program was not started.

The program gets the key in $ARTILLERY_LOCK_KEY, and a fencing token in $ARTILLERY_LOCK_TOKEN: a version that is higher
for each later holder. Without a program, the command prints the token, and holds the lock until SIGINT or SIGTERM.
SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, SIGALRM and SIGPIPE are forwarded to the program. If another signal
kills the command, the lock is released at once, and the program is killed, but not its children.

Exit code 10: the lock was lost. That happens if the agent exits, hangs for half of --ttl or cannot renew the lock, or
if another client changes the key. The program then gets SIGTERM. After a sixth of --ttl, at most 2 s, it is killed
with its descendants. A lock survives an outage of the chain of about 55 % of --ttl. A suspended waiter delays the next
one by 2 s, and loses its place.

Examples:
  artillery lock nightly -- ./report.sh
  artillery lock nightly --wait 0s -- ./report.sh
  artillery lock maintenance --value "anna, until noon")");
  add_object_key(*lock, options->key)->required();
  CLI::Option* program = add_words(*lock, "PROGRAM", "Program to run, and its arguments; write -- before it");
  const auto parse_ttl = duration_between(std::chrono::milliseconds{100});
  add_parsed_option(*lock, "--ttl", options->time_to_live, parse_ttl, "100ms to 24h, such as 10s, 1m",
                    "How long the lock outlasts a failed agent; choose well more than a failover takes")
      ->type_name("DURATION")
      ->default_str(to_text(options->time_to_live));
  add_parsed_option(*lock, "--wait", options->wait, parse_duration, "0s to 24h, such as 0s, 30s, 5m",
                    "How long to wait for another holder; by default there is no limit")
      ->type_name("DURATION");
  allow_any_text(
      lock->add_option("--value", options->value, "Value of the key; by default the host's name and the process id"))
      ->type_name("TEXT");
  add_timeout_option(*lock, options->common);
  add_common_options(*lock, options->common);
  lock->callback([options, program, &chosen] {
    options->program = program->results();
    chosen = make_command<run_lock>(*options);
  });
}

}  // namespace tool
