#include "agent/script_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

namespace tool::agent {

namespace {

void require_call(int error, const char* what) {
  if (error != 0) throw std::system_error{error, std::generic_category(), what};
}

/// A file in memory. Unlike with a pipe, a process that does not read its input cannot block the writer.
support::file_descriptor file_with(std::string_view text) {
  support::file_descriptor file{::memfd_create("event", MFD_CLOEXEC)};
  require_call(file ? 0 : errno, "memfd_create");
  for (std::size_t at = 0; at < text.size();) {
    const ssize_t written = ::pwrite(file.number(), text.data() + at, text.size() - at, static_cast<off_t>(at));
    require_call(written >= 0 || errno == EINTR ? 0 : errno, "pwrite");
    if (written > 0) at += static_cast<std::size_t>(written);
  }
  return file;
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

/// What `posix_spawn` does before it runs the program. Unlike `fork`, that call does not copy the page tables of a
/// large agent, which would stop all its threads.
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

  void keep_only(int input, int written) {
    require_call(::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO), "dup2");
    require_call(::posix_spawn_file_actions_adddup2(&files, written, STDOUT_FILENO), "dup2");
    require_call(::posix_spawn_file_actions_adddup2(&files, written, STDERR_FILENO), "dup2");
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

script_process::script_process(const std::string& line, const std::string& input,
                               const std::vector<std::string>& variables) {
  const support::file_descriptor event = file_with(input);
  std::array<int, 2> ends{};
  require_call(::pipe2(ends.data(), O_CLOEXEC) == 0 ? 0 : errno, "pipe");
  pipe_ = support::file_descriptor{ends[0]};
  const support::file_descriptor written{ends[1]};
  ::fcntl(pipe_.number(), F_SETFL, O_NONBLOCK);

  spawn_steps steps;
  steps.keep_only(event.number(), written.number());
  steps.reset_signals_and_session();
  const std::array<const char*, 4> words{"sh", "-c", line.c_str(), nullptr};
  require_call(::posix_spawn(&pid_, "/bin/sh", &steps.files, &steps.attributes, const_cast<char* const*>(words.data()),
                             environment_with(variables).data()),
               "/bin/sh");
  end_ = support::file_descriptor{static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0))};
}

/// Does not reap the process, so that its id, which is that of its group, stays reserved.
bool script_process::has_ended() const {
  siginfo_t about{};
  return ::waitid(P_PID, static_cast<id_t>(pid_), &about, WEXITED | WNOHANG | WNOWAIT) != 0 || about.si_pid != 0;
}

/// Reads once, since the process may write without end. One read empties a pipe of the usual size.
void script_process::read_output() {
  if (!pipe_) return;
  std::array<char, std::size_t{64} << 10U> piece;
  const ssize_t size = ::read(pipe_.number(), piece.data(), piece.size());
  if (size == 0) pipe_.reset();
  if (size > 0) output_.append(piece.data(), static_cast<std::size_t>(size));
  if (output_.size() > output_max) output_.erase(0, output_.size() - output_max);
}

bool script_process::wait(const std::function<artillery::time_point()>& deadline) {
  using std::chrono::milliseconds;
  const milliseconds look_interval{end_ ? 100 : 5};
  while (true) {
    const bool is_over = has_ended();
    read_output();
    const auto left = std::chrono::ceil<milliseconds>(deadline() - artillery::clock::now());
    if (is_over || left.count() <= 0) return is_over;
    std::array<pollfd, 2> both{{{end_.number(), POLLIN, 0}, {pipe_.number(), POLLIN, 0}}};
    ::poll(both.data(), both.size(), static_cast<int>(std::min(left, look_interval).count()));
  }
}

void script_process::signal(int number) const {
  if (pid_ != 0) ::kill(-pid_, number);
}

std::string script_process::finish() {
  if (pid_ == 0) return {};
  if (!has_ended()) signal(SIGKILL);
  const pid_t child = std::exchange(pid_, 0);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return "has an unknown result: " + std::generic_category().message(errno);
  }
  if (WIFSIGNALED(status)) return "was ended by signal " + std::to_string(WTERMSIG(status));
  return WEXITSTATUS(status) == 0 ? std::string{} : "failed with exit code " + std::to_string(WEXITSTATUS(status));
}

}  // namespace tool::agent
