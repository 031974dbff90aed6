#include <poll.h>
#include <signal.h>

#include <memory>
#include <string>
#include <vector>

#include "catch.hpp"
#include "notation.hpp"
#include "tool/processes.hpp"

// Tests `artillery lock` with real agents.

using tests::finished;
using tests::running_agent;

namespace {

/// `artillery lock job`, whose program prints the token, and then waits in a further process for the end of its input.
struct lock_holder {
  lock_holder(const running_agent& agent, const std::string& name, const std::string& time_to_live = "1m",
              const std::string& script = "echo $ARTILLERY_LOCK_TOKEN; cat; true")
      : remarks{agent.scratch().file(name)},
        process{{ARTILLERY_COMMAND, "lock", "job", "--ttl", time_to_live, "--socket", agent.socket(), "--", "/bin/sh",
                 "-c", script},
                remarks,
                demo::child::input::lines} {}

  /// Whether all processes that share the output have ended, or do so within ten seconds.
  [[nodiscard]] bool has_left_nothing() const {
    pollfd output{process.output(), 0, 0};
    return output.fd < 0 || ::poll(&output, 1, 10'000) == 1;
  }

  std::string remarks;
  demo::child process;
};

finished run_locked(const running_agent& agent, const std::string& wait, const std::vector<std::string>& program) {
  std::vector<std::string> words{"lock", "job", "--wait", wait, "--socket", agent.socket(), "--"};
  words.insert(words.end(), program.begin(), program.end());
  return tests::run_command(agent.scratch(), words);
}

}  // namespace

TEST_CASE("lock runs a program, returns its exit code, and releases the lock", "[tool][lock]") {
  const running_agent agent;
  const finished first =
      run_locked(agent, "0s", {"/bin/sh", "-c", R"(echo "$ARTILLERY_LOCK_KEY $0"; exit 42)", "[a,b]"});
  CHECK(first.code == 42);
  CHECK(first.out == "job [a,b]\n");
  CHECK(first.err.empty());
  CHECK(run_locked(agent, "0s", {"/no/such/program"}).code == 127);
  CHECK(agent.command({"get", "job"}).code == 6);
}

TEST_CASE("the next holder of a lock waits, and gets a higher token", "[tool][lock]") {
  const running_agent agent;
  lock_holder first{agent, "first"};
  const auto token = tool::parse_version(tests::next_line(first.process));
  REQUIRE(token);
  lock_holder second{agent, "second"};
  for (const char* wait : {"0s", "100ms"}) {
    const finished refused = run_locked(agent, wait, {"echo", "ran"});
    CHECK(refused.code == 4);
    CHECK(refused.out.empty());
  }
  CHECK_FALSE(second.process.take_line());
  first.process.end_input();
  CHECK(first.process.wait() == 0);
  CHECK((tool::parse_version(tests::next_line(second.process)) > token));
  second.process.signal(SIGTERM);
  CHECK(second.process.wait() == 128 + SIGTERM);
}

TEST_CASE("a lock without a program is held until the command is interrupted", "[tool][lock]") {
  const running_agent agent;
  demo::child holder{{ARTILLERY_COMMAND, "lock", "job", "--value", "me", "-o", "jsonl", "--socket", agent.socket()},
                     agent.scratch().file("holder")};
  CHECK_THAT(tests::next_line(holder), Catch::Contains("\"token\""));
  CHECK_THAT(agent.command({"get", "job"}).out, Catch::Contains("with a session  me"));
  holder.signal(SIGTERM);
  CHECK(holder.wait() == 0);
  CHECK(agent.command({"get", "job"}).code == 6);
}

TEST_CASE("a killed lock command releases its lock, and its program ends", "[tool][lock]") {
  const running_agent agent;
  lock_holder holder{agent, "holder", "1m", "echo held; exec cat"};
  (void)tests::next_line(holder.process);
  holder.process.signal(SIGKILL);
  CHECK(holder.has_left_nothing());
  CHECK(run_locked(agent, "10s", {"true"}).code == 0);
}

TEST_CASE("a lock command passes signals on to its program, and keeps the lock", "[tool][lock]") {
  const running_agent agent;
  const int number = GENERATE(SIGUSR1, SIGUSR2, SIGALRM);
  const std::string trap = "trap 'echo caught' " + std::to_string(number);
  lock_holder holder{agent, "holder", "1m", trap + "; exec 3<&0; cat <&3 & echo held; wait; wait"};
  (void)tests::next_line(holder.process);
  holder.process.signal(number);
  CHECK(tests::next_line(holder.process) == "caught");
  CHECK(agent.command({"get", "job"}).code == 0);
  holder.process.end_input();
  CHECK(holder.process.wait() == 0);
}

TEST_CASE("a lost lock ends the program and its descendants", "[tool][lock]") {
  running_agent agent;
  const std::string cause = GENERATE("deleted", "closed the connection", "no answer in time");
  lock_holder holder{agent, "holder", "3s", "trap '' TERM; echo held; cat; true"};
  (void)tests::next_line(holder.process);
  if (cause == "deleted") {
    REQUIRE(agent.command({"del", "job"}).code == 0);
  } else {
    agent.process().signal(cause == "no answer in time" ? SIGSTOP : SIGKILL);
  }
  CHECK(holder.process.wait() == 10);
  CHECK_THAT(tests::content_of(holder.remarks), Catch::Contains(cause));
  CHECK(holder.has_left_nothing());
}
