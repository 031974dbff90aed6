// What a replica finds on its disk, put together from the items that it kept.
#include "replication/storage/replay.hpp"

#include "artillery/replication/memory_store.hpp"
#include "catch.hpp"
#include "replication/storage/made_up_items.hpp"

using namespace storage_items;

namespace {

using all = std::vector<std::uint64_t>;
using objects = std::vector<std::string>;

struct read_items {
  memory_store into{1};
  std::uint64_t incarnation = 0;
  std::optional<restored> found;

  explicit read_items(std::vector<kept_item> items) {
    into.apply_committed("left over", held("left over", "1", 1).newest);
    replay reads{into};
    for (kept_item& each : items) reads.add(std::move(each));
    incarnation = reads.incarnation();
    found = reads.finish();
  }
};

}  // namespace

TEST_CASE("a replica finds its newest name and epoch, and its records in order", "[replication][storage]") {
  const read_items read{{kept_name{5}, kept_epoch{1}, kept_record{put(1, "a", "1")}, kept_name{9}, kept_epoch{3},
                         kept_record{put(2, "b", "2", 3)}, kept_mark{}}};
  REQUIRE(read.found);
  CHECK(read.incarnation == 9);
  CHECK(read.found->epoch == 3);
  CHECK(read.found->base.is_none());
  CHECK(numbers(read.found->records) == all{1, 2});
  CHECK(objects_in(read.into).empty());
}

TEST_CASE("the epoch of a new chain replaces the higher marker of a restored backup", "[replication][storage]") {
  const read_items read{{kept_name{5}, kept_epoch{1000}, kept_epoch{900}}};
  REQUIRE(read.found);
  CHECK(read.found->epoch == 900);
}

TEST_CASE("a complete checkpoint replaces all before it, and an incomplete one leaves nothing",
          "[replication][storage]") {
  const bool is_complete = GENERATE(true, false);
  std::vector<kept_item> items{kept_record{put(1, "old", "1")}, kept_nothing{}, kept_checkpoint{{1, 8}},
                               kept_part{{session(7, 8)}, {}}, kept_part{{}, {held("a", "1", 3), held("b", "2", 9)}}};
  if (is_complete) {
    items.emplace_back(kept_whole{});
    items.emplace_back(kept_record{put(9, "b", "2")});
  }
  const read_items read{std::move(items)};
  REQUIRE(read.found);
  CHECK(read.found->base.seq == (is_complete ? 8 : 0));
  CHECK(read.found->sessions.size() == (is_complete ? 1 : 0));
  CHECK(numbers(read.found->records) == (is_complete ? all{9} : all{}));
  CHECK(objects_in(read.into) == (is_complete ? objects{"a=1", "b=2"} : objects{}));
}

TEST_CASE("a copy says nothing new if everything before it is there", "[replication][storage]") {
  const bool is_complete = GENERATE(true, false);
  std::vector<kept_item> items{kept_record{put(1, "a", "1")}, kept_copy{{1, 1}, {session(7, 1)}},
                               kept_part{{}, {held("a", "1", 1)}}, kept_record{put(2, "a", "2")}};
  if (is_complete) items.emplace_back(kept_copied{});
  items.emplace_back(kept_record{put(3, "a", "3")});
  const read_items read{std::move(items)};
  REQUIRE(read.found);
  CHECK(read.found->base.is_none());
  CHECK(numbers(read.found->records) == all{1, 2, 3});
  CHECK(objects_in(read.into).empty());
}

TEST_CASE("a replica restarts from a copy whose predecessors were deleted", "[replication][storage]") {
  // The object "a" was copied before it was erased.
  const read_items read{{kept_name{5}, kept_epoch{1}, kept_copy{{1, 4}, {session(7, 4)}},
                         kept_part{{}, {held("a", "1", 2)}}, kept_record{erase(5, "a")},
                         kept_part{{}, {held("b", "1", 3)}}, kept_copied{}, kept_record{put(6, "b", "2")}}};
  REQUIRE(read.found);
  CHECK(read.found->base == version{1, 4});
  CHECK(read.found->sessions.size() == 1);
  CHECK(numbers(read.found->records) == all{5, 6});  // the replica applies them after the copy
  CHECK(objects_in(read.into) == objects{"a=1", "b=1"});
}

TEST_CASE("committed records are in the store, and only the others are kept in memory", "[replication][storage]") {
  record opens;
  opens.what = record::kind::open_session;
  opens.seq = 1;
  opens.epoch = 1;
  opens.session = 7;
  const read_items read{{kept_record{opens}, kept_record{put(2, "a", "1")}, kept_record{put(3, "b", "1")},
                         kept_committed{2}, kept_record{erase(4, "a")}, kept_record{put(5, "b", "2")},
                         kept_committed{4}, kept_record{put(6, "b", "3")}}};
  REQUIRE(read.found);
  CHECK(read.found->base == version{1, 4});
  CHECK(read.found->sessions.size() == 1);
  CHECK(numbers(read.found->records) == all{5, 6});
  CHECK(objects_in(read.into) == objects{"b=1"});
}

TEST_CASE("committed records wait for the end of the copy that they are in", "[replication][storage]") {
  // The object "a" was copied before it was erased, and "b" after it was changed.
  const read_items read{{kept_copy{{1, 4}, {}}, kept_record{erase(5, "a")}, kept_record{put(6, "b", "2")},
                         kept_committed{6}, kept_part{{}, {held("a", "1", 2), held("b", "3", 7)}},
                         kept_record{put(7, "b", "3")}, kept_copied{}}};
  REQUIRE(read.found);
  CHECK(read.found->base == version{1, 6});
  CHECK(numbers(read.found->records) == all{7});
  CHECK(objects_in(read.into) == objects{"b=3"});
}

TEST_CASE("a copy whose predecessors were deleted must be complete, unless something whole follows",
          "[replication][storage]") {
  const std::vector<kept_item> incomplete{kept_copy{{1, 4}, {}}, kept_part{{}, {held("a", "1", 2)}},
                                          kept_record{put(5, "a", "2")}};
  CHECK_FALSE(read_items{incomplete}.found);

  auto followed = incomplete;
  SECTION("by another copy") {
    followed.insert(followed.end(), {kept_copy{{1, 5}, {}}, kept_part{{}, {held("a", "2", 5)}}, kept_copied{}});
    const read_items read{followed};
    REQUIRE(read.found);
    CHECK(read.found->base.seq == 5);
    CHECK(read.found->records.empty());
    CHECK(objects_in(read.into) == objects{"a=2"});
  }
  SECTION("by a checkpoint") {
    followed.insert(followed.end(), {kept_checkpoint{{2, 9}}, kept_part{{}, {held("c", "3", 9)}}, kept_whole{}});
    const read_items read{followed};
    REQUIRE(read.found);
    CHECK(read.found->base.seq == 9);
    CHECK(objects_in(read.into) == objects{"c=3"});
  }
  SECTION("by the news that the replica holds nothing") {
    followed.emplace_back(kept_nothing{});
    const read_items read{followed};
    REQUIRE(read.found);
    CHECK(read.found->base.is_none());
    CHECK(objects_in(read.into).empty());
  }
}

TEST_CASE("records that a replica keeps again after the beginning of a copy count once", "[replication][storage]") {
  const std::vector<kept_item> copied{kept_copy{{1, 1}, {}}, kept_record{put(2, "a", "2")},
                                      kept_part{{}, {held("a", "1", 1)}}, kept_copied{}, kept_record{put(3, "a", "3")}};
  const read_items from_copy{copied};
  REQUIRE(from_copy.found);
  CHECK(numbers(from_copy.found->records) == all{2, 3});

  std::vector<kept_item> items{kept_record{put(1, "a", "1")}, kept_record{put(2, "a", "2")}};
  items.insert(items.end(), copied.begin(), copied.end());
  const read_items from_start{items};
  REQUIRE(from_start.found);
  CHECK(numbers(from_start.found->records) == all{1, 2, 3});
}

TEST_CASE("items that no replica keeps in this order are refused", "[replication][storage]") {
  const kept_part part{{}, {held("a", "1", 1)}};
  CHECK_FALSE(read_items{{kept_record{put(2, "a", "1")}}}.found);
  CHECK_FALSE(read_items{{kept_record{put(1, "a", "1")}, kept_record{put(3, "a", "1")}}}.found);
  CHECK_FALSE(read_items{{part}}.found);
  CHECK_FALSE(read_items{{kept_whole{}}}.found);
  CHECK_FALSE(read_items{{kept_copied{}}}.found);
  CHECK_FALSE(read_items{{kept_checkpoint{{1, 4}}, kept_record{put(6, "a", "1")}}}.found);
}

TEST_CASE("records between the parts of a checkpoint count once it is complete", "[replication][storage]") {
  std::vector<kept_item> items{kept_checkpoint{{1, 4}}, kept_record{put(5, "a", "new")},
                               kept_part{{}, {held("a", "old", 3), held("b", "new", 7)}},
                               kept_record{put(6, "b", "old")}};
  const read_items incomplete{items};
  REQUIRE(incomplete.found);
  CHECK(incomplete.found->base.is_none());
  CHECK(objects_in(incomplete.into).empty());

  items.emplace_back(kept_whole{});
  const read_items complete{items};
  REQUIRE(complete.found);
  CHECK(complete.found->base.seq == 6);
  CHECK(objects_in(complete.into) == objects{"a=new", "b=new"});
}

TEST_CASE("the backlog of a long log has the records near its end, and no gap", "[replication][storage]") {
  constexpr std::uint64_t size = std::uint64_t{1} << 30U;
  const bool has_late_record = GENERATE(true, false);
  memory_store into{1};
  replay reads{into};
  const auto commit = [&](std::uint64_t seq) {
    reads.add(kept_record{put(seq, "a", "1")});
    reads.add(kept_committed{seq});
  };
  commit(1);
  reads.note_progress(100, size);
  commit(2);
  reads.note_progress(size - 100, size);
  if (has_late_record) commit(3);
  const auto found = reads.finish();
  REQUIRE(found);
  CHECK(found->base.seq == (has_late_record ? 3 : 2));
  CHECK(found->recent.last() == found->base);
  CHECK(found->recent.knows({1, 2}));
  CHECK_FALSE(found->recent.knows({1, 1}));
}
