// When the batches for an engine are written, compared with the log of the replica.
// Asio comes before `using namespace`: `replication::query` would hide its function from the rest of a unity build.
#include <asio/any_io_executor.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "replication/map_engine.hpp"
#include "replication/reads/engine_barriers.hpp"
#include "replication/store/engine_queue.hpp"

using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

struct queue_with_engine {
  std::shared_ptr<map_engine> engine = std::make_shared<map_engine>();
  engine_store objects{engine};
  engine_buffer& buffer = *engine_buffer::of(objects);
  std::vector<kept_item> log;
  engine_queue queue{buffer, [this](const kept_item& what) { log.push_back(what); }};
  artillery::time_point now{1h};

  queue_with_engine() { buffer.end_batches_after(0ms); }

  void put(std::uint64_t seq) { objects.apply_committed("k", {.version = {1, seq}, .value = "v"}); }
  /// Ends a step, and writes the batch if there is one. `may_have`: newest record in the log on disk.
  bool step(std::uint64_t committed, std::optional<std::uint64_t> may_have) {
    const auto batch = queue.end_step({1, committed}, may_have, now);
    if (batch == nullptr) return false;
    buffer.write(*batch);
    queue.written();
    return true;
  }
};

}  // namespace

TEST_CASE("an engine gets a record only when the log on disk has it", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  CHECK_FALSE(one.step(5, 4));
  CHECK(one.objects.fetch("k").version.seq == 5);
  CHECK(one.engine->last_applied().seq == 0);
  CHECK(one.step(5, 5));
  CHECK(one.engine->last_applied().seq == 5);
}

TEST_CASE("an engine keeps what it has until the log on disk no longer needs it", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  REQUIRE(one.step(5, 5));
  one.objects.clear();
  one.put(7);
  CHECK_FALSE(one.step(7, std::nullopt));
  CHECK(one.engine->last_applied().seq == 5);
  CHECK_FALSE(one.objects.fetch("other").value.has_value());
  CHECK(one.step(7, 7));
  CHECK(one.engine->last_applied().seq == 7);
}

TEST_CASE("a batch that is in flight when the store is cleared does not clear the engine", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  REQUIRE(one.step(5, 5));
  one.put(6);
  const auto batch = one.queue.end_step({1, 6}, 6, one.now);
  one.objects.clear();
  one.buffer.write(*batch);
  CHECK(one.engine->last_applied().seq == 5);
}

TEST_CASE("a log begins anew only when the engine has dropped its earlier objects", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  REQUIRE(one.step(5, 5));
  one.objects.clear();
  one.queue.keep(kept_nothing{});
  kept_record first;
  first.record.seq = 1;
  one.queue.keep(first);
  CHECK(one.log.size() == 1);
  CHECK(one.step(0, 0));
  CHECK(one.engine->size() == 0);
  CHECK(one.log.size() == 2);
}

TEST_CASE("a checkpoint is complete in the log only when the engine has it", "[replication][engine]") {
  queue_with_engine one;
  one.queue.keep(kept_checkpoint{{1, 9}});
  one.put(8);
  one.queue.keep(kept_whole{});
  one.queue.keep(kept_mark{});
  CHECK(one.log.size() == 1);
  CHECK(one.step(9, 0));
  CHECK(one.engine->last_applied().seq == 9);
  REQUIRE(one.log.size() == 3);
  CHECK(std::holds_alternative<kept_whole>(one.log[1]));
}

TEST_CASE("a checkpoint that is dropped before the engine has it never becomes complete", "[replication][engine]") {
  queue_with_engine one;
  one.queue.keep(kept_checkpoint{{1, 9}});
  one.queue.keep(kept_whole{});
  one.queue.keep(kept_epoch{3});
  one.objects.clear();
  one.queue.keep(kept_nothing{});
  REQUIRE(one.log.size() == 4);  // the items are counted
  CHECK(std::holds_alternative<kept_mark>(one.log[1]));
  CHECK(std::holds_alternative<kept_epoch>(one.log[2]));
}

TEST_CASE("a batch that did not fit on the disk is written again later", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  const auto batch = one.queue.end_step({1, 5}, 5, one.now);
  REQUIRE(batch != nullptr);
  one.queue.disk_is_full(one.now);
  CHECK(one.queue.end_step({1, 5}, 5, one.now) == nullptr);
  CHECK(one.queue.next_deadline() == one.now + 1s);
  one.now += 1s;
  CHECK(one.queue.end_step({1, 5}, 5, one.now) == batch);
  CHECK(one.queue.is_disk_full());  // until it is written
  one.queue.written();
  CHECK_FALSE(one.queue.is_disk_full());
}

TEST_CASE("a barrier makes a batch due, and counts it only when it is written", "[replication][engine]") {
  queue_with_engine one;
  one.buffer.end_batches_after(1h);
  one.put(5);
  CHECK_FALSE(one.step(5, 5));
  one.queue.hurry({1, 5});
  CHECK_FALSE(one.step(5, 4));
  CHECK_FALSE(one.queue.reached(5));
  CHECK(one.step(5, 5));
  CHECK(one.queue.reached(6) == 6U);  // a record without effects
  CHECK(one.buffer.is_drained());

  one.objects.apply("k", {.version = {1, 7}, .value = "the tail may have committed this"});
  CHECK_FALSE(one.buffer.is_drained());
  one.objects.commit("k", 7);
  CHECK(one.queue.reached(7) == 5U);
}

TEST_CASE("no barrier passes while an engine has the objects of an earlier copy", "[replication][engine]") {
  queue_with_engine one;
  one.put(5);
  REQUIRE(one.step(5, 5));
  one.objects.clear();
  CHECK_FALSE(one.buffer.is_drained());
  CHECK_FALSE(one.queue.reached(0));
  one.queue.hurry({});
  CHECK(one.step(0, 0));
  CHECK(one.engine->size() == 0);
  CHECK(one.queue.reached(0) == 0U);
}

TEST_CASE("a barrier does not share a read that began before its call", "[replication][engine]") {
  const artillery::time_point now{1h};
  engine_barriers all;
  all.add(1, now + 1s);
  REQUIRE(all.begin_read(10, now));
  all.add(2, now + 1s);
  CHECK_FALSE(all.begin_read(11, now));
  all.end_read(5, now);
  CHECK(all.take_ended(4, now).empty());
  CHECK(all.take_ended(5, now) == engine_barriers::outcomes{{1, {}}});

  REQUIRE(all.begin_read(12, now));
  all.end_read(std::nullopt, now);
  CHECK_FALSE(all.begin_read(13, now));
  CHECK(all.begin_read(14, *all.next_deadline()));
  CHECK(all.take_ended(5, now + 1s) == engine_barriers::outcomes{{2, artillery::errc::timed_out}});
  CHECK_FALSE(all.next_deadline());
}
