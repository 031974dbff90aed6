// Tests how a node finds its id again, also after a power failure.
#include "node/io/node_directory.hpp"

#include <filesystem>
#include <fstream>
#include <string>

#include "artillery/error.hpp"
#include "artillery/node/directory.hpp"
#include "catch.hpp"
#include "net/no_descriptors.hpp"
#include "support/scratch_directory.hpp"

using artillery::node_id;
using artillery::detail::node_directory;

namespace {

/// A directory that node e9470ae4… of commit 27cdf93 has written.
struct released_directory {
  released_directory() {
    std::filesystem::copy(RELEASED_DATA "/27cdf93/data/a", path, std::filesystem::copy_options::recursive);
  }
  void write_id(const std::string& text) const { std::ofstream{path + "/node", std::ios::binary} << text; }
  void forget_vote() const { std::filesystem::remove_all(path + "/register"); }
  [[nodiscard]] std::string id_file() const {
    std::ifstream in{path + "/node", std::ios::binary};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

  support::scratch_directory scratch;
  std::string path = scratch.file("a");
  std::string id = "e9470ae4f595a452507718845d21b991";
};

}  // namespace

TEST_CASE("the migration of a lone node respects the files of its program", "[node][directory]") {
  const support::scratch_directory scratch;
  artillery::node_config config;
  config.directory = scratch.file("a");
  const std::filesystem::path path = config.directory;
  std::filesystem::create_directories(path / "private");
  std::string why;
  SECTION("a store beside the log keeps its path") {
    std::filesystem::create_directories(path / "alone/store");
    for (int starts = 0; starts < 2; ++starts) REQUIRE_FALSE(artillery::upgrade_directory(config, why));
    CHECK(std::filesystem::equivalent(path / "alone/store", path / "chain/store"));
  }
  SECTION("a link to a missing disk begins no empty chain") {
    std::filesystem::create_directory_symlink("../disk", path / "alone");
    CHECK(artillery::upgrade_directory(config, why));
    CHECK_THAT(why, Catch::Contains("Mount its disk"));
  }
}

TEST_CASE("a node whose id file was lost in a power failure takes its id from its vote", "[node][directory]") {
  const released_directory at;
  SECTION("the file is empty") {
    at.write_id("");
  }
  SECTION("the file is cut short") {
    at.write_id(at.id.substr(0, 9));
  }
  SECTION("the file has its size, but not its content") {
    at.write_id(std::string(33, '\0'));
  }
  SECTION("the file is missing") {
    std::filesystem::remove(at.path + "/node");
  }
  node_directory opened{at.path, {}};
  CHECK(opened.problem().empty());
  CHECK_FALSE(opened.keep_id());
  CHECK(to_string(opened.id()) == at.id);
  CHECK_THAT(opened.warning(), Catch::Contains("restored from its vote"));
  CHECK(at.id_file() == at.id + "\n");
}

TEST_CASE("a node whose id file was lost gets a new id if it has never voted", "[node][directory]") {
  const released_directory at;
  at.write_id("");
  at.forget_vote();
  node_directory opened{at.path, {}};
  CHECK(opened.problem().empty());
  CHECK_FALSE(opened.keep_id());
  CHECK_FALSE(opened.id().is_none());
  CHECK_THAT(opened.warning(), Catch::Contains(to_string(opened.id())));
  CHECK(at.id_file() == to_string(opened.id()) + "\n");
}

TEST_CASE("a node does not start if its id is lost and its vote belongs to another id or is damaged",
          "[node][directory]") {
  const released_directory at;
  at.write_id("");
  SECTION("another id") {
    CHECK_THAT((node_directory{at.path, node_id{1, 2}}.problem()), Catch::Contains("belongs to node " + at.id));
  }
  SECTION("a damaged vote") {
    std::ofstream{at.path + "/register/voter", std::ios::binary} << "artillery";
    CHECK_THAT((node_directory{at.path, {}}.problem()), Catch::Contains("its vote in 'register' cannot be read"));
  }
  CHECK(at.id_file().empty());
}

TEST_CASE("a node does not start if its id file holds something else", "[node][directory]") {
  const released_directory at;
  at.write_id("a shopping list\n");
  CHECK_THAT((node_directory{at.path, {}}.problem()), Catch::Contains("does not hold a node id"));
}

TEST_CASE("an id that could not be stored is stored when that is possible", "[node][directory]") {
  const support::scratch_directory scratch;
  node_directory made{scratch.file("new"), {}};
  const auto refused = [&] {
    const artillery::net::no_descriptors none;
    return made.keep_id();
  }();
  CHECK(refused == std::errc::too_many_files_open);
  CHECK(node_directory{scratch.file("new"), {}}.id() != made.id());
  CHECK_FALSE(made.keep_id());
  CHECK(node_directory{scratch.file("new"), {}}.id() == made.id());
}

TEST_CASE("a new directory keeps the id that it was given, without a warning", "[node][directory]") {
  const support::scratch_directory scratch;
  node_directory made{scratch.file("new"), node_id{1, 2}};
  CHECK(made.problem().empty());
  CHECK(made.warning().empty());
  CHECK_FALSE(made.keep_id());
  CHECK((node_directory{scratch.file("new"), {}}.id() == node_id{1, 2}));
}

TEST_CASE("of two nodes that start in one new directory, the second does not replace the id", "[node][directory]") {
  const support::scratch_directory scratch;
  node_directory first{scratch.file("a"), {}};
  node_directory second{scratch.file("a"), {}};
  REQUIRE_FALSE(first.keep_id());
  CHECK(second.keep_id() == std::errc::device_or_resource_busy);
  first.release();
  CHECK(second.keep_id() == artillery::errc::directory_in_use);
  CHECK(node_directory{scratch.file("a"), {}}.id() == first.id());
}

TEST_CASE("a directory keeps the genesis and the cluster of its chain", "[node][directory]") {
  const released_directory at;
  const node_directory opened{at.path, {}};
  CHECK(opened.joined() == artillery::detail::joined_chain{});
  const artillery::detail::joined_chain chain{7, GENERATE(std::string{"shop"}, std::string(255, 'x'), "a\ncluster b")};
  REQUIRE_FALSE(opened.writer_of(chain)());
  CHECK(opened.joined() == chain);
}
