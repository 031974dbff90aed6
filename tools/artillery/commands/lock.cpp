#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "byte_json.hpp"
#include "commands/caught_signals.hpp"
#include "commands/commands.hpp"
#include "commands/locked_program.hpp"
#include "commands/object_messages.hpp"
#include "commands/progress_line.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using nlohmann::json;

/// Waits until the lock is held, and returns the reply with the token.
json acquire_lock(control::client& client, const lock_options& options) {
  json request{
      {"op", "lock"}, {"key", bytes_to_json(options.key)}, {"ttl_ms", whole_milliseconds(options.time_to_live)}};
  if (options.wait) request["wait_ms"] = whole_milliseconds(*options.wait);
  progress_line progress;
  control::message reply = client.request(std::move(request), options.value, options.common.timeout);
  for (; !reply.head.contains("token"); reply = client.next_part(options.common.timeout))
    progress.show("waiting for the lock");
  return plain_head(reply);
}

/// Handles the signals that have arrived. Returns the exit code if the lock is no longer needed.
std::optional<int> take_lock_signals(int signals, std::optional<locked_program>& program) {
  signalfd_siginfo caught{};
  while (::read(signals, &caught, sizeof caught) > 0) {
    const auto number = static_cast<int>(caught.ssi_signo);
    if (number == SIGCHLD) continue;
    if (!program) return 0;
    const bool has_it_too = caught.ssi_code == SI_KERNEL && number != SIGHUP;  // from the terminal's keyboard
    if (!has_it_too) program->signal(number);
  }
  return program ? program->result() : std::nullopt;
}

/// Returns the exit code when the lock is no longer needed. Throws `failure` with the reason if the lock is lost.
int hold_lock(control::client& client, const lock_options& options, int signals,
              std::optional<locked_program>& program) {
  // The agent sends a message six times, and renews the session three times, in each time to live. So the session of
  // an agent that has stopped working outlasts this timeout.
  const artillery::duration timeout = options.time_to_live / 2;
  artillery::time_point deadline = artillery::clock::now() + timeout;
  while (true) {
    if (const auto news = client.receive_unless(signals, deadline)) {
      control::require_ok(news->head);
      deadline = artillery::clock::now() + timeout;
    } else if (const auto code = take_lock_signals(signals, program)) {
      return *code;
    }
  }
}

/// A failure is only reported: the exit code of the program matters more, and the lock ends by itself.
void release_lock(control::client& client, const lock_options& options) {
  try {
    control::message reply = client.request({{"op", "unlock"}}, options.common.timeout);
    while (reply.head.value("more", false)) reply = client.next_part(options.common.timeout);
  } catch (const failure& failed) {
    std::fprintf(stderr, "artillery: warning: the release of the lock was not confirmed, it ends after --ttl: %s\n",
                 failed.what());
  }
}

}  // namespace

exit_code run(const lock_options& options) {
  control::client client{options.common.socket_path()};
  json held = acquire_lock(client, options);
  const std::string token = output::field_text(held, "token");
  sigset_t inherited;
  ::sigprocmask(SIG_BLOCK, nullptr, &inherited);
  const control::file_descriptor signals = catch_signals({SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGCHLD});
  std::optional<locked_program> program;
  if (options.program.empty()) {
    held["key"] = bytes_to_json(options.key);
    output::table table{{"KEY", "TOKEN"}};
    table.add({options.key, token});
    output::print(options.common.format, held, table.text());
  } else {
    ::setenv("ARTILLERY_LOCK_KEY", options.key.c_str(), 1);
    ::setenv("ARTILLERY_LOCK_TOKEN", token.c_str(), 1);
    program.emplace(options.program, inherited);
  }
  try {
    const int code = hold_lock(client, options, signals.number(), program);
    release_lock(client, options);
    return static_cast<exit_code>(code);
  } catch (const failure& failed) {
    if (program) program->end(std::min<artillery::duration>(options.time_to_live / 6, std::chrono::seconds{2}));
    throw failure{exit_code::lock_lost, "the lock '" + output::printable(options.key) + "' is lost: " + failed.what() +
                                            (program ? ". The program was ended" : "")};
  }
}

}  // namespace tool
