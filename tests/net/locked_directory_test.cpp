#include "net/file/locked_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <optional>

#include "catch.hpp"
#include "net/file/linux_file.hpp"
#include "tool/scratch_directory.hpp"

using artillery::net::locked_directory;
using artillery::net::open_file;

namespace {

/// A child process without a program of its own. It has copies of all descriptors of the test.
class forked_child {
public:
  /// The child calls `first`, then waits until this object is destroyed.
  template <class Function>
  explicit forked_child(Function first) {
    std::array<int, 2> ready{};
    REQUIRE(::pipe2(ready.data(), O_CLOEXEC) == 0);
    REQUIRE(::pipe2(end_.data(), O_CLOEXEC) == 0);
    process_ = ::fork();
    if (process_ == 0) {
      ::close(end_[1]);
      first();
      char one = 0;
      static_cast<void>(::write(ready[1], &one, 1));
      static_cast<void>(::read(end_[0], &one, 1));
      ::_exit(0);
    }
    REQUIRE(process_ > 0);
    ::close(ready[1]);
    char one = 0;
    const bool is_ready = ::read(ready[0], &one, 1) == 1;
    ::close(ready[0]);
    REQUIRE(is_ready);
  }
  forked_child(const forked_child&) = delete;
  forked_child& operator=(const forked_child&) = delete;
  ~forked_child() {
    ::close(end_[1]);
    ::close(end_[0]);
    ::waitpid(process_, nullptr, 0);
  }

private:
  std::array<int, 2> end_{};
  pid_t process_ = -1;
};

struct place {
  tests::scratch_directory scratch;
  std::string path = scratch.file("kept");

  [[nodiscard]] std::error_code open() const {
    locked_directory one;
    return one.open(path);
  }
};

}  // namespace

TEST_CASE("a directory is free again after its owner ended, although a child process inherited the lock",
          "[net][lock]") {
  const place at;
  std::optional<locked_directory> owner{std::in_place};
  REQUIRE_FALSE(owner->open(at.path));
  const forked_child child{[] {}};
  CHECK(at.open() == std::errc::device_or_resource_busy);
  owner.reset();
  CHECK_FALSE(at.open());
}

TEST_CASE("a child process that destroys its copy of a locked directory leaves the lock to the parent", "[net][lock]") {
  const place at;
  std::optional<locked_directory> owner{std::in_place};
  REQUIRE_FALSE(owner->open(at.path));
  const forked_child child{[&] { owner.reset(); }};
  CHECK(at.open() == std::errc::device_or_resource_busy);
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
