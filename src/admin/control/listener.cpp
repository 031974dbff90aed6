#include "admin/control/listener.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <filesystem>
#include "admin/control/lock_release.hpp"
#include "admin/control/peer.hpp"
#include "admin/open_error.hpp"

namespace artillery::admin::control {

namespace {

/// A leaving agent appends this to its process id in the lock file.
constexpr const char* leaving = "leaving";

[[noreturn]] void fail(const std::string& what, int number = errno) {
  throw open_error{static_cast<std::errc>(number), what + ": " + std::generic_category().message(number)};
}

/// The content of the lock file.
std::string holder_of(int lock) {
  std::array<char, 32> text{};
  const ssize_t size = ::pread(lock, text.data(), text.size(), 0);
  return size > 0 ? std::string{text.data(), static_cast<std::size_t>(size)} : std::string{"unknown"};
}

/// The program may change its working directory while the files exist.
std::string absolute_path_of(const std::string& path) {
  std::error_code error;
  const auto whole = std::filesystem::absolute(path, error);
  return error ? path : whole.string();
}

bool same_file(int descriptor, const std::string& path) {
  struct stat opened{};
  struct stat named{};
  return ::fstat(descriptor, &opened) == 0 && ::lstat(path.c_str(), &named) == 0 && opened.st_ino == named.st_ino &&
         opened.st_dev == named.st_dev;
}

}  // namespace

listener::listener(const std::string& path, artillery::duration patience, std::string setting)
    : setting_{std::move(setting)}, path_{path}, lock_path_{absolute_path_of(path) + ".lock"} {
  constexpr std::size_t path_max = sizeof(sockaddr_un::sun_path) - 1;
  if (path.size() > path_max) {
    throw open_error{std::errc::filename_too_long, "the socket path '" + path + "' has " + std::to_string(path.size()) +
                                                       " bytes: expected 1 to " + std::to_string(path_max) +
                                                       "; choose a shorter " + setting_};
  }
  lock(artillery::clock::now() + patience);
  try {
    remove_stale();
    bind();
  } catch (const open_error&) {
    ::unlink(lock_path_.c_str());  // this process holds the lock
    throw;
  }
  path_ = absolute_path_of(path);
}

listener::~listener() {
  if (fork_depth_ != net::fork_depth()) return;
  ::unlink(path_.c_str());
  ::unlink(lock_path_.c_str());
}

void listener::say_leaving(bool is_leaving) const noexcept {
  const std::string text = std::to_string(::getpid()) + (is_leaving ? std::string{' '} + leaving : "");
  [[maybe_unused]] const ssize_t written = ::pwrite(lock_->number(), text.data(), text.size(), 0);
  [[maybe_unused]] const int cut = ::ftruncate(lock_->number(), static_cast<off_t>(text.size()));
}

void listener::lock(artillery::time_point until) {
  // The previous holder may remove the file after it was opened here and before it was locked. Then the lock protects
  // nothing: the path names another file, or none, and the loop tries again.
  constexpr int rounds_max = 16;
  for (int round = 0; round < rounds_max; ++round) {
    if (const auto error = lock_.emplace().open(AT_FDCWD, lock_path_, O_RDWR | O_CREAT | O_NOFOLLOW))
      fail("cannot open " + lock_path_, error.value());
    if (const auto error = lock_->try_lock(net::process_lock::kind::exclusive)) {
      if (error != std::errc::device_or_resource_busy) fail("cannot lock " + lock_path_, error.value());
      const std::string holder = holder_of(lock_->number());
      if (holder.ends_with(leaving) && wait_for_release(lock_path_, until)) {
        --round;  // `until` ends this
        continue;
      }
      throw open_error{std::errc::address_in_use,
                       "a node is already running at " + path_ + ", pid " + holder + "; choose another " + setting_};
    }
    if (!same_file(lock_->number(), lock_path_)) continue;
    const std::string pid = std::to_string(::getpid());
    if (::ftruncate(lock_->number(), 0) != 0 || ::pwrite(lock_->number(), pid.data(), pid.size(), 0) < 0)
      fail("cannot write to " + lock_path_);
    return;
  }
  throw open_error{std::errc::address_in_use,
                   "cannot lock " + lock_path_ + ": other agents keep starting and stopping there. Try again"};
}

void listener::remove_stale() const {
  struct stat found{};
  if (::lstat(path_.c_str(), &found) != 0) {
    if (errno == ENOENT) return;
    fail("cannot access " + path_);
  }
  if (!S_ISSOCK(found.st_mode))
    throw open_error{std::errc::file_exists,
                     path_ + " exists and is not a socket; remove it, or choose another " + setting_};
  // No agent holds the lock, but another program may listen here.
  net::file_descriptor probe{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (!probe) fail("cannot create a socket");
  const sockaddr_un address = address_of(path_);
  if (::connect(probe.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 || errno == EAGAIN) {
    const auto peer = peer_of(probe.number());
    throw open_error{std::errc::address_in_use, "another program listens at " + path_ + ", pid " +
                                                    (peer ? std::to_string(peer->pid) : std::string{"unknown"}) +
                                                    "; choose another " + setting_};
  }
  if (errno != ECONNREFUSED) fail("cannot check whether a program listens at " + path_);
  if (::unlink(path_.c_str()) != 0) fail("cannot remove the stale socket " + path_);
}

void listener::bind() {
  constexpr int backlog = SOMAXCONN;
  socket_ = net::file_descriptor{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (!socket_) fail("cannot create a socket");
  // Done before the file exists, so that other users can never connect.
  if (::fchmod(socket_.number(), 0600) != 0) fail("cannot set the mode of the socket");
  const sockaddr_un address = address_of(path_);
  if (::bind(socket_.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    fail("cannot bind the socket " + path_);
  if (::listen(socket_.number(), backlog) != 0) fail("cannot listen at " + path_);
}

}  // namespace artillery::admin::control
