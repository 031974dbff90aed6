// A chain on real sockets whose view changes: it repairs itself while writes continue.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "healing_chain.hpp"

namespace artillery::replication {
namespace {

/// Checks that a removed replica returns an error instead of an old value.
void check_answers_nothing(healing_chain& chain, std::size_t removed) {
  read_outcome asked;
  chain.at(removed).async_read(bytes{"key 1"}, strong, asked);
  REQUIRE(chain.until([&] { return asked.done(); }));
  CHECK(asked.error() == errc::not_serving);
  CHECK(chain.at(removed).try_read("key 1").what == local_read::outcome::ask);
}

std::uint64_t figure(healing_chain& chain, std::size_t number, std::string_view name) {
  std::uint64_t found = 0;
  chain.at(number).metrics([&](std::string_view each, std::uint64_t value) {
    if (each == name) found = value;
  });
  return found;
}

}  // namespace

TEST_CASE("a chain continues when any replica is killed, and readmits it as the tail after a restart",
          "[replication][views]") {
  const auto killed = static_cast<std::size_t>(GENERATE(0, 1, 2));
  healing_chain chain{3};
  chain.begin_load();
  REQUIRE(chain.goes_on());
  chain.kill(killed);
  REQUIRE(chain.goes_on());
  REQUIRE(chain.is_chain_of(2));
  chain.start(killed);
  REQUIRE(chain.goes_on());
  REQUIRE(chain.is_chain_of(3));
  CHECK(chain.tail() == killed);
  REQUIRE(chain.goes_on());
  chain.end_load();
}

TEST_CASE("a replica whose address changes keeps its place and its data", "[replication][views]") {
  const auto nodes = static_cast<std::size_t>(GENERATE(1, 3));
  const std::size_t moves = nodes - 1;
  healing_chain chain{nodes, nodes};
  if (nodes > 1) {
    chain.restart_everywhere(moves);
    REQUIRE(chain.is_chain_of(nodes));
  }
  chain.begin_load();
  REQUIRE(chain.goes_on());
  const member before = chain.decides().newest().replicas.back();
  const endpoint elsewhere = endpoint::v4(127, 0, 0, 2, 0);
  REQUIRE_FALSE(chain.at(moves).change_address(elsewhere));
  REQUIRE(chain.until(
      [&] { return chain.decides().newest().replicas.back().at == elsewhere.with_port(before.at.port()); }));
  CHECK(chain.decides().newest().replicas.back().id == before.id);
  if (nodes == 1) return;  // this one listens at its former address only
  REQUIRE(chain.is_chain_of(nodes));
  REQUIRE(chain.goes_on());
  chain.end_load();
}

TEST_CASE("replicas and clients reach a replica at another address than the one in the view", "[replication][views]") {
  healing_chain chain{3};
  chain.begin_load();
  REQUIRE(chain.goes_on());
  // No replica listens at the new address.
  const endpoint listed = endpoint::v4(127, 0, 0, 2, 0);
  const std::vector<std::pair<endpoint, endpoint>> detours{{listed, endpoint::v4(127, 0, 0, 1, 0)}};
  for (std::size_t i = 0; i < 3; ++i) chain.at(i).set_detours(detours);
  chain.client().set_detours(detours);
  for (std::size_t i = 0; i < 3; ++i) REQUIRE_FALSE(chain.at(i).change_address(listed));
  REQUIRE(chain.until([&] {
    const std::vector<member> all = chain.decides().newest().replicas;
    return std::all_of(all.begin(), all.end(), [&](const member& m) { return m.at.with_port(0) == listed; });
  }));
  REQUIRE(chain.is_chain_of(3));
  REQUIRE(chain.goes_on());
  chain.end_load();
}

TEST_CASE("a spare node replaces a killed replica and becomes the tail", "[replication][views]") {
  healing_chain chain{4};
  chain.begin_load();
  REQUIRE(chain.goes_on());
  CHECK(chain.at(3).status().role == role::none);
  chain.kill(0);
  REQUIRE(chain.goes_on());
  REQUIRE(chain.is_chain_of(3));
  CHECK(chain.tail() == 3);
  chain.end_load();
}

TEST_CASE("a chain can shrink from three replicas to one and grow back without a failed write",
          "[replication][views]") {
  healing_chain chain{3};
  chain.begin_load();
  REQUIRE(chain.goes_on());
  CHECK_FALSE(chain.change(2, view_change::remove(chain.node(2))));
  REQUIRE(chain.goes_on());
  check_answers_nothing(chain, 2);
  CHECK_FALSE(chain.change(1, view_change::remove(chain.node(0))));
  REQUIRE(chain.goes_on());
  check_answers_nothing(chain, 0);
  REQUIRE(chain.is_chain_of(1));
  CHECK(chain.change(1, view_change::remove(chain.node(1))) == errc::invalid_argument);
  CHECK(chain.at(0).status().role == role::none);

  // This node returns without its data, so it needs a copy. The other one keeps its data.
  chain.kill(0);
  chain.start(0);
  REQUIRE(chain.until([&] {
    const auto asking = chain.at(1).status().candidates;
    return std::any_of(asking.begin(), asking.end(),
                       [&](const member& m) { return m.id == chain.at(0).status().self; });
  }));
  CHECK_FALSE(chain.change(1, view_change::add(chain.node(0))));
  REQUIRE(chain.is_chain_of(2));
  CHECK(chain.change(1, view_change::add(chain.node(2))) == errc::not_tail);
  CHECK_FALSE(chain.change(0, view_change::add(chain.node(2))));
  REQUIRE(chain.is_chain_of(3));
  REQUIRE(chain.goes_on());
  // The first view, two removals and two joins. The replica may miss the views in between that admit a learner.
  CHECK(figure(chain, 1, "replication.views") >= 5);
  CHECK(figure(chain, 1, "replication.proposals") >= 1);
  CHECK(figure(chain, 1, "replication.gates_waited") >= 1);
  CHECK(figure(chain, 1, "replication.learners_promoted") >= 1);
  CHECK(figure(chain, 1, "replication.checkpoints") >= 1);
  chain.end_load();
}

TEST_CASE("a hint that a replica has failed is enough to remove it from the chain", "[replication][views]") {
  healing_chain chain{4};
  REQUIRE(chain.is_chain_of(3));
  chain.at(0).hint(chain.node(2), peer_hint::failed);
  REQUIRE(chain.until([&] {
    const view now = chain.decides().newest();
    return std::none_of(now.replicas.begin(), now.replicas.end(),
                        [&](const member& m) { return m.id == replica_id{chain.node(2), 1}; });
  }));
  REQUIRE(chain.is_chain_of(3));
}

TEST_CASE("a replica that cannot renew its lease is removed, even if its connections work", "[replication][views]") {
  healing_chain chain{3};
  chain.begin_load();
  REQUIRE(chain.goes_on());
  chain.decides().ignore(chain.node(1));
  REQUIRE(chain.until([&] {
    const view now = chain.decides().newest();
    return std::none_of(now.replicas.begin(), now.replicas.end(),
                        [&](const member& m) { return m.id == replica_id{chain.node(1), 1}; });
  }));
  REQUIRE(chain.goes_on());
}

TEST_CASE("of two processes with the same node id, the older one ends with node_id_in_use", "[replication][views]") {
  // If it is the tail, only the other process contacts it.
  const auto doubled = static_cast<std::size_t>(GENERATE(0, 1));
  healing_chain chain{2, 2};
  const std::unique_ptr<replica> twin = chain.twin_of(doubled, 1'000'000);
  twin->async_run(asio::detached);
  REQUIRE(chain.until([&] { return chain.run_of(doubled).done(); }));
  CHECK(chain.run_of(doubled).error() == errc::node_id_in_use);
  REQUIRE(chain.until([&] { return twin->status().role == role::tail; }));
}

TEST_CASE("a newer process replaces an older one with the same node id, even with a lower incarnation",
          "[replication][views]") {
  healing_chain chain{2, 2};
  chain.kill(1);
  REQUIRE(chain.is_chain_of(1));
  chain.start(1);
  REQUIRE(chain.is_chain_of(2));
  const std::unique_ptr<replica> twin = chain.twin_of(1, 2);
  twin->async_run(asio::detached);
  REQUIRE(chain.until([&] { return chain.run_of(1).done(); }));
  CHECK(chain.run_of(1).error() == errc::node_id_in_use);
  REQUIRE(chain.until([&] { return twin->status().role == role::tail; }));
}

TEST_CASE("the status of a replica contains its view, role, lease and the candidates to join", "[replication][views]") {
  healing_chain chain{3, 2};
  const replica_status tail = chain.at(1).status();
  CHECK(tail.view == chain.decides().newest());
  CHECK(tail.role == role::tail);
  CHECK(tail.tail == tail_state::open);
  CHECK(chain.at(0).status().tail == tail_state::none);
  CHECK(tail.lease_until > clock::now());
  REQUIRE(chain.until([&] { return !chain.at(1).status().candidates.empty(); }));
  CHECK(chain.at(1).status().candidates.front().id.node == chain.node(2));
  CHECK(chain.at(1).status().candidates.front().at == chain.at(2).local_endpoint());
}

TEST_CASE("async_adopt rejects a view that the authority has not chosen", "[replication][views]") {
  healing_chain chain{1, 1};
  run_outcome done;
  view other = chain.decides().newest();
  other.epoch += 1;
  chain.at(0).async_adopt(other, done);
  REQUIRE(chain.until([&] { return done.done(); }));
  CHECK(done.error() == errc::stale_epoch);
}

}  // namespace artillery::replication
