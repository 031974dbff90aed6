#include <filesystem>
#include <string>

#include "catch.hpp"
#include "loopback_register.hpp"

// A register that has lost a majority of its voters: only then can another register replace it.

namespace artillery::replication {
namespace {

using forced_outcome = outcome<forced_register>;

struct losing_register {
  loopback_register voters{3};
  view known;

  losing_register() {
    const auto founded = voters.found(0, loopback_register::first({0, 1, 2}, 50ms));
    REQUIRE_FALSE(founded.error());
    known = founded.result();
    for (const std::size_t each : {0U, 1U, 2U}) REQUIRE_FALSE(voters.read(each).error());
    voters.await_all_votes();
  }
  forced_outcome force(std::size_t at) {
    forced_outcome done;
    voters.at(at).async_force(known, name_of(at), voters.places()[at].at, done);
    return voters.wait(done);
  }
};

TEST_CASE("the last voter can replace a lost register by a new one, and never votes in the old one again",
          "[replication][register][sockets][force]") {
  losing_register all;
  const std::string old_file = all.voters.file(2);
  all.voters.kill(0);
  all.voters.kill(1);
  const auto forced = all.force(2);
  REQUIRE_FALSE(forced.error());
  const forced_register& begun = forced.result();
  CHECK(begun.first.epoch > all.known.epoch);

  auto read = all.voters.read(2);
  REQUIRE_FALSE(read.error());
  CHECK(read.result().now.view == begun.first);
  CHECK_FALSE(all.voters.renew(2, name_of(2), begun.first.epoch));
  CHECK(all.voters.renew(2, name_of(2), all.known.epoch) == errc::stale_epoch);
  // The gate waits for leases of the lost chain.
  CHECK_FALSE(all.voters.is_quiet(2, read.result().now, 1h));
  view next = begun.first;
  ++next.epoch;
  next.learners = {{name_of(7), endpoint::v4(127, 0, 0, 1, 9)}};
  REQUIRE_FALSE(all.voters.swap(2, next).error());

  // The old voter file is kept beside the new one. It differs only in what the voter has promised since.
  REQUIRE(std::filesystem::exists(begun.kept));
  CHECK(std::filesystem::file_size(begun.kept) == old_file.size());
  CHECK(all.voters.file(2) != old_file);
  all.voters.kill(2);
  quorum_config alone = all.voters.config_of(2);
  alone.voters.clear();
  all.voters.start(2, alone);
  REQUIRE(all.voters.until([&] { return !all.voters.at(2).local_endpoint().none(); }));
  CHECK(all.voters.read(2).result().now.view == next);

  // The other voters return. They are a majority of the old voters, and this voter is no longer one of them.
  all.voters.restart(0);
  const auto asked = all.voters.begin_read(0);
  CHECK(all.voters.until([&] {
    return all.voters.errors().find("was bootstrapped with other voters than are configured here") != std::string::npos;
  }));
  CHECK_FALSE(asked.done());
  all.voters.restart(1);
  CHECK(all.voters.read(0).result().now.view == all.known);
}

TEST_CASE("forcing a new register is refused while a majority of the voters answers",
          "[replication][register][sockets][force]") {
  losing_register all;
  CHECK(all.force(2).error() == errc::has_quorum);
  all.voters.kill(0);
  const std::string file = all.voters.file(2);
  const auto files = [&] { return std::distance(std::filesystem::directory_iterator{all.voters.directory(2)}, {}); };
  const auto before = files();
  CHECK(all.force(1).error() == errc::has_quorum);
  CHECK(all.voters.read(2).result().now.view == all.known);
  CHECK(files() == before);  // the vote for the old register was not put aside
  CHECK(all.voters.file(2).size() == file.size());
}

TEST_CASE("forcing a new register is refused for a replica that a newer view has removed",
          "[replication][register][sockets][force]") {
  losing_register all;
  REQUIRE_FALSE(all.voters.swap(0, loopback_register::after({all.known, {}}, {0, 1})).error());
  const std::uint64_t second = all.known.epoch + 1;
  REQUIRE(all.voters.until(
      [&] { return all.voters.at(0).status().epoch == second && all.voters.at(2).status().epoch == second; }));
  all.voters.kill(0);
  all.voters.kill(1);
  CHECK(all.force(2).error() == errc::stale_epoch);  // the voter of this node knows the later view
  CHECK(all.voters.at(2).status().votes);
}

TEST_CASE("forcing a new register is refused on a node that does not vote or does not know the old register",
          "[replication][register][sockets][force]") {
  losing_register all;
  quorum_config config = all.voters.config_of(2);
  config.node = loopback_register::node(7);
  config.bind = endpoint::v4(127, 0, 0, 1, 0);
  config.directory.clear();
  quorum_authority bystander{all.voters.io().get_executor(), config};
  run_outcome ended;
  bystander.async_run(ended);
  forced_outcome done;
  bystander.async_force(all.known, name_of(7), all.voters.places()[2].at, done);
  CHECK(all.voters.wait(done).error() == errc::not_serving);
  for (const std::size_t one : {0U, 1U, 2U}) all.voters.kill(one);
  std::filesystem::remove_all(all.voters.config_of(2).directory);
  all.voters.restart(2);
  CHECK(all.force(2).error() == errc::not_serving);
}

TEST_CASE("a voter that has restarted since the others were lost can force a new register",
          "[replication][register][sockets][force]") {
  losing_register all;
  for (const std::size_t one : {0U, 1U, 2U}) all.voters.kill(one);
  all.voters.restart(2);
  all.known = {};  // its replica has received no view since
  const auto forced = all.force(2);
  REQUIRE_FALSE(forced.error());
  CHECK(forced.result().first.storage == storage_mode::disk);
}

TEST_CASE("a node that has lost its vote forces a new register from its copy, at the time of its clock",
          "[replication][register][sockets][force]") {
  losing_register all;
  for (const std::size_t one : {0U, 1U, 2U}) all.voters.kill(one);
  std::filesystem::remove_all(all.voters.config_of(2).directory);
  all.voters.restart(2);
  const member moved{name_of(2), endpoint::v4(127, 0, 0, 1, 9)};
  const auto before = std::chrono::system_clock::now().time_since_epoch();
  forced_outcome done;
  all.voters.at(2).async_force_from_copy({all.known, moved, true, all.voters.places()[2].at}, done);
  const auto forced = all.voters.wait(done);
  REQUIRE_FALSE(forced.error());
  const view& first = forced.result().first;
  CHECK(first.replicas == std::vector{moved});
  CHECK(std::chrono::microseconds{first.epoch} > before - 2s);
  CHECK(forced.result().kept.empty());
  CHECK(all.voters.read(2).result().now.view == first);
  CHECK(all.voters.at(2).status().has_served);
}

}  // namespace
}  // namespace artillery::replication
