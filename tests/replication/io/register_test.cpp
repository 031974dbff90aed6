#include <asio/ip/udp.hpp>
#include <asio/thread_pool.hpp>
#include <string>

#include "catch.hpp"
#include "loopback_register.hpp"

// The register that chooses views, with real sockets and disks.

namespace artillery::replication {
namespace {

TEST_CASE("a chain that is founded with a time begins with that time as its epoch",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  constexpr std::chrono::seconds since_1970{1'800'000'000};
  outcome<view> done;
  voters.at(0).async_found(loopback_register::first({0, 1, 2}), std::chrono::system_clock::time_point{since_1970},
                           done);
  const auto founded = voters.wait(done);
  REQUIRE_FALSE(founded.error());
  CHECK(std::chrono::abs(std::chrono::microseconds{founded.result().epoch} - since_1970) < 1049ms);
  CHECK(voters.found(1, loopback_register::first({0, 1, 2})).result() == founded.result());
}

TEST_CASE("after three voters have founded a chain, each of them reads the same first view",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  CHECK(voters.at(0).status().genesis == 0);
  const auto founded = voters.found(0, loopback_register::first({0, 1, 2}));
  REQUIRE_FALSE(founded.error());
  CHECK(founded.result().voters.size() == 3);
  for (std::size_t i = 0; i < 3; ++i) {
    const auto newest = voters.read(i);
    REQUIRE_FALSE(newest.error());
    CHECK(newest.result().now.view == founded.result());
    CHECK(newest.result().fences);
    CHECK(voters.at(i).status().votes);
    CHECK(voters.at(i).status().epoch == founded.result().epoch);
  }
}

TEST_CASE("nodes that found a chain at the same time, or again after a restart, get the same first view",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  const view first = loopback_register::first({0, 1, 2});
  view_outcome founded[3];
  for (std::size_t i = 0; i < 3; ++i) voters.at(i).async_found(first, founded[i]);
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE_FALSE(voters.wait(founded[i]).error());
    CHECK(founded[i].result() == founded[0].result());
  }
  voters.restart(1);
  CHECK(voters.found(1, first).result() == founded[0].result());
}

TEST_CASE("founding a chain waits for every voter, and the status lists the missing ones",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  voters.kill(2);
  view_outcome founded;
  voters.at(0).async_found(loopback_register::first({0, 1}), founded);
  REQUIRE(voters.until([&] { return voters.at(0).status().missing.size() == 1; }));
  CHECK(voters.at(0).status().missing.front() == loopback_register::node(2));
  CHECK_FALSE(founded.done());
  voters.restart(2);
  CHECK_FALSE(voters.wait(founded).error());
}

TEST_CASE("of two views proposed for the same epoch only one is chosen, and the other proposal fails",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  const chosen_view first = voters.read(0).result().now;
  const auto one = voters.begin_swap(0, loopback_register::after(first, {0, 1}));
  const auto other = voters.begin_swap(1, loopback_register::after(first, {1, 2}));
  REQUIRE(voters.until([&] { return one.done() && other.done(); }));
  const auto newest = voters.read(2).result().now;
  CHECK(newest.view.epoch == first.view.epoch + 1);
  for (const auto& each : {one, other}) {
    const bool is_it = each.result().now.view == newest.view && !each.error();
    CHECK((is_it || each.error() == errc::stale_epoch || each.error() == errc::outcome_unknown));
    if (each.error() == errc::stale_epoch) CHECK(each.result().now.view == newest.view);
  }
  CHECK((!one.error() || !other.error() || one.error() == errc::outcome_unknown ||
         other.error() == errc::outcome_unknown));
  CHECK(voters.swap(2, loopback_register::after(first, {2})).error() == errc::stale_epoch);
}

TEST_CASE("only replicas of the newest view can renew their leases", "[replication][register][sockets]") {
  loopback_register voters{3};
  const std::uint64_t epoch = voters.found(0, loopback_register::first({0, 1, 2})).result().epoch;
  CHECK_FALSE(voters.renew(2, name_of(2), epoch));
  const auto second = voters.swap(0, loopback_register::after(voters.read(0).result().now, {0, 1}));
  REQUIRE_FALSE(second.error());
  CHECK(voters.renew(2, name_of(2), epoch) == errc::stale_epoch);
  CHECK(voters.renew(2, name_of(2), epoch + 1) == errc::stale_epoch);
  CHECK_FALSE(voters.renew(1, name_of(1), epoch + 1));
}

TEST_CASE("voters report whether enough time has passed since they last granted an old lease",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  const std::uint64_t epoch = voters.found(0, loopback_register::first({0, 1, 2})).result().epoch;
  REQUIRE_FALSE(voters.renew(2, name_of(2), epoch));
  const auto second = voters.swap(0, loopback_register::after(voters.read(0).result().now, {0, 1}));
  REQUIRE_FALSE(second.error());
  CHECK(voters.is_quiet(1, second.result().now, 100ms));
  CHECK_FALSE(voters.is_quiet(1, second.result().now, 1h));
}

TEST_CASE("a restarted voter votes again and learns the view chosen while it was down",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  const chosen_view first = voters.read(0).result().now;
  voters.kill(2);
  REQUIRE_FALSE(voters.swap(0, loopback_register::after(first, {0, 1})).error());
  voters.restart(2);
  voters.kill(1);  // now a majority needs voter 2, which was down
  const auto newest = voters.read(2);
  REQUIRE_FALSE(newest.error());
  CHECK(newest.result().now.view.epoch == first.view.epoch + 1);
  CHECK(voters.at(2).status().epoch == first.view.epoch + 1);
}

TEST_CASE("requests fail without a majority of voters, and succeed once the majority is restored",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  const chosen_view first = voters.read(0).result().now;
  voters.kill(1);
  voters.kill(2);
  // Otherwise the system could give the port to another test during the next seconds.
  asio::ip::udp::socket keeps_port{voters.io(), {asio::ip::address_v4::loopback(), voters.places()[1].at.port()}};
  CHECK(voters.read(0).error() == errc::timed_out);
  CHECK(voters.renew(0, name_of(0), first.view.epoch) == errc::timed_out);
  CHECK(voters.swap(0, loopback_register::after(first, {0})).error() == errc::outcome_unknown);
  keeps_port.close();
  voters.restart(1);
  CHECK_FALSE(voters.read(0).error());
  CHECK_FALSE(voters.read(1).error());
}

TEST_CASE("two nodes that continuously propose competing views still make progress",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  std::uint64_t epoch = voters.found(0, loopback_register::first({0, 1, 2})).result().epoch;
  const std::uint64_t last = epoch + 11;
  while (epoch < last) {
    const chosen_view newest = voters.read(0).result().now;
    const auto one = voters.begin_swap(0, loopback_register::after(newest, {0, 1}));
    const auto other = voters.begin_swap(1, loopback_register::after(newest, {1, 0}));
    REQUIRE(voters.until([&] { return one.done() && other.done(); }));
    const auto now = voters.read(2);
    REQUIRE_FALSE(now.error());
    CHECK(now.result().now.view.epoch >= epoch);
    epoch = now.result().now.view.epoch;
  }
}

TEST_CASE("each newly founded chain starts with a different epoch", "[replication][register][sockets]") {
  const auto epoch_of_a_new_chain = [] {
    loopback_register voters{1};
    return voters.found(0, loopback_register::first({0})).result().epoch;
  };
  const std::uint64_t first = epoch_of_a_new_chain();
  CHECK(first > 1);
  CHECK(first < std::uint64_t{1} << 53U);
  CHECK(epoch_of_a_new_chain() != first);
}

TEST_CASE("reading an unchanged register does not write to disk", "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  for (const std::size_t each : {0U, 1U, 2U}) REQUIRE_FALSE(voters.read(each).error());
  voters.await_all_votes();
  std::vector<std::string> files;
  for (const std::size_t each : {0U, 1U, 2U}) files.push_back(voters.file(each));
  for (int times = 0; times < 10; ++times) {
    for (const std::size_t each : {0U, 1U, 2U}) REQUIRE_FALSE(voters.read(each).error());
  }
  for (const std::size_t each : {0U, 1U, 2U}) {
    CHECK(voters.file(each) == files[each]);
    CHECK(voters.figure(each, "quorum.reads_without_ballot") >= 10);
  }
}

TEST_CASE("a voter can write its file on a separate executor", "[replication][register][sockets]") {
  asio::thread_pool disks{1};
  loopback_register voters{1};
  voters.kill(0);
  quorum_config config = voters.config_of(0);
  config.disk = disks.get_executor();
  voters.start(0, std::move(config));
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0})).error());
  CHECK_FALSE(voters.read(0).error());
  voters.kill(0);
  disks.join();
}

TEST_CASE("voters count malformed datagrams and ignore them", "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  asio::ip::udp::socket noise{voters.io(), asio::ip::udp::v4()};
  for (const voter_place& one : voters.places()) {
    const asio::ip::udp::endpoint there{asio::ip::make_address_v4("127.0.0.1"), one.at.port()};
    for (std::size_t size = 0; size < 40; ++size) noise.send_to(asio::buffer(std::string(size, 'x')), there);
  }
  const auto heard = [&](std::size_t i) {
    return voters.figure(i, "quorum.voter.malformed") + voters.figure(i, "quorum.answers_malformed");
  };
  REQUIRE(voters.until([&] { return heard(0) >= 40 && heard(1) >= 40 && heard(2) >= 40; }));
  CHECK_FALSE(voters.read(1).error());
}

TEST_CASE("destroying the authority ends its pending operations with an error", "[replication][register][sockets]") {
  loopback_register voters{3};
  voters.kill(1);  // so that no operation completes before voter 0 is killed
  const auto asked = voters.begin_read(0);
  view_outcome founded;
  alarm_outcome event;
  voters.at(0).async_found(loopback_register::first({0}), founded);
  voters.at(0).async_next_event(event);
  net::run_ready(voters.io());
  voters.kill(0);
  REQUIRE(voters.until([&] { return asked.done() && founded.done() && event.done(); }));
  CHECK(asked.error() == errc::not_running);
  CHECK(founded.error() == asio::error::operation_aborted);
  CHECK(event.error() == asio::error::operation_aborted);
}

}  // namespace
}  // namespace artillery::replication
