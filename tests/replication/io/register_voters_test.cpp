#include "catch.hpp"
#include "loopback_register.hpp"

// The voters of a chain change one by one, with real sockets and directories.

namespace artillery::replication {
namespace {

struct changing_voters {
  loopback_register voters{3, 1};

  changing_voters() { REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2}, 50ms)).error()); }

  [[nodiscard]] voter_place spare() { return {loopback_register::node(3), voters.at(3).local_endpoint()}; }
  view_outcome change(std::size_t at, const voter_change& what) {
    view_outcome done;
    voters.at(at).async_change_voter(what, done);
    return voters.wait(done);
  }
};

TEST_CASE("a spare node replaces a lost voter, and the chain survives the loss of another one",
          "[replication][register][sockets]") {
  changing_voters all;
  const voter_change what = voter_change::replace(loopback_register::node(2), all.spare());
  all.voters.kill(2);
  const auto changed = all.change(0, what);
  REQUIRE_FALSE(changed.error());
  CHECK(changed.result().voters.back().id.node == loopback_register::node(3));

  const auto again = all.change(1, what);
  REQUIRE_FALSE(again.error());
  CHECK(again.result() == changed.result());

  all.voters.kill(0);
  const auto read = all.voters.read(1);
  REQUIRE_FALSE(read.error());
  CHECK_FALSE(all.voters.swap(1, loopback_register::after(read.result().now, {1})).error());

  // Processes that start with the first list find the present voters. The lost one never received the new list.
  all.voters.restart(1);
  CHECK_FALSE(all.voters.read(1).error());
  all.voters.restart(2);
  CHECK_FALSE(all.voters.read(2).error());
}

TEST_CASE("voters are added and removed, and a change that cannot work is refused",
          "[replication][register][sockets]") {
  changing_voters all;
  const auto more = all.change(0, voter_change::add(all.spare()));
  REQUIRE_FALSE(more.error());
  CHECK(more.result().voters.size() == 4);
  const auto fewer = all.change(3, voter_change::remove(loopback_register::node(0)));
  REQUIRE_FALSE(fewer.error());
  CHECK(fewer.result().voters.size() == 3);

  const voter_place nobody{loopback_register::node(8), endpoint::v4(127, 0, 0, 1, 9)};
  CHECK(all.change(1, voter_change::replace(loopback_register::node(7), nobody)).error() == errc::invalid_argument);
  CHECK(all.change(1, voter_change::replace(loopback_register::node(1), nobody)).error() == errc::timed_out);
  CHECK_FALSE(all.voters.read(1).error());
}

}  // namespace
}  // namespace artillery::replication
