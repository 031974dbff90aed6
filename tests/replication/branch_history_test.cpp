// Which records are in a chain whose log has branched (R15 of docs/internals/replication.md).
#include "replication/chain/branch_history.hpp"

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

TEST_CASE("a log that went on before the votes were rolled back has parted from the chain", "[replication][branches]") {
  const artillery::replication::branch_point founding{10, {}, true};
  const branch_history before{{founding, {13, {12, 50}, false, 111}}};
  const branch_history again{{founding, {13, {12, 50}, false, 222}}};
  const branch_history straight{{founding}};
  CHECK(again.has_committed({15, 60}, {17, 100}));  // the versions do not show it
  CHECK(again.has_parted_from(before, {15, 60}));
  CHECK(again.has_parted_from(straight, {13, 51}));
  CHECK(straight.has_parted_from(before, {13, 51}));

  SECTION("a copy that is merely old has not") {
    CHECK(!again.has_parted_from(before, {12, 50}));
    CHECK(!again.has_parted_from(straight, {12, 40}));
    CHECK(!again.has_parted_from(again, {15, 60}));
  }
  SECTION("points that one of the two lists has lost do not count") {
    const artillery::replication::branch_point later{20, {19, 70}, false, 333};
    const branch_history whole{{founding, {13, {12, 50}, false, 111}, later}};
    CHECK(!whole.has_parted_from(branch_history{{later}}, {21, 80}));
    CHECK(!whole.has_parted_from(branch_history{}, {21, 80}));
  }
}
