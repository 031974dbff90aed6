#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <map>
#include <new>
#include <optional>
#include <utility>

#include "net/file/file_descriptor.hpp"
#include "net/file/linux_file.hpp"
#include "net/host/forks.hpp"

namespace artillery::net {
namespace {

/// Shows whether a descriptor's number still refers to the same file or socket.
using inode_id = std::optional<std::pair<dev_t, ino_t>>;

inode_id inode_id_of(int descriptor) noexcept {
  struct stat about{};
  return ::fstat(descriptor, &about) == 0 ? inode_id{{about.st_dev, about.st_ino}} : std::nullopt;
}

pid_t own_thread_id() noexcept {
  return static_cast<pid_t>(::syscall(SYS_gettid));
}

struct registered_lock {
  int number = -1;
  inode_id inode;
  int directory = -1;  ///< with `name` and `flags`: opens the file again
  std::string name;
  int flags = 0;
  process_lock::kind how = process_lock::kind::exclusive;
  pid_t holder = 0;  ///< 0: not locked
};

struct registered_socket {
  inode_id inode;
  pid_t thread = 0;      ///< 0: tied to the process
  bool is_lost = false;  ///< for the child of the current fork
};

/// No call that waits for a disk runs under `mutex`, except in a child.
struct fork_registry {
  std::mutex mutex;
  std::map<std::uint64_t, registered_lock> locks;
  std::map<int, registered_socket> sockets;  ///< at most one entry for each descriptor number
  std::uint64_t last_lock = 0;
  std::atomic<std::uint64_t> forks{0};
  std::atomic<std::uint32_t> depth{0};
  std::atomic<bool> lacks_locks{false};

  static fork_registry& instance() noexcept;
  void before_fork() noexcept;
  void in_parent() noexcept;
  void in_child() noexcept;
  void add_socket(int socket, pid_t thread) noexcept;
};

fork_registry& fork_registry::instance() noexcept {
  // Never destroyed, since other threads may use it during the exit.
  alignas(fork_registry) static std::array<std::byte, sizeof(fork_registry)> storage;
  static fork_registry* const one = [] {
    auto* const made = new (storage.data()) fork_registry;
    // If this fails for lack of memory, a child keeps its copies. The locks still exclude others.
    ::pthread_atfork([] { instance().before_fork(); }, [] { instance().in_parent(); }, [] { instance().in_child(); });
    return made;
  }();
  return *one;
}

void fork_registry::before_fork() noexcept {
  mutex.lock();
  const pid_t process = ::getpid();
  const pid_t forking = own_thread_id();
  for (auto& [number, each] : sockets)
    each.is_lost = each.thread == 0 || (each.thread != forking && ::syscall(SYS_tgkill, process, each.thread, 0) == 0);
}

void fork_registry::in_parent() noexcept {
  ++forks;
  mutex.unlock();
}

/// Descriptors are replaced instead of closed, since the child's objects still own their numbers.
void fork_registry::in_child() noexcept {
  for (const auto& [id, each] : locks) {
    if (inode_id_of(each.number) != each.inode) continue;
    const file_descriptor unlocked{::openat(each.directory, each.name.c_str(), each.flags)};
    if (unlocked) ::dup3(unlocked.number(), each.number, O_CLOEXEC);
  }
  const file_descriptor unbound{sockets.empty() ? -1 : ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  for (const auto& [number, each] : sockets) {
    if (unbound && each.is_lost && inode_id_of(number) == each.inode) ::dup3(unbound.number(), number, O_CLOEXEC);
  }
  ++depth;
  lacks_locks = true;
  mutex.unlock();
}

void fork_registry::add_socket(int socket, pid_t thread) noexcept {
  try {
    if (const inode_id inode = inode_id_of(socket)) sockets[socket] = {inode, thread};
  } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch): the socket works, but a child keeps it
  }
}

std::error_code set_locked(int file, process_lock::kind how, bool is_locked) noexcept {
  using enum process_lock::kind;
  if (how == exclusive || how == shared) {
    const int type = how == exclusive ? LOCK_EX : LOCK_SH;
    if (::flock(file, is_locked ? type | LOCK_NB : LOCK_UN) == 0) return {};
  } else {
    const int type = how == write ? F_WRLCK : F_RDLCK;
    struct flock whole{};
    whole.l_type = static_cast<short>(is_locked ? type : F_UNLCK);
    whole.l_whence = SEEK_SET;
    if (::fcntl(file, F_OFD_SETLK, &whole) == 0) return {};
  }
  const bool is_taken = errno == EWOULDBLOCK || errno == EACCES;
  return is_taken ? std::make_error_code(std::errc::device_or_resource_busy) : last_file_error();
}

/// `getpgid` alone would count a zombie as running.
bool has_exited(pid_t process) noexcept {
  const file_descriptor handle{static_cast<int>(::syscall(SYS_pidfd_open, process, 0))};
  if (!handle) return ::getpgid(process) < 0 && errno == ESRCH;
  pollfd ended{handle.number(), POLLIN, 0};
  return ::poll(&ended, 1, 0) == 1;
}

}  // namespace

std::uint32_t fork_depth() noexcept {
  return fork_registry::instance().depth.load(std::memory_order_relaxed);
}

process_lock::~process_lock() {
  if (number_ < 0) return;
  fork_registry& all = fork_registry::instance();
  std::unique_lock guard{all.mutex};
  const auto entry = all.locks.extract(id_);
  guard.unlock();
  // Closing is not enough while a child of `posix_spawn`, which runs no handler, has the descriptor.
  if (entry.mapped().holder == ::getpid()) static_cast<void>(set_locked(number_, entry.mapped().how, false));
  ::close(number_);
}

std::error_code process_lock::open(int directory, const std::string& name, int flags) {
  constexpr mode_t owner_only = 0600;  // whoever can open the file can lock it
  constexpr int attempts_max = 16;
  fork_registry& all = fork_registry::instance();
  const bool is_directory = (flags & O_DIRECTORY) != 0;
  for (int attempt = 1;; ++attempt) {
    const std::uint64_t forks_before = all.forks;
    file_descriptor opened{::openat(directory, name.c_str(), flags | O_CLOEXEC, owner_only)};
    if (!opened) return last_file_error();
    registered_lock entry{.number = opened.number(),
                          .inode = inode_id_of(opened.number()),
                          .directory = is_directory ? opened.number() : directory,
                          .name = is_directory ? "." : name,
                          .flags = (flags | O_CLOEXEC) & ~O_CREAT};
    const std::lock_guard guard{all.mutex};
    if (all.forks != forks_before && attempt < attempts_max) continue;  // a child may share this descriptor
    id_ = ++all.last_lock;
    all.locks.emplace(id_, std::move(entry));
    number_ = opened.release();
    return {};
  }
}

// NOLINTNEXTLINE(readability-make-member-function-const): the registry has this object's state
std::error_code process_lock::try_lock(kind how) noexcept {
  if (const auto error = set_locked(number_, how, true)) return error;
  fork_registry& all = fork_registry::instance();
  const std::lock_guard guard{all.mutex};
  registered_lock& entry = all.locks.find(id_)->second;
  entry.how = how;
  entry.holder = ::getpid();
  return {};
}

std::error_code take_over_locks() noexcept {
  fork_registry& all = fork_registry::instance();
  if (!all.lacks_locks) return {};
  const std::lock_guard guard{all.mutex};
  const pid_t self = ::getpid();
  bool has_all = true;
  for (auto& [id, each] : all.locks) {
    if (each.holder == 0 || each.holder == self) continue;
    const bool must_be_free = has_exited(each.holder);
    const std::error_code error = set_locked(each.number, each.how, true);
    if (error && must_be_free) return error;
    if (!error) each.holder = self;
    has_all = has_all && !error;
  }
  all.lacks_locks = !has_all;
  return {};
}

socket_registration::socket_registration() noexcept : no_fork_{fork_registry::instance().mutex} {}

// NOLINTBEGIN(readability-convert-member-functions-to-static): they need the mutex that the object holds
void socket_registration::tie_to_thread(int socket) noexcept {
  fork_registry::instance().add_socket(socket, own_thread_id());
}

void socket_registration::tie_to_process(int socket) noexcept {
  fork_registry::instance().add_socket(socket, 0);
}
// NOLINTEND(readability-convert-member-functions-to-static)

}  // namespace artillery::net
