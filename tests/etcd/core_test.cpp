#include "etcd/core.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "base/random.hpp"
#include "etcd/calls.hpp"

using namespace etcd_test;
using namespace artillery::etcd;

namespace {

/// The core with the members A, B and C, in virtual time.
class played_core {
public:
  std::vector<http_request> sent;  ///< without the requests for releases
  std::vector<request_id> cancelled;
  std::map<call_id, table_reply> replies;

  void start(call_id id, const question& what = strings{"a"}) {
    core_.start(id, what, now_ + 2s, now_, out_);
    pass(0s);
  }
  void end(std::size_t request, http_result result) {
    result.id = sent.at(request).id;
    core_.on_result(result, now_, out_);
    pass(0s);
  }
  void answer(std::size_t request, int revision = 7, const std::string& rest = "", int cluster = 1) {
    end(request, {.status = 200,
                  .body = R"({"header":{"cluster_id":")" + std::to_string(cluster) + R"(","revision":")" +
                          std::to_string(revision) + "\"}" + rest + '}'});
  }
  void lack_leader(std::size_t request) {
    end(request, {.status = 503, .body = R"({"message":"etcdserver: no leader","code":14})"});
  }
  void refuse_connection(std::size_t request) { end(request, {.fault = http_fault::unreachable, .was_sent = false}); }

  /// Updates the core now, and then only when it asks for that.
  void pass(duration time) {
    const artillery::time_point until = now_ + time;
    for (auto next = core_.update(now_, out_); next <= until; next = core_.update(now_, out_)) now_ = next;
    now_ = until;
    for (const http_request& each : out_.requests) {
      if (!each.body.empty()) sent.push_back(each);
    }
    cancelled.insert(cancelled.end(), out_.cancelled.begin(), out_.cancelled.end());
    for (const auto& each : out_.replies) REQUIRE(replies.insert(each).second);
    out_ = {};
  }

  /// Returns the member of each request so far.
  [[nodiscard]] std::string members() const {
    std::string names;
    for (const http_request& each : sent) names += each.url.front();
    return names;
  }

private:
  core core_{{"A", "B", "C"}, "p/", 0};
  artillery::time_point now_{1h};
  output out_;
};

table_write one_change() {
  return {.changes = {{"a", "1"}}};
}

}  // namespace

TEST_CASE("a read that hangs also goes to the next member, which then gets the later calls", "[etcd]") {
  played_core etcd;
  etcd.start(1);
  etcd.pass(249ms);
  CHECK(etcd.members() == "A");
  etcd.pass(1ms);
  etcd.answer(1);
  CHECK_FALSE(etcd.replies.at(1).error);
  etcd.start(2, one_change());
  CHECK(etcd.members() == "ABB");
}

TEST_CASE("slow members get few reads at a time, and keep their connections", "[etcd]") {
  played_core etcd;
  for (call_id id = 0; id < 20; ++id) etcd.start(id);
  etcd.pass(2s);
  CHECK(etcd.members() == "AAAABBBBCCCC");
  CHECK_THAT(problem_of(etcd.replies.at(19)), Contains("A, B, C: no answer in time"));
  CHECK(etcd.cancelled.empty());

  // A late answer makes room for the newest call, but does not answer it.
  etcd.start(20);
  etcd.start(21);
  etcd.answer(0);
  CHECK(etcd.replies.size() == 20);
  etcd.answer(12);
  CHECK_FALSE(etcd.replies.at(21).error);
  etcd.pass(5s);
  CHECK(etcd.cancelled.size() == 11);
}

TEST_CASE("a read never takes the answer to an earlier one", "[etcd]") {
  played_core etcd;
  etcd.start(1);
  etcd.start(2);
  etcd.answer(0);
  CHECK(etcd.members() == "AA");
  CHECK_FALSE(etcd.replies.contains(2));
}

TEST_CASE("a read outlasts an election, and pauses between its attempts", "[etcd]") {
  played_core etcd;
  etcd.start(1);
  etcd.refuse_connection(0);
  etcd.lack_leader(1);
  etcd.lack_leader(2);
  CHECK(etcd.members() == "ABC");
  etcd.pass(50ms);
  CHECK(etcd.members() == "ABCB");
  SECTION("a leader is elected") {
    etcd.answer(3);
    CHECK_FALSE(etcd.replies.at(1).error);
  }
  SECTION("none is elected") {
    etcd.pass(2s);
    CHECK(etcd.replies.at(1).error == errc::timed_out);
    CHECK_THAT(etcd.replies.at(1).problem, Contains("etcd at A: unreachable") && Contains("etcd at B, C: ") &&
                                               Contains("no leader") && Contains("Start a majority"));
  }
}

TEST_CASE("a write goes to another member only if it was not sent", "[etcd]") {
  played_core etcd;
  etcd.start(1, one_change());
  etcd.refuse_connection(0);
  SECTION("no answer") {
    etcd.pass(2s);
  }
  SECTION("a broken connection") {
    etcd.end(1, {.fault = http_fault::broken});
  }
  SECTION("an error") {
    etcd.lack_leader(1);
  }
  CHECK(etcd.replies.at(1).error == errc::outcome_unknown);
  etcd.start(2, one_change());
  CHECK(etcd.members() == "ABC");
}

TEST_CASE("a revision that falls fails the open calls, unless the reads have overlapped", "[etcd]") {
  played_core etcd;
  etcd.start(1);
  etcd.start(2);
  etcd.answer(1, 9);
  etcd.answer(0, 8);
  CHECK_FALSE(etcd.replies.at(1).error);
  etcd.start(3);
  etcd.answer(2, 8);
  CHECK_THAT(problem_of(etcd.replies.at(3)), Contains("revision fell from 9 to 8"));
  CHECK(etcd.replies.at(3).error == errc::table_mismatch);
  etcd.start(4);
  etcd.answer(3, 8);
  CHECK_FALSE(etcd.replies.at(4).error);
}

TEST_CASE("all pages are read at the revision of the first, and from one cluster", "[etcd]") {
  played_core etcd;
  etcd.start(1, strings{});
  etcd.answer(0, 7, R"(,"more":true,"kvs":[{"key":"cC9h","mod_revision":"5"}])");
  CHECK(etcd.sent.at(1).body == encode_page("p/", {"a\0", 2}, 7).body);
  etcd.answer(1, 7, "", 2);
  CHECK_THAT(problem_of(etcd.replies.at(1)), Contains("another etcd cluster"));
}

TEST_CASE("the reads move to the next member each minute", "[etcd]") {
  played_core etcd;
  for (std::size_t call = 0; call < 4; ++call) {
    etcd.start(call);
    etcd.answer(call);
    etcd.pass(30s);
  }
  CHECK(etcd.members() == "AABB");
}

TEST_CASE("a call beyond the limit is refused at once", "[etcd]") {
  played_core etcd;
  for (call_id id = 0; id <= core::calls_max; ++id) etcd.start(id);
  CHECK(etcd.replies.size() == 1);
  CHECK(etcd.replies.at(core::calls_max).error == errc::would_overflow);
}

TEST_CASE("under random results, each call ends once and in time, and no write can arrive twice", "[etcd]") {
  const std::uint64_t seed = GENERATE(range(std::uint64_t{1}, std::uint64_t{51}));
  INFO("seed " << seed);
  artillery::detail::random random{seed};
  played_core etcd;
  call_id calls = 0;
  std::size_t ended = 0;
  std::set<std::string> arrived_writes;
  const auto end_request = [&](std::size_t request) {
    const std::uint64_t kind = random.below(4);
    const http_request& sent = etcd.sent[request];
    if (kind != 0 && sent.is_sent_once) CHECK(arrived_writes.insert(sent.body).second);
    if (std::ranges::count(etcd.cancelled, sent.id) != 0) return;
    if (kind == 0) etcd.refuse_connection(request);
    if (kind == 1) etcd.end(request, {.fault = http_fault::broken});
    if (kind >= 2) etcd.answer(request, static_cast<int>(random.between(5, 9)));
  };
  for (int step = 0; step < 60; ++step) {
    const std::uint64_t kind = random.below(5);
    if (kind <= 1) ++calls;
    if (kind == 0) etcd.start(calls);
    if (kind == 1) etcd.start(calls, table_write{.changes = {{"a", std::to_string(calls)}}});
    if (kind >= 2 && ended < etcd.sent.size()) end_request(ended++);
    etcd.pass(std::chrono::milliseconds{1U << random.below(10)});
  }
  etcd.pass(2s);
  CHECK(etcd.replies.size() == calls);
}
