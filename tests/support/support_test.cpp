#include <poll.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <numeric>
#include <stdexcept>
#include <string>
#include <vector>

#include "catch.hpp"
#include "support/child_process.hpp"
#include "support/percentile.hpp"
#include "support/scratch_directory.hpp"

using support::child_process;

TEST_CASE("a program receives its variables and descriptors, and returns its exit code", "[support]") {
  const auto ends = support::make_pipe();
  auto shell = child_process::spawn({"sh", "-c", "printf $HOME; exit 3"},
                                    {.output = ends.writer.number(), .variables = {"HOME=x"}});
  REQUIRE(shell.wait().code == 3);
  char letter = 0;
  CHECK(::read(ends.reader.number(), &letter, 1) == 1);
  CHECK(letter == 'x');
}

TEST_CASE("only an isolated program does not inherit other descriptors", "[support]") {
  const bool is_isolated = GENERATE(false, true);
  const support::file_descriptor other{::dup(STDERR_FILENO)};
  const std::string path = "/proc/self/fd/" + std::to_string(other.number());
  const int code = child_process::spawn({"test", "-L", path}, {.is_isolated = is_isolated}).wait().code;
  CHECK(code == (is_isolated ? 1 : 0));
}

TEST_CASE("a child process runs until it receives a signal or loses its owner", "[support]") {
  auto child = child_process::fork(::pause);
  CHECK_FALSE(child.try_wait().has_value());
  child.signal(SIGKILL);
  CHECK(child.wait().signal == SIGKILL);
  CHECK(child.wait().code == 128 + SIGKILL);
  const pid_t destroyed = child_process::fork(::pause).pid();
  CHECK(::kill(destroyed, 0) != 0);
}

TEST_CASE("a fork ends with its parent", "[support]") {
  auto ends = support::make_pipe();
  auto parent = child_process::fork([&] {
    char ready = 0;
    auto orphan = child_process::fork([&] { return ::write(ends.writer.number(), &ready, 1) == 1 ? ::pause() : 1; });
    orphan.release();
    return ::read(ends.reader.number(), &ready, 1) == 1 ? 0 : 1;
  });
  ends.writer.reset();
  REQUIRE(parent.wait().code == 0);
  pollfd closed{ends.reader.number(), 0, 0};
  CHECK(::poll(&closed, 1, 10'000) == 1);
}

TEST_CASE("an exception in a fork leaves the objects of the parent alone", "[support]") {
  const support::scratch_directory scratch;
  auto child = child_process::fork([]() -> int { throw std::runtime_error{"on purpose"}; });
  CHECK(child.wait().code == 1);
  CHECK(std::filesystem::exists(scratch.path()));
}

TEST_CASE("a scratch directory is removed with its content unless it is kept", "[support]") {
  const bool is_kept = GENERATE(false, true);
  const support::scratch_directory outer;
  {
    support::scratch_directory inner{outer.path()};
    std::filesystem::create_directory(inner.file("content"));
    if (is_kept) inner.keep();
  }
  CHECK(std::filesystem::is_empty(outer.path()) != is_kept);
}

TEST_CASE("a percentile is the smallest value that is at least as large as that share of all", "[support]") {
  std::vector<int> hundred(100);
  std::iota(hundred.rbegin(), hundred.rend(), 1);
  CHECK(support::percentile(hundred, 0) == 1);
  CHECK(support::percentile(hundred, 0.99) == 99);
  CHECK(support::percentile(hundred, 1) == 100);
  CHECK(support::percentile<int>({7}, 0.99) == 7);
  CHECK(support::median(hundred) == 50);
  CHECK(support::median<int>({3, 1, 2}) == 2);
  CHECK(support::median<int>({}) == 0);
}
