#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "artillery/clock.hpp"
#include "net/file/file_descriptor.hpp"
#include "net/host/forks.hpp"

namespace artillery::admin::control {

/// The agent's listening Unix socket, with mode 0600, and a lock file beside it (`<path>.lock`). The lock distinguishes
/// a running agent from the files of a killed one. The destructor removes both files, except in a forked child.
class listener {
public:
  /// Throws `open_error` if an agent is running there (the text names its process), if the path is not a socket, or if
  /// a system call fails. Waits up to `patience` for an agent that is leaving. Error texts advise changing `setting`.
  explicit listener(const std::string& path, artillery::duration patience = {}, std::string setting = "path");
  listener(const listener&) = delete;
  listener& operator=(const listener&) = delete;
  ~listener();

  /// Releases the listening descriptor. This object still removes the files.
  [[nodiscard]] int release() noexcept { return socket_.release(); }
  /// Notes in the lock file that this agent is leaving, so that the next one waits for it.
  void say_leaving(bool is_leaving) const noexcept;

private:
  void lock(artillery::time_point until);
  void remove_stale() const;
  void bind();

  std::string setting_;
  std::string path_;
  std::string lock_path_;
  std::uint32_t fork_depth_ = net::fork_depth();
  std::optional<net::process_lock> lock_;
  net::file_descriptor socket_;
};

}  // namespace artillery::admin::control
