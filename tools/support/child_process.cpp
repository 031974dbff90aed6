#include "support/child_process.hpp"

#include <fcntl.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace support {

namespace {

void require_call(int error, const char* what) {
  if (error != 0) throw std::system_error{error, std::generic_category(), what};
}

std::vector<char*> environment_with(const std::vector<std::string>& variables) {
  std::vector<char*> all;
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const auto replaces = [entry = std::string_view{*inherited}](const std::string& variable) {
      return entry.starts_with(std::string_view{variable}.substr(0, variable.find('=') + 1));
    };
    if (std::none_of(variables.begin(), variables.end(), replaces)) all.push_back(*inherited);
  }
  for (const std::string& variable : variables) all.push_back(const_cast<char*>(variable.c_str()));
  all.push_back(nullptr);
  return all;
}

/// What `posix_spawn` does before it runs the program.
struct spawn_steps {
  spawn_steps() {
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawnattr_init(&attributes);
  }
  spawn_steps(const spawn_steps&) = delete;
  spawn_steps& operator=(const spawn_steps&) = delete;
  ~spawn_steps() {
    ::posix_spawn_file_actions_destroy(&files);
    ::posix_spawnattr_destroy(&attributes);
  }

  void redirect(int from, int to) {
    if (from >= 0) require_call(::posix_spawn_file_actions_adddup2(&files, from, to), "dup2");
  }

  void close_other_descriptors() {
#if defined(__GLIBC__) && __GLIBC_MINOR__ >= 34
    require_call(::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1), "closefrom");
#else
    for (const auto& entry : std::filesystem::directory_iterator{"/proc/self/fd"}) {
      const int number = std::stoi(entry.path().filename().string());
      if (number > STDERR_FILENO) require_call(::posix_spawn_file_actions_addclose(&files, number), "close");
    }
#endif
  }

  void reset_signals_and_session() {
    sigset_t signals;
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    ::sigfillset(&signals);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
  }

  posix_spawn_file_actions_t files{};
  posix_spawnattr_t attributes{};
};

}  // namespace

process_result process_result::of(int status) noexcept {
  constexpr int signal_base = 128;
  if (WIFEXITED(status)) return {.code = WEXITSTATUS(status)};
  return {.code = signal_base + WTERMSIG(status), .signal = WTERMSIG(status)};
}

child_process child_process::spawn(const std::vector<std::string>& words, const spawn_options& options) {
  spawn_steps steps;
  steps.redirect(options.input, STDIN_FILENO);
  steps.redirect(options.output, STDOUT_FILENO);
  steps.redirect(options.errors, STDERR_FILENO);
  if (options.is_isolated) {
    steps.close_other_descriptors();
    steps.reset_signals_and_session();
  }
  const char* const program = (options.program.empty() ? words.at(0) : options.program).c_str();
  pid_t started = -1;
  require_call(::posix_spawnp(&started, program, &steps.files, &steps.attributes, argument_vector(words).data(),
                              environment_with(options.variables).data()),
               program);
  return child_process{started};
}

child_process child_process::fork(const std::function<int()>& body) {
  const pid_t parent = ::getpid();
  const pid_t started = ::fork();
  require_call(started < 0 ? errno : 0, "cannot start a process");
  if (started > 0) return child_process{started};
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);  // the parent ended before the line above
  // No exception may leave: the copy would destroy the parent's objects, such as its scratch directories.
  try {
    ::_exit(body());
  } catch (const std::exception& error) {
    std::fprintf(stderr, "a child process failed: %s\n", error.what());
  } catch (...) {
  }
  ::_exit(1);
}

child_process::~child_process() {
  signal(SIGKILL);
  wait();
}

void child_process::signal(int number) const noexcept {
  if (*this) ::kill(pid_, number);
}

std::optional<process_result> child_process::try_wait() noexcept {
  int status = 0;
  if (*this && ::waitpid(pid_, &status, WNOHANG) == pid_) result_ = process_result::of(status);
  return result_;
}

process_result child_process::wait() noexcept {
  for (int status = 0; *this;) {
    if (::waitpid(pid_, &status, 0) == pid_) {
      result_ = process_result::of(status);
    } else if (errno != EINTR) {
      result_ = process_result{.wait_error = errno};
    }
  }
  return result_.value_or(process_result{.wait_error = ECHILD});
}

file_descriptor child_process::open_pidfd() const noexcept {
#ifdef SYS_pidfd_open
  return file_descriptor{static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0))};
#else
  return {};
#endif
}

std::vector<char*> argument_vector(const std::vector<std::string>& words) {
  std::vector<char*> arguments;
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  return arguments;
}

pipe_ends make_pipe() {
  std::array<int, 2> ends{};
  require_call(::pipe2(ends.data(), O_CLOEXEC) == 0 ? 0 : errno, "pipe");
  return {file_descriptor{ends[0]}, file_descriptor{ends[1]}};
}

}  // namespace support
