#include "data_model/data_nodes.hpp"

namespace data_model {

TEST_CASE("reads by tag go to the replica that has the tag, and to another one when none has it", "[routing]") {
  data_nodes chain{3};
  chain.put("k", "v");
  const call_options in_zone = call_options{20s}.where(routing::tagged("zone", "b"));
  const auto answers = [&](std::size_t place) {
    const std::uint64_t before = data_nodes::metric(chain.at(place), "replication.queries");
    chain.run<objects_result>([&](auto done) { chain.at(0).async_scan({}, strong, {}, in_zone, done); });
    return data_nodes::metric(chain.at(place), "replication.queries") > before;
  };
  for (const std::size_t place : {std::size_t{1}, std::size_t{2}}) {
    REQUIRE_FALSE(chain.at(1).set_tags({{"zone", place == 1 ? "b" : "a"}}));
    REQUIRE_FALSE(chain.at(2).set_tags({{"zone", place == 2 ? "b" : "a"}}));
    REQUIRE(chain.eventually([&] { return answers(place); }));
    for (int i = 0; i < 5; ++i) CHECK(answers(place));
  }
  chain.kill(2);
  CHECK(chain.run<read_result>([&](auto done) { chain.at(0).async_read("k", strong, in_zone, done); }).found());
}

TEST_CASE("a watch waits at the replica that its options select", "[routing][watches]") {
  data_nodes chain{3};
  const auto open = [&](duration timeout) {
    const call_options options = call_options{timeout}.where(routing::to(chain.at(1).self().id));
    return chain.attempt<watch>([&](auto done) { chain.at(0).async_watch({}, options, done); });
  };
  CHECK(open(0s).error == errc::invalid_argument);
  ended<watch> opened = open(20s);
  REQUIRE_FALSE(opened.error);
  const pending<change_batch> first;
  opened.result.async_next(first);
  REQUIRE(chain.eventually([&] { return chain.at(1).status().replica.watches == 1; }));
  chain.put("k", "v");
  CHECK(chain.wait_for(first).result.changes.size() == 1);
}

}  // namespace data_model
