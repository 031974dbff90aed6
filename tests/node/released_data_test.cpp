// Tests directories that nodes of released commits have written.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace node_world;

namespace {

std::string first_line(const std::string& file) {
  std::ifstream in{file};
  std::string line;
  std::getline(in, line);
  return line;
}

}  // namespace

TEST_CASE("nodes started with directories written by commit 27cdf93 keep their ids and votes", "[node][released]") {
  const support::scratch_directory scratch;
  world all;
  std::vector<watched*> nodes;
  for (const std::string name : {"a", "b", "c"}) {
    const std::string directory = scratch.file(name);
    std::filesystem::copy(RELEASED_DATA "/27cdf93/data/" + name, directory, std::filesystem::copy_options::recursive);
    node_config config = all.config(3);
    config.cluster = "kept";
    config.name = name;
    config.directory = directory;
    nodes.push_back(&all.start(config));
  }
  // Their objects were in memory only, and no node has a copy. So the chain begins again by itself.
  REQUIRE(all.until([&] {
    return std::all_of(nodes.begin(), nodes.end(), [](watched* one) {
      const auto chain = one->node->chain();
      return one->node->status().chain == chain_state::formed && chain && chain->replicas.size() == 3;
    });
  }));
  for (watched* one : nodes) {
    const node_status status = one->node->status();
    CHECK(to_string(status.id) == first_line(scratch.file(status.name) + "/node"));
    CHECK(one->last<chain_conflict>() == nullptr);
  }
}
