#include "net/file/locked_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <thread>

#include "catch.hpp"
#include "net/file/linux_file.hpp"
#include "net/host/forks.hpp"
#include "net/host/socket_calls.hpp"
#include "support/child_process.hpp"
#include "support/scratch_directory.hpp"

using artillery::net::locked_directory;
using artillery::net::open_file;

namespace {

/// Returns a child process that has called `first`, and now waits. It has copies of all descriptors of the test.
support::child_process forked_child(const std::function<void()>& first) {
  support::pipe_ends ready = support::make_pipe();
  char one = 0;
  auto child = support::child_process::fork([&] {
    first();
    return ::write(ready.writer.number(), &one, 1) == 1 ? ::pause() : 1;
  });
  ready.writer.reset();
  REQUIRE(::read(ready.reader.number(), &one, 1) == 1);
  return child;
}

struct place {
  support::scratch_directory scratch;
  std::string path = scratch.file("kept");

  [[nodiscard]] std::error_code open() const {
    locked_directory one;
    return one.open(path);
  }
};

/// Locks the directory in a process that forks, and then exits without destructors. Returns the result of `check`,
/// which the child calls after that.
bool holds_in_orphan(const place& at, const std::function<bool()>& check) {
  support::pipe_ends reaped = support::make_pipe();
  support::pipe_ends passed = support::make_pipe();
  char one = 0;
  auto parent = support::child_process::fork([&]() -> int {
    locked_directory owner;
    if (owner.open(at.path) || ::fork() != 0) ::_exit(0);
    reaped.writer.reset();
    const bool holds = ::read(reaped.reader.number(), &one, 1) == 0 && check();
    return holds && ::write(passed.writer.number(), &one, 1) == 1 ? 0 : 1;
  });
  parent.wait();
  reaped.writer.reset();
  passed.writer.reset();
  return ::read(passed.reader.number(), &one, 1) == 1;
}

}  // namespace

TEST_CASE("a directory is free again after its owner ended, although a child process inherited the lock",
          "[net][lock]") {
  const place at;
  std::optional<locked_directory> owner{std::in_place};
  REQUIRE_FALSE(owner->open(at.path));
  const auto child = forked_child([] {});
  CHECK(at.open() == std::errc::device_or_resource_busy);
  owner.reset();
  CHECK_FALSE(at.open());
}

TEST_CASE("a child process that destroys its copy of a locked directory leaves the lock to the parent", "[net][lock]") {
  const place at;
  std::optional<locked_directory> owner{std::in_place};
  REQUIRE_FALSE(owner->open(at.path));
  const auto child = forked_child([&] { owner.reset(); });
  CHECK(at.open() == std::errc::device_or_resource_busy);
}

TEST_CASE("a forked worker does not keep the directory of a killed process", "[net][lock]") {
  const place at;
  CHECK(holds_in_orphan(at, [&] { return !at.open(); }));
}

TEST_CASE("a daemon takes over the directory of its parent, unless another owner is first", "[net][lock]") {
  using artillery::net::take_over_locks;
  const place at;  // a new one for each section, since an orphan holds its lock until it has exited
  SECTION("the parent has exited") {
    CHECK(holds_in_orphan(at, [&] { return !take_over_locks() && at.open() == std::errc::device_or_resource_busy; }));
  }
  SECTION("another owner is first") {
    CHECK(holds_in_orphan(at, [&] {
      locked_directory other;
      return !other.open(at.path) && take_over_locks() == std::errc::device_or_resource_busy;
    }));
  }
  SECTION("the parent still runs") {
    locked_directory running_parent;
    REQUIRE_FALSE(running_parent.open(at.path));
    CHECK(support::child_process::fork([] { return take_over_locks().value(); }).wait().code == 0);
  }
}

TEST_CASE("a forked child keeps only the sockets of the thread that forks", "[net][lock]") {
  std::error_code error;
  const open_file socket{artillery::net::open_socket(AF_INET, SOCK_DGRAM, 0, error)};
  const auto family_in_child = [&] {
    auto child = support::child_process::fork([&] {
      int family = 0;
      socklen_t size = sizeof family;
      ::getsockopt(socket.handle(), SOL_SOCKET, SO_DOMAIN, &family, &size);
      return family;
    });
    return child.wait().code;
  };
  auto family = family_in_child();
  CHECK(family == AF_INET);
  std::thread{[&] { family = family_in_child(); }}.join();
  CHECK(family == AF_UNIX);
}

TEST_CASE("other users cannot read a directory that is created", "[net][lock]") {
  const place at;
  locked_directory mine;
  REQUIRE_FALSE(mine.open(at.path));
  CHECK((std::filesystem::status(at.path).permissions() & std::filesystem::perms::mask) ==
        std::filesystem::perms::owner_all);
}

TEST_CASE("a process of commit 27cdf93 and a later one exclude each other from a directory", "[net][lock]") {
  const place at;
  {
    locked_directory later;
    REQUIRE_FALSE(later.open(at.path));
    const open_file earlier{::open(at.path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    CHECK(::flock(earlier.handle(), LOCK_EX | LOCK_NB) != 0);
  }
  const open_file earlier{::open(at.path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  REQUIRE(::flock(earlier.handle(), LOCK_EX | LOCK_NB) == 0);
  CHECK(at.open() == std::errc::device_or_resource_busy);
}

// NFS passes only the lock on the file to the server.
TEST_CASE("a directory is in use if only its lock file is locked, as by a process on another machine", "[net][lock]") {
  const place at;
  REQUIRE_FALSE(at.open());
  const open_file lock{::open((at.path + "/lock").c_str(), O_RDWR | O_CLOEXEC)};
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  REQUIRE(::fcntl(lock.handle(), F_OFD_SETLK, &whole) == 0);
  CHECK(at.open() == std::errc::device_or_resource_busy);
}
