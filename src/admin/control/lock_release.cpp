#include "admin/control/lock_release.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/inotify.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "net/file/file_descriptor.hpp"

namespace artillery::admin::control {

bool wait_for_release(const std::string& path, artillery::time_point deadline) {
  using std::chrono::milliseconds;
  const net::file_descriptor events{::inotify_init1(IN_CLOEXEC | IN_NONBLOCK)};
  const bool is_watched =
      events && ::inotify_add_watch(events.number(), path.c_str(), IN_CLOSE_WRITE | IN_DELETE_SELF | IN_ATTRIB) >= 0;
  if (!is_watched && errno == ENOENT) return true;
  // The lock may have been released before the watch began. Opened read-only, because closing it must not cause an
  // event.
  const net::file_descriptor probe{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  while (true) {
    if (!probe || ::flock(probe.number(), LOCK_EX | LOCK_NB) == 0) return true;
    const auto left = std::chrono::ceil<milliseconds>(deadline - artillery::clock::now());
    // Without a watch (this user may have no inotify instance left), the lock is tried again and again.
    const milliseconds pause = is_watched ? std::chrono::hours{1} : milliseconds{50};
    const auto patience = std::clamp<milliseconds>(left, milliseconds{0}, pause);
    pollfd one{is_watched ? events.number() : -1, POLLIN, 0};
    const int ready = ::poll(&one, 1, static_cast<int>(patience.count()));
    if (ready > 0) return true;
    if (left.count() <= 0 || (ready < 0 && errno != EINTR)) return false;
  }
}

}  // namespace artillery::admin::control
