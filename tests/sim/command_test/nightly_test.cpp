#include <sys/wait.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "catch.hpp"
#include "support/scratch_directory.hpp"

using Catch::Contains;

namespace {

/// Programs that print their arguments. They replace those that take hours.
class stand_ins {
public:
  stand_ins() {
    std::filesystem::create_directory(folder_.file("command"));
    write("artillery_explorer", R"(if [ "$1" = --list ]; then echo "small (quick): a bound"; echo "large: another";
else echo "sim explore: scope=$2 complete=yes"; fi)");
    write("command/artillery_mutants", R"(if [ "$1" = operations ]; then echo "sim $1: seeds=$4 violations=0"; exit; fi
echo "a line of a table"; echo "sim mutants: mutants=2 found=2")");
    write("command/artillery_simulator", R"(echo "sim $1: seeds=$4 violations=0 with $*")");
  }

  void write(const std::string& name, const std::string& script) const {
    const std::string file = folder_.file(name);
    std::ofstream{file} << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(file, std::filesystem::perms::owner_all);
  }

  struct outcome {
    int code = 0;
    std::string out;
  };
  [[nodiscard]] outcome nightly(const std::string& words) const {
    const std::string line = std::string{ARTILLERY_NIGHTLY} + " '" + folder_.file("") + "' " + words + " 2>&1";
    std::FILE* const pipe = ::popen(line.c_str(), "r");
    REQUIRE(pipe != nullptr);
    outcome said;
    for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) said.out += static_cast<char>(c);
    const int status = ::pclose(pipe);
    said.code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    return said;
  }

private:
  support::scratch_directory folder_;
};

}  // namespace

TEST_CASE("the summary of a nightly run covers exploration, mutants and every kind of simulation", "[simulator]") {
  const auto said = stand_ins{}.nightly("");
  CHECK(said.code == 0);
  const std::string summary = said.out.substr(said.out.find("==== sim nightly"));
  CHECK_THAT(summary, Contains("ok           sim explore: scope=small") && Contains("sim explore: scope=large") &&
                          Contains("ok           sim mutants: mutants=2 found=2"));
  for (const char* kind : {"membership", "maps", "discovery", "relays", "register", "views", "objects", "nodes",
                           "chains", "operations", "chain"}) {
    CHECK_THAT(summary, Contains("sim " + std::string{kind} + ": "));
  }
  CHECK_THAT(summary, Contains("chain --fresh --seeds 1000000\n"));
  CHECK_THAT(summary, Contains("sim nightly: parts=14 failed=0 out_of_time=0 seconds="));
}

TEST_CASE("a nightly run continues after a failed part, and exits with an error at the end", "[simulator]") {
  const stand_ins programs;
  programs.write("command/artillery_mutants",
                 R"([ "$1" = mutants ] || exit 0; echo "sim mutants: mutants=2 found=1"; exit 1)");
  const auto said = programs.nightly("");
  CHECK(said.code == 1);
  CHECK_THAT(said.out, Contains("FAILED       sim mutants: mutants=2 found=1\n"));
  CHECK_THAT(said.out,
             Contains("ok           sim chain: ") && Contains("sim nightly: parts=14 failed=1 out_of_time=0 "));
}

TEST_CASE("a nightly run divides its time budget among the parts, and reports those that ran out of time",
          "[simulator]") {
  const stand_ins programs;
  programs.write("command/artillery_simulator", R"(echo "sim $1: seeds=900 violations=0 with $*")");
  const auto said = programs.nightly("--within 10m");
  CHECK(said.code == 0);
  CHECK_THAT(said.out, Contains("out-of-time  sim chain: seeds=900 ") && Contains(" --within "));
  CHECK_THAT(said.out, Contains("sim nightly: parts=14 failed=0 out_of_time=10 "));
}

TEST_CASE("a nightly run rejects an invalid time budget and unknown options", "[simulator]") {
  const stand_ins programs;
  const auto budget = programs.nightly("--within soon");
  CHECK(budget.code == 2);
  CHECK_THAT(budget.out, Contains("--within: invalid value 'soon': expected ") && Contains("30m, 8h"));
  CHECK(programs.nightly("--seeds 3").code == 2);
}
