// Which records are in a chain whose log has branched (R15 of docs/replication.md).
#include "replication/branch_history.hpp"

#include "catch.hpp"

using artillery::replication::branch_history;

TEST_CASE("a branch leaves out the earlier records that its log lacked", "[replication][branches]") {
  const branch_history chain{{{10, {}, true}, {20, {15, 8}, false}}};
  const artillery::replication::version at_tail{25, 100};
  CHECK(chain.has_committed({}, at_tail));
  CHECK(chain.has_committed({15, 8}, at_tail));
  CHECK(chain.has_committed({20, 9}, at_tail));
  CHECK(!chain.has_committed({15, 9}, at_tail));
  CHECK(!chain.has_committed({16, 8}, at_tail));
  CHECK(!chain.has_committed({9, 1}, at_tail));
  CHECK(!chain.has_committed({26, 50}, at_tail));
  CHECK(!chain.has_committed({25, 101}, at_tail));
  CHECK(chain.history_begins() == 10);
}

TEST_CASE("a chain without branch points lacks the records of distant epochs", "[replication][branches]") {
  constexpr std::uint64_t far = 10 + artillery::replication::epoch_jump_min;
  CHECK(branch_history{}.has_committed({11, 5}, {far, 100}));
  CHECK(!branch_history{}.has_committed({10, 5}, {far, 100}));
  CHECK(branch_history{{{far, {10, 5}, true}}}.has_committed({10, 5}, {far, 100}));
}

TEST_CASE("a restored chain vouches only for the last epoch of its backup", "[replication][branches]") {
  branch_history chain;
  chain.add_restored(100, {7, 20});
  CHECK(chain.has_committed({7, 19}, {100, 50}));
  CHECK(!chain.has_committed({7, 21}, {100, 50}));
  CHECK(!chain.has_committed({6, 10}, {100, 50}));
  CHECK(chain.history_begins() == 100);
}

TEST_CASE("a record that was left out stays so when the oldest branch points are merged", "[replication][branches]") {
  branch_history chain;
  chain.add({10, {5, 8}, true});
  for (std::uint64_t epoch = 11; epoch < 1000; ++epoch) chain.add({epoch, {epoch - 1, epoch}, false});
  CHECK(chain.points().size() == artillery::replication::branch_points_max);
  CHECK(!chain.includes({5, 9}, 1000));
  CHECK(chain.includes({5, 8}, 1000));
  CHECK(chain.includes({900, 901}, 1000));
  CHECK(chain.history_begins() >= 10);
}
