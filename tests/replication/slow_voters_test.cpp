// Changes of the view while voters are dead, or have slow disks.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "catch.hpp"
#include "replication/small_quorum.hpp"

namespace artillery::replication {
namespace {

using namespace std::chrono_literals;

/// Three voters, whose processes all know the first view. Process 3 is a spare.
struct running_quorum : small_quorum {
  running_quorum() : small_quorum{4}, known{found(0, {}).first} {
    for (std::size_t i = 0; i < 3; ++i) REQUIRE(read_at_once(i) == known.epoch);
  }

  std::uint64_t read_at_once(std::size_t i) {
    core(i).ask(replica(i).id, authority_read{1}, now, at(i));
    pass({});
    const auto answer = take<authority_answer>(i);
    return answer ? std::get<authority_view>(*answer).newest.view.epoch : 0;
  }
  void propose(std::size_t i) {
    view next = known;
    ++next.epoch;
    core(i).ask(replica(i).id, authority_cas{2, known.epoch, next}, now, at(i));
    pass({});
  }
  bool has_chosen(std::size_t i) {
    const auto answer = take<authority_answer>(i);
    return answer && std::get<authority_cas_done>(*answer).what == authority_cas_done::outcome::chosen;
  }
  /// Lets the disk of voter 1 finish this many writes, one after another.
  void write_slowly(int count, duration each) {
    for (int i = 0; i < count; ++i) {
      pass(each);
      REQUIRE_FALSE(at(1).writes.empty());
      const operation oldest = at(1).writes.front();
      at(1).writes.pop_front();
      core(1).completed(oldest, {}, now, at(1));
    }
    pass({});
  }

  view known;
};

TEST_CASE("a view is chosen without a timer, and learned without a write, whichever voter fails",
          "[replication][register]") {
  running_quorum voters;
  SECTION("a voter is dead") {
    voters.stop(2);
  }
  SECTION("the proposer's disk hangs") {
    voters.at(0).disk_hangs = true;
  }
  SECTION("the reader's disk hangs") {
    voters.at(1).disk_hangs = true;
  }
  voters.propose(0);
  CHECK(voters.has_chosen(0));
  for (std::size_t i = 0; i < 3; ++i) voters.at(i).disk_hangs = true;
  CHECK(voters.read_at_once(1) == voters.known.epoch + 1);
}

TEST_CASE("two voters that disagree do not wait for a dead one", "[replication][register]") {
  running_quorum voters;
  auto away = std::exchange(voters.at(0).core, std::nullopt);
  for (int i = 0; i < 3; ++i) voters.known = voters.step(2, voters.known);
  voters.at(0).core = std::move(away);
  voters.stop(2);
  SECTION("in a read") {
    CHECK(voters.read_at_once(1) == voters.known.epoch);
  }
  SECTION("in a ballot that only one of them refuses") {
    voters.propose(0);
    CHECK(voters.has_chosen(0));
  }
}

TEST_CASE("a proposal waits for a slow disk that its majority needs", "[replication][register]") {
  running_quorum voters;
  voters.stop(2);
  voters.at(1).disk_hangs = true;
  voters.propose(0);
  SECTION("it takes two writes") {
    voters.write_slowly(2, 9s);
    CHECK(voters.has_chosen(0));
  }
  SECTION("a competing proposal adds at most two") {
    voters.propose(1);
    for (int i = 0; i < 4 && !voters.at(1).writes.empty(); ++i) voters.write_slowly(1, 9s);
    CHECK(voters.has_chosen(0));
    CHECK(voters.has_chosen(1));
  }
  SECTION("it ends after a minute if the disk hangs") {
    voters.pass(59s);
    CHECK_FALSE(voters.take<authority_answer>(0));
    CHECK(std::get<authority_cas_done>(voters.wait<authority_answer>(0)).what == authority_cas_done::outcome::unknown);
  }
}

TEST_CASE("refused proposers do not interrupt the one that waits for a slow disk", "[replication][register]") {
  running_quorum voters;
  voters.core(3).use_voters(small_quorum::addresses({0, 1, 2}), voters.now, voters.at(3));
  REQUIRE(voters.read_at_once(3) == voters.known.epoch);
  voters.stop(2);
  voters.at(1).disk_hangs = true;
  for (const std::size_t each : {3U, 1U, 0U}) voters.propose(each);
  voters.write_slowly(2, 1s);  // one ballot
  CHECK(voters.at(1).writes.empty());
  for (const std::size_t each : {0U, 1U, 3U}) CHECK(voters.has_chosen(each));
}

}  // namespace
}  // namespace artillery::replication
