#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <optional>

#include "artillery/node/backup.hpp"
#include "backup_json.hpp"
#include "commands/caught_signals.hpp"
#include "commands/commands.hpp"
#include "commands/progress_line.hpp"
#include "control/client.hpp"
#include "control/reply.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace {

using artillery::replication::backup_result;
using nlohmann::json;

/// Prints what is in a backup, and then `advice`.
void print_backup(output_format format, const json& backup, const std::string& advice) {
  output::listing lines;
  if (const std::string cluster = output::field_text(backup, "cluster"); !cluster.empty())
    lines.add("cluster", cluster);
  lines.add("begun at", backup.value("begun_at", ""));
  lines.add("newest record", backup.value("last", ""));
  lines.add("objects", std::to_string(backup.value("objects", std::uint64_t{0})));
  lines.add("size", to_size_text(backup.value("bytes", std::uint64_t{0})));
  output::print(format, backup, lines.text() + advice);
}

[[noreturn]] void fail_to_write(const std::string& file, std::error_code error) {
  const std::string remedy = error == std::errc::operation_not_supported
                                 ? ": it is not a regular file. `artillery backup -` writes to standard output"
                             : error == artillery::errc::already_running ? ": another backup writes the same file"
                                                                         : ": " + error.message();
  throw failure{exit_code::failed, "cannot write " + file + remedy};
}

void show_reading(progress_line& progress, std::uint64_t bytes_read, std::uint64_t bytes_in_all) {
  const std::string share =
      bytes_in_all == 0 ? "" : " (" + std::to_string(100 * bytes_read / std::max(bytes_in_all, bytes_read)) + " %)";
  progress.show("read " + to_size_text(bytes_read) + share);
}

std::string what_may_be_missing(const artillery::directory_backup& found) {
  const artillery::replication::version& last = found.info.last;
  std::string text = "The log in " + found.log + " ends with record " + std::to_string(last.seq) + " of epoch " +
                     std::to_string(last.epoch) +
                     ".\nThe backup lacks all writes that the chain acknowledged after that record. If other replicas "
                     "have left\ndirectories, use the one with the highest epoch, and then the highest record.\n";
  const std::uint64_t doubtful = last.seq - found.committed.seq;
  if (doubtful == 0) return text;
  return text + "The backup includes the last " + (doubtful == 1 ? "record" : std::to_string(doubtful) + " records") +
         " of the log, which may never have been acknowledged.\n";
}

/// Keeps signals from ending the process, so that the command can remove its incomplete file.
support::file_descriptor catch_interrupts() {
  std::signal(SIGXFSZ, SIG_IGN);
  return catch_signals({SIGINT, SIGTERM, SIGHUP});
}

exit_code back_up_without_agent(const backup_options& options, const std::string& directory) {
  std::optional<progress_line> progress{std::in_place};
  const bool writes_file = options.confirmed && options.file != "-";
  const support::file_descriptor interrupts = writes_file ? catch_interrupts() : support::file_descriptor{};
  const auto show = [&](std::uint64_t done, std::uint64_t all) {
    if (pollfd caught{interrupts.number(), POLLIN, 0}; ::poll(&caught, 1, 0) > 0) throw control::interrupted{};
    show_reading(*progress, done, all);
  };
  const auto pass_on = [&options](const artillery::bytes& piece) {
    if (options.confirmed) output::write(piece.text());
    return std::error_code{};
  };
  const artillery::directory_backup made = writes_file ? artillery::back_up_directory(directory, options.file, show)
                                                       : artillery::back_up_directory(directory, pass_on, show);
  progress.reset();
  if (made.error) throw failure{exit_code::failed, made.explanation};
  output::print_to_error(what_may_be_missing(made));
  if (!options.confirmed) {
    output::print_to_error("\nNothing was done. Add --yes to do it.\n");
    return exit_code::not_confirmed;
  }
  if (!writes_file) return exit_code::done;
  json backup = to_json(made.info);
  backup["file"] = options.file;
  backup["log"] = made.log;
  backup["unconfirmed_records"] = made.info.last.seq - made.committed.seq;
  print_backup(options.common.format, backup, {});
  return exit_code::done;
}

}  // namespace

exit_code run(const backup_options& options) {
  const bool is_output = options.file == "-";
  if (is_output && ::isatty(STDOUT_FILENO) == 1)
    throw failure{exit_code::wrong_use, "a backup is not text: redirect standard output to a file or another program"};
  if (options.directory) return back_up_without_agent(options, *options.directory);
  const support::file_descriptor interrupts = catch_interrupts();
  control::client client{options.common.socket_path()};
  client.interrupt_on(interrupts.number());
  artillery::replication::backup_file file{options.file};
  progress_line progress;
  std::uint64_t size = 0;
  control::message reply = client.request({{"op", "backup"}}, options.common.timeout);
  while (reply.head.value("more", false)) {
    if (is_output) output::write(reply.body);
    const auto error = is_output ? std::error_code{} : file.write(artillery::as_bytes(reply.body));
    if (error) fail_to_write(options.file, error);
    size += reply.body.size();
    progress.show("backup: " + to_size_text(size));
    reply = client.receive(artillery::clock::now() + options.common.timeout);
    control::require_ok(reply.head);
  }
  if (is_output) return exit_code::done;
  if (const auto error = file.finish()) fail_to_write(options.file, error);
  reply.head.erase("ok");
  reply.head["file"] = options.file;
  print_backup(options.common.format, reply.head, {});
  return exit_code::done;
}

exit_code run(const restore_options& options) {
  const std::string file = options.file == "-" ? "/dev/stdin" : options.file;
  std::optional<progress_line> progress{std::in_place};
  const auto show = [&progress](std::uint64_t done, std::uint64_t all) { show_reading(*progress, done, all); };
  const backup_result result = options.checks ? artillery::replication::check_backup(file, show)
                                              : artillery::restore_backup(file, options.directory, show);
  progress.reset();
  if (result.error) throw failure{exit_code::failed, result.explanation};
  json backup = to_json(result.info);
  backup["file"] = options.file;
  if (!options.checks) backup["directory"] = options.directory;
  const std::string advice = "Now start an agent with --dir " + options.directory +
                             ", and the others of the new chain with empty directories. They copy the data.\n";
  print_backup(options.format, backup, options.checks ? "" : advice);
  return exit_code::done;
}

}  // namespace tool
