#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "catch.hpp"
#include "made_up_room.hpp"
#include "support/scratch_directory.hpp"

using Catch::Contains;
using made_up::command;
using nlohmann::json;

namespace {

std::size_t planted = 2;

/// A kind of simulation with two mutants. Every third seed finds the first one, and no seed finds the second.
simulator::room with_mistakes() {
  simulator::room room = made_up::room();
  room.mutants = {"seen", "unseen"};
  room.plant = [](std::size_t mutant) { planted = mutant; };
  room.run = [](std::uint64_t seed, const artillery::sim::run_options& options) {
    artillery::sim::run_result result = made_up::run(10, options);
    if (planted == 0 && seed % 3 == 0) result.violations.push_back("14 us: a card is missing");
    return result;
  };
  return room;
}

/// A folder whose file of known seeds has this text.
struct folder_with_notes {
  explicit folder_with_notes(const std::string& text) { std::ofstream{file} << text; }
  [[nodiscard]] std::string text() const {
    std::ifstream stream{file};
    return {std::istreambuf_iterator<char>{stream}, {}};
  }
  support::scratch_directory folder;
  std::string at = folder.file("");
  std::string file = folder.file("made-up.mutants.txt");
};

json tried(const folder_with_notes& notes, std::vector<std::string> more = {}) {
  std::vector<std::string> words{"mutants", "--mutant", "seen", "--folder", notes.at, "-o", "json"};
  words.insert(words.end(), more.begin(), more.end());
  const auto said = command(words, {with_mistakes()});
  REQUIRE(said.code == 0);
  return json::parse(said.out).at("trials").at(0);
}

}  // namespace

TEST_CASE("the mutants command reports which seed detected a mutant, and the violation", "[simulator]") {
  const auto said = command({"mutants", "--mutant", "seen", "-o", "json"}, {with_mistakes()});
  CHECK(said.code == 0);
  const json all = json::parse(said.out);
  CHECK(all.at("found") == 1);
  CHECK(all.at("unclean").empty());
  CHECK(all.at("trials").at(0).at("seeds") == 3);
  CHECK_THAT(all.at("trials").at(0).at("violation").get<std::string>(), Contains("a card is missing"));
}

TEST_CASE("the mutants command fails if no seed detects a mutant", "[simulator]") {
  const auto said = command({"mutants", "--seeds-max", "50"}, {with_mistakes()});
  CHECK(said.code == 1);
  CHECK_THAT(said.out, Contains("NOT FOUND") && Contains("sim mutants: mutants=2 found=1 "));
}

TEST_CASE("a mutant that is left to a dedicated test is listed, but only tried if requested by name", "[simulator]") {
  simulator::room room = with_mistakes();
  room.left_to_tests = {"unseen"};
  const auto said = command({"mutants"}, {room});
  CHECK(said.code == 0);
  CHECK_THAT(said.out, Contains("not run, since only a test finds it: unseen\n") && Contains("mutants=1 found=1 ") &&
                           Contains(" left_to_tests=1\n"));
  CHECK(json::parse(command({"mutants", "-o", "json"}, {room}).out).at("left_to_tests").at(0) == "unseen");
  const auto asked = command({"mutants", "--mutant", "unseen", "--seeds-max", "20"}, {room});
  CHECK(asked.code == 1);
  CHECK_THAT(asked.out, Contains("NOT FOUND") && Contains(" left_to_tests=0\n"));
}

TEST_CASE("the mutants command fails if a seed has a violation without any mutant", "[simulator]") {
  simulator::room unsound = with_mistakes();
  unsound.run = made_up::run;
  const auto said = command({"mutants", "--seeds-max", "50"}, {unsound});
  CHECK(said.code == 1);
  CHECK_THAT(said.out,
             Contains("made-up seed 5 fails without a mutant: ") && Contains("replay: ./dev sim made-up --seed 5\n"));
}

TEST_CASE("the mutants command fails for an unknown mutant, and in a build without mutants", "[simulator]") {
  const auto none = command({"mutants"});
  CHECK(none.code == 2);
  CHECK_THAT(none.err, Contains("built without mutants"));
  const auto other = command({"mutants", "--mutant", "other"}, {with_mistakes()});
  CHECK(other.code == 2);
  CHECK_THAT(other.err, Contains("there is no 'other'") && Contains("seen unseen"));
}

TEST_CASE("the known seed of a mutant is tried first", "[simulator]") {
  const folder_with_notes notes{"# what found them\n\nseen 99  # the first ones are slow\n"};
  CHECK(tried(notes).at("seeds") == 99);
  CHECK(tried(notes).at("known") == true);
  const auto said = command({"mutants", "--mutant", "seen", "--folder", notes.at}, {with_mistakes()});
  CHECK_THAT(said.out, !Contains("new seeds"));
}

TEST_CASE("if the known seed no longer detects its mutant, other seeds are tried and the new one is reported",
          "[simulator]") {
  const folder_with_notes notes{"seen 98\n"};
  CHECK(tried(notes).at("seeds") == 3);
  CHECK(tried(notes).at("known") == false);
  const auto said = command({"mutants", "--mutant", "seen", "--folder", notes.at}, {with_mistakes()});
  CHECK(said.code == 0);
  CHECK_THAT(said.out, Contains("new seeds, which --record writes to " + notes.at + "/made-up.mutants.txt:\n") &&
                           Contains("\n  seen 3\n"));
  CHECK(notes.text() == "seen 98\n");
}

TEST_CASE("a known seed above --seeds-max is not tried", "[simulator]") {
  const folder_with_notes notes{"seen 99\n"};
  CHECK(tried(notes, {"--seeds-max", "98"}).at("seeds") == 3);
  CHECK(tried(notes, {"--seeds-max", "99"}).at("seeds") == 99);
}

TEST_CASE("a mutant with a known seed still counts as not found if no seed detects it", "[simulator]") {
  const folder_with_notes notes{"unseen 3\n"};
  const auto said = command({"mutants", "--seeds-max", "20", "--folder", notes.at, "--record"}, {with_mistakes()});
  CHECK(said.code == 1);
  CHECK_THAT(said.out, Contains("NOT FOUND") && Contains("mutants=2 found=1 "));
  CHECK(notes.text() == "unseen 3\nseen 3\n");
}

TEST_CASE("the option --record updates the file of known seeds, and keeps its comments and other entries",
          "[simulator]") {
  const folder_with_notes notes{"# what found them\nseen 98\n\nunseen 5  # never\n"};
  tried(notes, {"--record"});
  CHECK(notes.text() == "# what found them\nseen 3\n\nunseen 5  # never\n");

  std::filesystem::remove(notes.file);
  tried(notes, {"--record"});
  CHECK_THAT(notes.text(), Catch::StartsWith("# Seeds of made-up ") && Catch::EndsWith("\nseen 3\n"));
  CHECK(tried(notes).at("known") == true);
}

TEST_CASE("an invalid line in the file of known seeds is rejected with its line number and the reason", "[simulator]") {
  struct wrong {
    const char* text;
    const char* said;
  };
  for (const wrong& one :
       {wrong{"seen 3\nother 4\n", ":2: made-up has no mutant 'other'; expected one of: seen unseen"},
        wrong{"seen\n", ":1: invalid line 'seen': expected a mutant and its seed, such as: name 17"},
        wrong{"seen -3\n", ":1: invalid line 'seen -3': expected a mutant and its seed, such as: name 17"},
        wrong{"seen 3 4\n", ":1: invalid line 'seen 3 4': expected a mutant and its seed, such as: name 17"},
        wrong{"# both\nseen 3\nseen 6\n", ":3: 'seen' already has a seed in line 2"}}) {
    const folder_with_notes notes{one.text};
    const auto said = command({"mutants", "--folder", notes.at, "--record"}, {with_mistakes()});
    CHECK(said.code == 2);
    CHECK(said.err == "sim: " + notes.at + "/made-up.mutants.txt" + one.said + "\n");
    CHECK(notes.text() == one.text);
  }
}
