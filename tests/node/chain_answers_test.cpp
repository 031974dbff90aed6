#include "node/procedures/chain_answers.hpp"

#include <string>
#include <vector>

#include "catch.hpp"

using namespace artillery;
using namespace artillery::detail;

namespace {

node_id numbered(std::uint64_t low) {
  return {0, low};
}

/// Answers that node 1 collects about a chain of epoch 5. Nodes 1 to `replicas` are replicas, nodes 1 to 3 are voters.
chain_answers answers_about(std::uint64_t replicas) {
  replication::view chain;
  chain.epoch = 5;
  for (std::uint64_t i = 1; i <= 3; ++i) {
    const replication::member one{{numbered(i), 1}, endpoint::v4(127, 0, 0, 1, 7000)};
    chain.voters.push_back(one);
    if (i <= replicas) chain.replicas.push_back(one);
  }
  return {chain, numbered(1)};
}

std::string missing_after(std::uint64_t replicas, const std::vector<std::string>& answers_of_2_and_3) {
  chain_answers all = answers_about(replicas);
  std::uint64_t from = 2;
  for (const std::string& each : answers_of_2_and_3) all.take(numbered(from++), each);
  return all.why_not_to_stop(3, chain_lives{{}, {}});
}

}  // namespace

TEST_CASE("the check before stopping a node asks every other replica and voter exactly once", "[node][lives]") {
  CHECK(answers_about(2).nodes() == std::vector{numbered(2), numbered(3)});
}

TEST_CASE("a node can be stopped safely if every replica confirms that it has a complete copy", "[node][lives]") {
  CHECK(missing_after(3, {"5", "5"}).empty());
  CHECK(missing_after(3, {"5", ""}).empty());  // nodes of the first release send an empty answer
}

TEST_CASE("no node can be stopped safely if another one does not answer, has restarted or uses another view",
          "[node][lives]") {
  CHECK_THAT(missing_after(3, {"5"}), Catch::Contains("does not answer"));
  CHECK_THAT(missing_after(3, {}), Catch::Contains("do not answer"));
  CHECK_THAT(missing_after(3, {"5", "0"}), Catch::Contains("needs a complete copy"));
  CHECK_THAT(missing_after(2, {"5", "0"}), Catch::Contains("needs a complete copy"));
  CHECK_THAT(missing_after(3, {"5", std::string{chain_answers::answer_of(5, true).text()}}),
             Catch::Contains("cannot write"));
  CHECK(missing_after(3, {"5", "4"}) == "the chain is changing");
  CHECK(missing_after(3, {"6", "5"}) == "the chain is changing");
}
