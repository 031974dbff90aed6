#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <system_error>

// A forked child has copies of all descriptors. Its copies would keep locks and ports in use after the parent has
// exited, so a handler of `pthread_atfork` replaces them. Implemented in linux_forks.cpp. Thread-safe.

namespace artillery::net {

/// Returns a number that is higher in a forked child than in its parent.
[[nodiscard]] std::uint32_t fork_depth() noexcept;

/// A descriptor whose lock a forked child does not hold. The child gets an unlocked descriptor of the same file.
class process_lock {
public:
  /// The first two use `flock`. The others use `fcntl`, for the open file description.
  enum class kind : std::uint8_t { exclusive, shared, write, read };

  process_lock() = default;
  process_lock(const process_lock&) = delete;
  process_lock& operator=(const process_lock&) = delete;
  /// Releases the lock, if this process holds it.
  ~process_lock();

  /// Opens a file or directory like `openat`, without locking it. `directory` must stay open. Call it once.
  [[nodiscard]] std::error_code open(int directory, const std::string& name, int flags);
  /// Fails with `std::errc::device_or_resource_busy` if another object or process holds the lock.
  [[nodiscard]] std::error_code try_lock(kind how) noexcept;
  [[nodiscard]] int number() const noexcept { return number_; }

private:
  int number_ = -1;
  std::uint64_t id_ = 0;
};

/// For a child that continues its parent's work, such as a daemon: takes the locks that the parent has released.
/// Call it before each step, since the parent may exit at any time. Fails if a third process has taken one first.
[[nodiscard]] std::error_code take_over_locks() noexcept;

/// Registers sockets that a forked child cannot use. No thread forks while this object exists, so create the socket
/// within its lifetime. A socket can be closed without notice.
class socket_registration {
public:
  socket_registration() noexcept;

  /// A child loses the socket if another thread forks while the calling thread exists. Otherwise the child may be a
  /// daemon that continues to use it.
  void tie_to_thread(int socket) noexcept;
  /// Every child loses the socket.
  void tie_to_process(int socket) noexcept;

private:
  std::unique_lock<std::mutex> no_fork_;
};

}  // namespace artillery::net
