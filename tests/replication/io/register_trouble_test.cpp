#include <filesystem>
#include <string>

#include "catch.hpp"
#include "loopback_register.hpp"
#include "net/no_descriptors.hpp"

// Errors in a voter's directory, its list of voters or its first view are reported, and nothing is overwritten.

namespace artillery::replication {
namespace {

/// A founded register whose voter 2 is restarted with an error.
struct troubled_voter {
  loopback_register voters{3};

  troubled_voter() {
    REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
    voters.kill(2);
  }
  /// Checks that the voter does not start, reports why, and leaves its file unchanged, while the others continue.
  void is_refused(const quorum_config& config, std::error_code code, const std::string& saying) {
    const std::string before = voters.file(2);
    const auto ended = voters.wait(voters.start(2, config));
    CHECK(ended.error() == code);
    CHECK(voters.errors().find(saying) != std::string::npos);
    CHECK(voters.errors().find("nothing was changed") != std::string::npos);
    CHECK(voters.file(2) == before);
    CHECK_FALSE(voters.read(0).error());
  }
};

TEST_CASE("a voter does not start with an invalid state file, and leaves the file unchanged",
          "[replication][register][sockets]") {
  troubled_voter at;
  const std::string sound = at.voters.file(2);
  std::string file = sound;
  SECTION("truncated") {
    at.voters.overwrite(2, sound.substr(0, sound.size() / 2));
    at.is_refused(at.voters.config_of(2), errc::damaged_data, "cut short");
  }
  SECTION("modified") {
    file[sound.size() / 2] = static_cast<char>(file[sound.size() / 2] ^ 4);
    at.voters.overwrite(2, file);
    at.is_refused(at.voters.config_of(2), errc::damaged_data, "does not match its checksum");
  }
  SECTION("written by a newer version") {
    file[16] = 9;
    at.voters.overwrite(2, file);
    at.is_refused(at.voters.config_of(2), errc::newer_format, "newer version");
  }
  SECTION("from another chain") {
    quorum_config config = at.voters.config_of(2);
    config.chain = 5;
    at.is_refused(config, errc::foreign_data, "another chain");
  }
  SECTION("from another node") {
    quorum_config config = at.voters.config_of(2);
    config.directory = at.voters.directory(1);
    at.voters.kill(1);
    const auto ended = at.voters.wait(at.voters.start(2, config));
    CHECK(ended.error() == errc::foreign_data);
    CHECK(at.voters.errors().find("belongs to another node") != std::string::npos);
  }
  SECTION("bootstrapped with other voters") {
    quorum_config config = at.voters.config_of(2);
    config.voters[0].node = {7, 7};
    at.is_refused(config, errc::voters_disagree, "other voters");
  }
}

TEST_CASE("a voter does not start in a directory that another voter uses", "[replication][register][sockets]") {
  loopback_register voters{2};
  quorum_config config = voters.config_of(1);
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  quorum_authority second{voters.io().get_executor(), config};
  run_outcome ended;
  second.async_run(ended);
  CHECK(voters.wait(ended).error() == errc::directory_in_use);
  CHECK(voters.errors().find("in use by another process") != std::string::npos);
}

TEST_CASE("an invalid voter configuration is rejected", "[replication][register][sockets]") {
  const voter_place one{{1, 1}, endpoint::v4(127, 0, 0, 1, 7400)};
  quorum_config config;
  CHECK(config.validate().find("node is empty") != std::string::npos);
  config.node = {1, 1};
  CHECK(config.validate().empty());
  config.voters = {one, {{1, 1}, endpoint::v4(127, 0, 0, 1, 7401)}};
  CHECK(config.validate().find("node id") != std::string::npos);
  config.voters = {one, {{1, 2}, one.at}};
  CHECK(config.validate().find("has the same address as") != std::string::npos);
  config.voters = {one, {{1, 2}, endpoint{}}};
  CHECK(config.validate().find("no address") != std::string::npos);

  asio::io_context io;
  quorum_authority refused{io.get_executor(), config};
  CHECK(refused.use_voters({}) == errc::invalid_argument);
  run_outcome ended;
  refused.async_run(ended);
  REQUIRE(net::runs_until(io, [&] { return ended.done(); }));
  CHECK(ended.error() == errc::invalid_configuration);
}

TEST_CASE("voters that move may have got their votes at the same address", "[replication][register]") {
  const endpoint reused = endpoint::v4(127, 0, 0, 1, 7400);
  for (const bool voters_move : {false, true}) {
    asio::io_context io;
    quorum_config config;
    config.node = {1, 3};
    config.voters_move = voters_move;
    quorum_authority spare{io.get_executor(), config};
    const std::error_code refusal = spare.change_voters({{{1, 1}, reused}, {{1, 2}, reused}});
    CHECK(static_cast<bool>(refusal) == !voters_move);
  }
}

TEST_CASE("founding a chain with an invalid first view is rejected", "[replication][register][sockets]") {
  loopback_register voters{1};
  view second = loopback_register::first({0});
  second.epoch = 2;
  CHECK(voters.found(0, second).error() == errc::invalid_argument);
  view elsewhere = loopback_register::first({0});
  elsewhere.chain = 9;
  CHECK(voters.found(0, elsewhere).error() == errc::invalid_argument);
}

TEST_CASE("founding a chain again with a different first view is rejected and logged",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  const auto founded = voters.found(0, loopback_register::first({0, 1, 2}));
  REQUIRE_FALSE(founded.error());
  CHECK(voters.found(1, loopback_register::first({1, 0})).error() == errc::other_genesis);
  CHECK(voters.errors().find("bootstrapped with another first view") != std::string::npos);
  CHECK(voters.read(1).result().now.view == founded.result());
}

TEST_CASE("a voter that lost its directory never votes again, while the other voters continue",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  voters.kill(2);
  std::filesystem::remove_all(voters.directory(2));
  voters.restart(2);
  const auto newest = voters.read(0);
  REQUIRE_FALSE(newest.error());
  const quorum_alarm alarm = voters.alarm(0);
  CHECK(alarm.why == quorum_alarm::reason::voter_lost);
  CHECK(alarm.voter == loopback_register::node(2));
  CHECK(voters.at(2).status().epoch == 0);
  voters.kill(1);
  CHECK(voters.read(0).error() == errc::timed_out);
}

TEST_CASE("a voter that answers with a different node id than configured is reported",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  voters.kill(2);
  quorum_config config = voters.config_of(2);
  config.node = loopback_register::node(1);
  config.directory += "-new";
  config.voters.clear();
  voters.start(2, config);
  view_outcome founded;
  voters.at(0).async_found(loopback_register::first({0, 1}), founded);
  const quorum_alarm alarm = voters.alarm(0);
  CHECK(alarm.why == quorum_alarm::reason::wrong_node);
  CHECK(alarm.voter == loopback_register::node(2));
  CHECK_FALSE(founded.done());
}

TEST_CASE("a voter reports a failed disk write, and votes again once it can write",
          "[replication][register][sockets]") {
  loopback_register voters{1};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0})).error());
  const chosen_view first = voters.read(0).result().now;
  // The voter cannot write its new file, because a directory has that name.
  const std::string in_the_way = voters.directory(0) + "/voter.new/in the way";
  std::filesystem::create_directories(in_the_way);
  const auto asked = voters.begin_swap(0, loopback_register::after(first, {0}));
  CHECK(voters.alarm(0).why == quorum_alarm::reason::disk_failed);
  CHECK(voters.errors().find("tries again automatically") != std::string::npos);
  CHECK(voters.wait(asked).error() == errc::outcome_unknown);
  CHECK_FALSE(voters.at(0).status().votes);
  CHECK_FALSE(voters.renew(0, name_of(0), first.view.epoch));  // a renewal needs no disk
  std::filesystem::remove_all(voters.directory(0) + "/voter.new");
  REQUIRE(voters.until([&] { return voters.at(0).status().votes; }));
  CHECK(voters.errors().find("can write to " + voters.directory(0) + " again") != std::string::npos);
  CHECK_FALSE(voters.swap(0, loopback_register::after(voters.read(0).result().now, {0})).error());
}

TEST_CASE("a voter that runs out of file descriptors votes again once it can open files",
          "[replication][register][sockets]") {
  loopback_register voters{3};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0, 1, 2})).error());
  const chosen_view first = voters.read(0).result().now;
  {
    const net::no_descriptors meanwhile;
    CHECK(voters.swap(0, loopback_register::after(first, {0})).error() == errc::outcome_unknown);
    CHECK(voters.errors().find("raise its limit") != std::string::npos);
  }
  const auto newest = voters.read(1);
  REQUIRE_FALSE(newest.error());
  CHECK_FALSE(voters.swap(1, loopback_register::after(newest.result().now, {1})).error());
}

TEST_CASE("a voter started without a free file descriptor waits until one is available",
          "[replication][register][sockets]") {
  loopback_register voters{1};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0})).error());
  voters.kill(0);
  run_outcome ended;
  {
    const net::no_descriptors meanwhile;
    ended = voters.start(0, voters.config_of(0));
    net::run_ready(voters.io());
    CHECK_FALSE(ended.done());
    CHECK(voters.at(0).local_endpoint().none());
  }
  REQUIRE(voters.until([&] { return !voters.at(0).local_endpoint().none(); }));
  CHECK_FALSE(voters.read(0).error());
  CHECK_FALSE(ended.done());
}

TEST_CASE("a new voter waits for the directory and port of a voter that is shutting down",
          "[replication][register][sockets]") {
  loopback_register voters{1};
  REQUIRE_FALSE(voters.found(0, loopback_register::first({0})).error());
  quorum_authority next{voters.io().get_executor(), voters.config_of(0)};
  run_outcome ended;
  next.async_run(ended);
  net::run_ready(voters.io());
  CHECK_FALSE(ended.done());
  voters.kill(0);
  REQUIRE(voters.until([&] { return !next.local_endpoint().none(); }));
  CHECK(next.status().votes);
}

}  // namespace
}  // namespace artillery::replication
