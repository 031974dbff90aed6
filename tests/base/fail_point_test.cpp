#include "artillery/fail_point.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <stdexcept>
#include <string>

#include "catch.hpp"
#include "support/child_process.hpp"

namespace fail_points = artillery::fail_points;

namespace {

bool sync_fails() {
  ARTILLERY_FAIL_POINT("test.sync", return true);
  return false;
}

void commit() {
  ARTILLERY_FAIL_POINT("test.commit");
}

void append(int file, const std::string& data) {
  ARTILLERY_TORN_WRITE("test.append", data.size(), [&](std::size_t part) {
    CHECK(::write(file, data.data(), part) == static_cast<ssize_t>(part));
  });
  CHECK(::write(file, data.data(), data.size()) == static_cast<ssize_t>(data.size()));
}

std::string outcomes(const std::string& text) {
  fail_points::set(text);
  std::string found;
  for (int i = 0; i < 40; ++i) found += sync_fails() ? 'x' : '.';
  fail_points::set("");
  return found;
}

/// Runs this program with the variable set. Returns its output, and its exit code in `code`.
std::string start_with(const std::string& variable, int& code) {
  const std::string program = "/proc/" + std::to_string(::getpid()) + "/exe";
  std::FILE* output =
      ::popen(("ARTILLERY_FAIL_POINTS='" + variable + "' " + program + " --list-tags 2>&1").c_str(), "r");
  REQUIRE(output != nullptr);
  std::string text;
  for (int letter = std::fgetc(output); letter != EOF; letter = std::fgetc(output)) text += static_cast<char>(letter);
  code = WEXITSTATUS(::pclose(output));
  return text;
}

/// Runs a function in a process of its own. Returns the signal that ended it, or 0.
template <class Function>
int signal_of(const Function& function) {
  auto child = support::child_process::fork([&] {
    function();
    return 0;
  });
  return child.wait().signal;
}

std::string refusal(const std::string& text) {
  try {
    fail_points::set(text);
  } catch (const std::invalid_argument& problem) {
    return problem.what();
  }
  return "accepted";
}

}  // namespace

TEST_CASE("a fail point does nothing until it is set") {
  CHECK(outcomes("") == std::string(40, '.'));
  commit();
}

TEST_CASE("a fail point returns the given error as often as it is told to") {
  fail_points::set("test.sync=2*error(ENOSPC)");
  errno = 0;
  CHECK(sync_fails());
  CHECK(errno == ENOSPC);
  CHECK(sync_fails());
  CHECK_FALSE(sync_fails());
  CHECK(fail_points::hits("test.sync") == 3);
  CHECK(fail_points::hits("test.commit") == 0);
  fail_points::set("");
}

TEST_CASE("a fail point acts after a number of hits") {
  CHECK(outcomes("test.sync=3*off->1*error(EIO)") == "...x" + std::string(36, '.'));
}

TEST_CASE("the same seed fails the same hits") {
  const std::string once = outcomes("seed=7;test.sync=25%error(EIO)");
  CHECK(once == outcomes("seed=7; test.sync=25%error(EIO)"));
  CHECK(once != outcomes("seed=8;test.sync=25%error(EIO)"));
  CHECK(once.find('x') != std::string::npos);
  CHECK(once.find('.') != std::string::npos);
  CHECK(outcomes("test.sync=0%error(EIO)") == std::string(40, '.'));
}

TEST_CASE("a crash ends the process as SIGKILL does") {
  fail_points::set("test.commit=1*off->crash");
  CHECK(signal_of([] { commit(); }) == 0);
  CHECK(signal_of([] {
          commit();
          commit();
        }) == SIGKILL);
  fail_points::set("");
}

TEST_CASE("a torn write leaves a part of the bytes and ends the process") {
  int ends[2];
  REQUIRE(::pipe(ends) == 0);
  fail_points::set("test.append=torn(4)");
  CHECK(signal_of([&] { append(ends[1], "0123456789"); }) == SIGKILL);
  fail_points::set("test.append=torn");
  CHECK(signal_of([&] { append(ends[1], "x"); }) == SIGKILL);  // fewer bytes than one are none
  fail_points::set("");
  char written[16];
  CHECK(::read(ends[0], written, sizeof written) == 4);
  ::close(ends[0]);
  ::close(ends[1]);
}

TEST_CASE("a delay takes at least its time") {
  fail_points::set("test.commit=delay(20)");
  const auto begin = std::chrono::steady_clock::now();
  commit();
  CHECK(std::chrono::steady_clock::now() - begin >= std::chrono::milliseconds{20});
  fail_points::set("");
}

TEST_CASE("wrong settings of fail points are refused with the reason and change nothing") {
  fail_points::set("test.sync=error(EIO)");
  CHECK(refusal("test.sink=crash") ==
        "there is no fail point 'test.sink'; there are: test.append, test.commit, test.sync");
  CHECK(refusal("test.sync") == "'test.sync': expected NAME=ACTION");
  CHECK(refusal("test.sync=crush") ==
        "'crush': expected crash, error(EIO), delay(MILLISECONDS), torn, torn(BYTES) or off");
  CHECK(refusal("test.sync=error(EOI)") == "'EOI': expected the name of an errno, such as EIO or ENOSPC");
  CHECK(refusal("test.sync=101%crash") == "'101': expected a percentage from 0 to 100");
  CHECK(refusal("test.sync=x*crash") == "'x': expected how many times to act");
  CHECK(refusal("test.sync=delay(-1)") == "'-1': expected a number");
  CHECK(refusal("seed=x;test.sync=crash") == "'seed=x': expected a number as the seed");
  CHECK(refusal("test.commit=error(EIO)") ==
        "the fail point 'test.commit' can crash and delay, but not return an error");
  CHECK(refusal("test.sync=torn") == "the fail point 'test.sync' is no torn write");
  CHECK(sync_fails());
  fail_points::set("");
}

TEST_CASE("the variable sets fail points at the start, lists them, and stops the program if it is wrong") {
  int code = 0;
  CHECK(start_with("list", code) ==
        "test.append crash delay torn\ntest.commit crash delay\ntest.sync crash delay error\n");
  CHECK(code == 0);
  CHECK(start_with("seed=5;test.sync=1%crash", code).starts_with("ARTILLERY_FAIL_POINTS: set, with seed=5\n"));
  CHECK(code == 0);
  CHECK(start_with("test.sync=1%crash", code).starts_with("ARTILLERY_FAIL_POINTS: set, with seed="));
  CHECK(start_with("test.sync=crush", code).starts_with("ARTILLERY_FAIL_POINTS: 'crush': expected crash"));
  CHECK(code == 2);
}
