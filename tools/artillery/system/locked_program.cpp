#include "system/locked_program.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "exit_code.hpp"
#include "output/print.hpp"
#include "support/child_process.hpp"

namespace tool {

namespace {

std::vector<pid_t> own_children() {
  std::ifstream list{"/proc/self/task/" + std::to_string(::getpid()) + "/children"};
  std::vector<pid_t> children;
  for (pid_t one = 0; list >> one;) children.push_back(one);
  return children;
}

/// Returns an exit code if the program cannot be started.
int become_program(const std::vector<std::string>& words, const sigset_t& mask) {
  constexpr int not_found = 127;
  constexpr int not_started = 126;
  ::sigprocmask(SIG_SETMASK, &mask, nullptr);
  const std::vector<char*> arguments = support::argument_vector(words);
  ::execvp(arguments[0], arguments.data());
  const int error = errno;
  output::print_message("cannot run '" + words.front() + "': " + std::generic_category().message(error));
  return error == ENOENT ? not_found : not_started;
}

}  // namespace

locked_program::locked_program(const std::vector<std::string>& words, const sigset_t& mask)
    : inherited_{own_children()} {
  // Orphans of the program become children of this process, so that `kill_descendants` finds them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the kernel discards the exit code
  try {
    // Released, since `result` reaps the program together with its orphans.
    pid_ = support::child_process::fork([&] { return become_program(words, mask); }).release();
  } catch (const std::system_error& error) {
    throw failure{exit_code::failed, error.what()};
  }
}

locked_program::~locked_program() {
  signal(SIGKILL);
}

std::optional<int> locked_program::result() {
  int status = 0;
  for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    std::erase(terminated_, ended);
    if (ended != pid_) continue;
    was_signalled_ = !WIFEXITED(status);
    result_ = support::process_result::of(status).code;
  }
  if (!was_signalled_) return result_;
  for (const pid_t orphan : children()) {
    if (std::count(terminated_.begin(), terminated_.end(), orphan) != 0) continue;
    ::kill(orphan, SIGTERM);
    terminated_.push_back(orphan);
  }
  return terminated_.empty() ? result_ : std::nullopt;
}

/// Returns the program and its orphans.
std::vector<pid_t> locked_program::children() const {
  std::vector<pid_t> all = own_children();
  for (const pid_t each : inherited_) std::erase(all, each);
  return all;
}

void locked_program::signal(int number) const {
  if (!result_) ::kill(pid_, number);
  for (const pid_t orphan : terminated_) ::kill(orphan, number);
}

void locked_program::end(artillery::duration patience) {
  sigset_t ends;
  ::sigemptyset(&ends);
  ::sigaddset(&ends, SIGCHLD);
  signal(SIGTERM);
  const artillery::time_point deadline = artillery::clock::now() + patience;
  for (artillery::duration left = patience; !result() && left.count() > 0; left = deadline - artillery::clock::now()) {
    constexpr std::chrono::seconds second{1};
    const timespec longest{.tv_sec = left / second, .tv_nsec = (left % second).count()};
    ::sigtimedwait(&ends, nullptr, &longest);
  }
  if (!result_ && ::kill(pid_, SIGKILL) == 0) ::waitpid(pid_, nullptr, 0);
  result_ = result_.value_or(0);
  kill_descendants();
  terminated_.clear();
}

void locked_program::kill_descendants() {
  for (bool has_killed = true; has_killed;) {
    has_killed = false;
    for (const pid_t child : children()) {
      if (::kill(child, SIGKILL) != 0) continue;
      ::waitpid(child, nullptr, 0);
      has_killed = true;
    }
  }
}

}  // namespace tool
