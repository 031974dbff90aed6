// Session tokens: reads never go back in time when another replica answers, and lost writes are reported.
#include <chrono>
#include <optional>

#include "artillery/replication/session_token.hpp"
#include "catch.hpp"
#include "replication/chain/log.hpp"
#include "simulated_chain.hpp"
#include "simulated_healing_chain.hpp"

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

namespace {

read_result counting(const version& as_of, bool committed) {
  read_result result;
  result.as_of = as_of;
  result.committed = committed;
  return result;
}

log_entry of_version(const version& which) {
  record made;
  made.epoch = which.epoch;
  made.seq = which.seq;
  return {.record = made, .arrived = {}, .waiting = {}};
}

/// A chain in which only the head has a certain write, and a session that has read it there.
class seen_at_the_head {
public:
  explicit seen_at_the_head(std::size_t length) : chain{length} {
    chain.put("k", "old");
    chain.world.cut(chain.host(0), chain.host(1));
    written = chain.begin_put("k", "new", 20ms);  // it ends before a new head could get a retry
    chain.world.run_for(20ms);
    const auto seen = chain.read_after({}, "k", eventual, routing::to(chain.node(0)));
    REQUIRE(seen.result.value == bytes{"new"});
    CHECK_FALSE(seen.result.committed);
    token.include(seen.result);
  }

  void head_is_lost() {
    chain.crash(0);
    chain.world.mend(chain.host(0), chain.host(1));
    REQUIRE(chain.becomes({1, 2}));
    chain.world.run_for(500ms);
  }

  simulated_healing_chain chain;
  session_token token;
  request_id written = 0;
};

}  // namespace

TEST_CASE("a session token keeps the highest committed and uncommitted positions of its operations",
          "[replication][tokens]") {
  session_token token;
  CHECK(token.none());
  token.include(write_result{true, {1, 5}});
  CHECK(token == session_token{{1, 5}, {}});
  token.include(counting({1, 3}, true));
  CHECK(token == session_token{{1, 5}, {}});
  token.include(counting({1, 9}, false));
  CHECK(token == session_token{{1, 5}, {1, 9}});
  SECTION("a later write in the same epoch confirms an uncommitted position") {
    token.include(write_result{true, {1, 10}});
    CHECK(token == session_token{{1, 10}, {}});
  }
  SECTION("a write in a later epoch does not confirm it, since that record may be lost") {
    token.include(write_result{true, {2, 10}});
    CHECK(token == session_token{{2, 10}, {1, 9}});
  }
  SECTION("a committed read that reflects the whole token confirms it") {
    token.include(counting({2, 9}, true));
    CHECK(token == session_token{{2, 9}, {}});
  }
  SECTION("a write that failed because the object is absent changes nothing") {
    token.include(write_result{false, {}});
    CHECK(token == session_token{{1, 5}, {1, 9}});
  }
}

TEST_CASE("a log knows the epoch in which a sequence number was assigned, also for dropped records",
          "[replication][tokens]") {
  replication::log records;
  records.restart({2, 4});  // position of a checkpoint
  for (const version& each : {version{2, 5}, version{4, 6}, version{4, 7}, version{6, 8}}) {
    records.append(of_version(each));
  }
  while (records.size() > 1) records.commit_front();
  CHECK(records.was_assigned_by(5, 2) == true);
  CHECK(records.was_assigned_by(6, 3) == false);
  CHECK(records.was_assigned_by(7, 4) == true);
  CHECK(records.was_assigned_by(8, 5) == false);
  CHECK(records.was_assigned_by(3, 2) == true);  // not after the checkpoint's last record
  CHECK(records.was_assigned_by(3, 1) == std::nullopt);
}

TEST_CASE("an eventual read with a session token waits at a replica that lacks the records of the token",
          "[replication][tokens]") {
  simulated_chain chain{3};
  chain.put("k", "old");
  chain.hold(0);
  const auto write = chain.begin_write(write::put("k", "new"));
  chain.run(20ms);
  const auto seen = chain.read("k", eventual, 0);
  REQUIRE(seen.value() == "new");
  session_token token;
  token.include(seen.result);
  CHECK(chain.read("k", eventual, 2).value() == "old");
  const auto later = chain.begin_read("k", eventual, 2, {}, token);
  chain.run(50ms);
  CHECK_FALSE(chain.answered(later));
  chain.release(0);
  CHECK(chain.end_read(later).value() == "new");
  CHECK_FALSE(chain.end_write(write).error);
}

TEST_CASE("a session reads its own writes at every replica", "[replication][tokens]") {
  simulated_chain chain{3};
  chain.put("k", "old");
  session_token token;
  token.include(chain.put("k", "new").result);
  for (const std::size_t replica : {0U, 1U, 2U}) {
    const auto read = chain.begin_read("k", bounded(1h), replica, {}, token);
    CHECK(chain.end_read(read).value() == "new");
  }
}

TEST_CASE("a strong read with a session token waits until the record that the session has read is committed",
          "[replication][tokens]") {
  simulated_chain chain{3};
  chain.put("k", "old");
  chain.hold(1);
  (void)chain.begin_write(write::put("k", "new"));
  chain.run(20ms);
  session_token token;
  token.include(chain.read("k", eventual, 0).result);
  CHECK(chain.read("k", strong, 0).value() == "old");
  for (const std::size_t replica : {0U, 1U, 2U}) {
    const auto read = chain.begin_read("k", strong, replica, {}, token);
    chain.run(30ms);
    CHECK_FALSE(chain.answered(read));
  }
  const auto impatient = chain.begin_read("k", strong, 1, 30ms, token);
  CHECK(chain.end_read(impatient).error == errc::timed_out);
  chain.release(1);
  const auto read = chain.end_read(chain.begin_read("k", strong, 1, {}, token));
  CHECK(read.value() == "new");
  CHECK(read.result.committed);
}

TEST_CASE("a session token is reported as void if the write that it reflects was lost with the head",
          "[replication][tokens]") {
  seen_at_the_head session{3};
  session.head_is_lost();
  SECTION("the new head reports it at once") {
    const auto read = session.chain.read_after(session.token, "k", eventual);
    CHECK(read.error == errc::token_void);
  }
  SECTION("another replica that cannot decide answers not_head") {
    const auto read = session.chain.read_after(session.token, "k", eventual, routing::to(session.chain.node(2)));
    CHECK(read.error == errc::not_head);
  }
  SECTION("every replica reports it once another write has the same sequence number") {
    session.chain.put("other", "write");
    for (const std::size_t node : {1U, 2U}) {
      for (const consistency& level : {strong, bounded(1h), eventual}) {
        const auto read = session.chain.read_after(session.token, "k", level, routing::to(session.chain.node(node)));
        CHECK(read.error == errc::token_void);
      }
    }
  }
  CHECK(session.chain.read_after({}, "k", strong).result.value == bytes{"old"});
}

TEST_CASE("a session token stays valid if the write that it reflects survives the failure of the head",
          "[replication][tokens]") {
  simulated_healing_chain chain{3};
  chain.put("k", "old");
  chain.world.cut(chain.host(1), chain.host(2));
  const auto written = chain.begin_put("k", "new");
  chain.world.run_for(20ms);
  session_token token;
  token.include(chain.read_after({}, "k", eventual, routing::to(chain.node(0))).result);
  REQUIRE(token.seen() == version{chain.newest().epoch, token.seen().seq});
  chain.crash(0);
  chain.world.mend(chain.host(1), chain.host(2));
  REQUIRE(chain.becomes({1, 2}));
  CHECK(chain.written(written));
  for (const std::size_t node : {1U, 2U}) {
    const auto read = chain.read_after(token, "k", eventual, routing::to(chain.node(node)));
    CHECK(read.result.value == bytes{"new"});
    token.include(read.result);
  }
  CHECK(token.seen().none());
}

TEST_CASE("a replica that was cut off rejects reads whose session token is newer than its copy",
          "[replication][tokens]") {
  simulated_healing_chain chain{3};
  chain.put("k", "old");
  chain.world.isolate(chain.host(2));
  chain.on_question = [](std::size_t node, const auto&) -> simulated_healing_chain::delay {
    return node == 2 ? std::nullopt : simulated_healing_chain::delay{1ms};
  };
  REQUIRE(chain.becomes({0, 1}));
  chain.put("k", "new");
  session_token token;
  token.include(chain.read_after({}, "k", strong).result);
  // The replica is cut off and still has the old view. Its own process sends these reads.
  CHECK(chain.read_here_after({}, "k", eventual, 2).result.value == bytes{"old"});
  CHECK(chain.read_here_after(token, "k", eventual, 2).error == errc::not_serving);
}
