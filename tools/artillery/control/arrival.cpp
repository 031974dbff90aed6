#include "control/arrival.hpp"

#include <poll.h>
#include <sys/inotify.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>

#include "exit_code.hpp"
#include "support/file_descriptor.hpp"

namespace tool::control {

namespace {

/// The closest existing directory above `path`.
std::string existing_directory(const std::string& path) {
  std::filesystem::path at = std::filesystem::path{path}.parent_path();
  std::error_code ignored;
  while (!at.empty() && at != at.root_path() && !std::filesystem::is_directory(at, ignored)) at = at.parent_path();
  return at.empty() ? "." : at.string();
}

/// Longest wait for a new file on the way to `path`. A socket file exists shortly before its agent listens, which no
/// event reports.
constexpr std::chrono::milliseconds look_interval{50};

void wait_for_change(const std::string& path, artillery::time_point deadline) {
  using std::chrono::milliseconds;
  const support::file_descriptor changes{::inotify_init1(IN_CLOEXEC | IN_NONBLOCK)};
  if (changes) ::inotify_add_watch(changes.number(), existing_directory(path).c_str(), IN_CREATE | IN_MOVED_TO);
  const auto left = std::chrono::ceil<milliseconds>(deadline - artillery::clock::now());
  pollfd one{changes.number(), POLLIN, 0};
  ::poll(&one, 1, static_cast<int>(std::clamp(left, milliseconds{0}, look_interval).count()));
}

}  // namespace

client connect_when_there(const std::string& path, artillery::time_point deadline) {
  while (true) {
    try {
      return client{path};
    } catch (const nobody_listens&) {
      if (artillery::clock::now() >= deadline) throw;
    }
    wait_for_change(path, deadline);
  }
}

}  // namespace tool::control
