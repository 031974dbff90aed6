#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

// Tests chains that have lost the majority of their voters for good, and the chains forced in their place, on real
// sockets.

using namespace artillery;
using namespace node_world;
using replication::strong;

namespace {

/// Nodes with directories. A test can lose a node together with its directory.
class lossy_town {
public:
  world all;
  std::vector<std::string> remarks;

  watched& start(const std::string& name, std::size_t expect = 3) { return all.start(config_of(name, expect)); }
  node_config config_of(const std::string& name, std::size_t expect = 3) {
    node_config config = all.config(expect);
    config.name = name;
    config.directory = scratch_.file(name);
    config.store_objects = false;  // these tests are about lost data
    config.log = [this](log_level level, std::string_view, std::string_view message) {
      if (level >= log_level::warning) remarks.emplace_back(message);
    };
    return config;
  }
  std::vector<watched*> start_three() { return start_chain({"a", "b", "c"}); }
  std::vector<watched*> start_chain(const std::vector<std::string>& names) {
    std::vector<watched*> nodes;
    for (const std::string& name : names) nodes.push_back(&start(name, names.size()));
    REQUIRE(all.until([&] { return have_formed_chain(nodes); }));
    return nodes;
  }
  /// Stops the node at once, without a leave.
  static void kill(watched& one) { one.node.reset(); }
  /// Moves the directory away in one step. A node that was just killed may still be writing its snapshot there.
  void lose_directory(const std::string& name) {
    std::filesystem::rename(scratch_.file(name), scratch_.file("lost-" + std::to_string(++lost_)));
  }
  [[nodiscard]] std::string directory(const std::string& name) const { return scratch_.file(name); }

  std::error_code put(watched& at, const std::string& key, const std::string& value, duration timeout = 15s) {
    return all
        .result_of<replication::write_result>(
            [&](auto done) { at.node->async_put(key, value, call_options{timeout}, std::move(done)); })
        .first;
  }
  std::string read(watched& at, const std::string& key) {
    auto [error, result] = all.result_of<replication::read_result>(
        [&](auto done) { at.node->async_read(key, strong, call_options{15s}, std::move(done)); });
    INFO(error.message());
    REQUIRE_FALSE(error);
    return result.found() ? std::string{result.value->text()} : std::string{};
  }
  std::pair<std::error_code, forced_chain> force(watched& at) {
    return all.result_of<forced_chain>([&](auto done) { at.node->async_force_chain(std::move(done)); });
  }
  static std::set<node_id> replicas(const watched& at) {
    std::set<node_id> ids;
    if (const auto view = at.node->chain()) {
      for (const auto& each : view->replicas) ids.insert(each.id.node);
    }
    return ids;
  }

private:
  support::scratch_directory scratch_;
  int lost_ = 0;
};

node_id own_id(const watched& one) {
  return one.node->self().id;
}

bool says(const std::vector<std::string>& remarks, std::string_view words) {
  return std::any_of(remarks.begin(), remarks.end(),
                     [&](const std::string& remark) { return remark.find(words) != std::string::npos; });
}

}  // namespace

TEST_CASE("a chain that lost two of its three voters can be forced to continue on the third, with all data",
          "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  for (int i = 0; i < 20; ++i) REQUIRE_FALSE(town.put(*three[0], "k" + std::to_string(i), "v" + std::to_string(i)));
  watched& left = *three[2];
  const std::uint64_t lost_epoch = left.node->chain()->epoch;
  for (watched* one : {three[0], three[1]}) lossy_town::kill(*one);
  town.lose_directory("a");
  town.lose_directory("b");
  CHECK(town.put(left, "k", "nobody answers", 2s) != std::error_code{});

  const auto [error, made] = town.force(left);
  INFO(error.message());
  REQUIRE_FALSE(error);
  CHECK(made.view.epoch > lost_epoch);
  CHECK(made.view.replicas.size() == 1);
  CHECK(made.view.voters.size() == 1);
  CHECK(std::filesystem::exists(made.former_vote));
  CHECK_FALSE(town.put(left, "after", "on"));
  for (int i = 0; i < 20; ++i) CHECK(town.read(left, "k" + std::to_string(i)) == "v" + std::to_string(i));
  CHECK(town.read(left, "after") == "on");
  CHECK(lossy_town::replicas(left) == std::set{own_id(left)});
  CHECK(left.last<chain_formed>()->view.epoch >= made.view.epoch);

  // A new node without earlier state finds the chain and becomes a replica.
  watched& fresh = town.start("d");
  REQUIRE(town.all.until([&] { return lossy_town::replicas(left) == std::set{own_id(left), own_id(fresh)}; }));
  REQUIRE(town.all.until([&] { return is_replica(fresh); }));
  CHECK(town.read(fresh, "k7") == "v7");
  CHECK_FALSE(town.put(fresh, "k7", "new"));
  CHECK(town.read(left, "k7") == "new");
}

TEST_CASE("a running spare node joins the forced chain and becomes a replica", "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  watched& user = town.start("user", 0);
  REQUIRE_FALSE(town.put(user, "k", "v"));
  watched& left = *three[1];
  // The three nodes have a majority until two of them end at the same moment. So the spare cannot replace them before.
  watched& spare = town.start("spare");
  REQUIRE(town.all.until([&] { return spare.last<chain_formed>() != nullptr; }));
  for (watched* one : {three[0], three[2]}) lossy_town::kill(*one);
  REQUIRE(town.all.until([&] { return left.node->status().members == 3; }));
  REQUIRE_FALSE(is_replica(spare));

  REQUIRE_FALSE(town.force(left).first);
  CHECK(town.read(user, "k") == "v");
  CHECK_FALSE(town.put(user, "k", "on"));
  REQUIRE(town.all.until([&] { return is_replica(spare); }));
  CHECK(town.read(spare, "k") == "on");
}

TEST_CASE("a second surviving replica joins the forced chain", "[node][force]") {
  lossy_town town;
  const auto five = town.start_chain({"a", "b", "c", "d", "e"});
  REQUIRE_FALSE(town.put(*five[0], "k", "v"));
  // On a busy machine, a node may have been reported as failed meanwhile, and be on its way back into the chain.
  REQUIRE(town.all.until([&] { return have_formed_chain(five); }));
  for (const std::size_t gone : {0U, 2U, 4U}) lossy_town::kill(*five[gone]);
  watched& left = *five[1];
  watched& other = *five[3];
  const auto forced = town.force(left);
  INFO(forced.first.message());
  REQUIRE_FALSE(forced.first);
  REQUIRE_FALSE(town.put(left, "k", "on"));
  REQUIRE(town.all.until([&] { return lossy_town::replicas(left) == std::set{own_id(left), own_id(other)}; }));
  CHECK(town.read(other, "k") == "on");
  CHECK_FALSE(town.put(other, "k", "over"));
  CHECK(town.read(left, "k") == "over");
  CHECK(left.node->status().chain_remark.empty());
}

TEST_CASE("forcing a chain is refused while a majority of the voters answers", "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  REQUIRE_FALSE(town.put(*three[0], "k", "v"));
  CHECK(town.force(*three[0]).first == errc::has_quorum);
  lossy_town::kill(*three[1]);
  CHECK(town.force(*three[0]).first == errc::has_quorum);
  CHECK_FALSE(town.put(*three[0], "k", "on"));
  CHECK(town.read(*three[2], "k") == "on");
}

TEST_CASE("forcing a chain is refused on a node that is not a replica", "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  watched& user = town.start("user", 0);
  watched& spare = town.start("spare");
  watched& alone = town.start("alone", 1);
  for (watched* one : {&user, &spare, &alone})
    REQUIRE(town.all.until([&] { return one->last<chain_formed>() != nullptr; }));
  for (watched* one : {three[0], three[1]}) lossy_town::kill(*one);
  for (watched* one : {&user, &spare, &alone}) CHECK(town.force(*one).first == errc::not_serving);
}

TEST_CASE("a chain can be forced although a lost voter's last answer arrives afterwards", "[node][force]") {
  lossy_town town;
  world apart;  // of the node that stays: it runs only while this test lets it
  const auto run_both = [&](const auto& reached) {
    const auto end = artillery::clock::now() + 20s;
    while (!reached() && artillery::clock::now() < end) {
      for (world* each : {&town.all, &apart}) each->until(reached, 1ms);
    }
    return reached();
  };
  const std::vector<watched*> three = {&town.start("a"), &town.start("b"), &apart.start(town.config_of("c"))};
  for (const watched* one : three) REQUIRE(run_both([&] { return one->last<chain_formed>() != nullptr; }));
  watched& left = *three[2];
  const duration lease = left.node->chain()->lease;
  const auto lease_until = [&] { return left.node->status().replica.confirmed_until(); };
  const time_point first = artillery::clock::now() + lease;
  REQUIRE(run_both([&] { return lease_until() > first; }));

  // The node requests its lease again, and then begins to force a chain. After that, the voters answer and end.
  const time_point requested = lease_until();
  REQUIRE(apart.until([&] { return artillery::clock::now() > requested - lease / 2; }));
  std::optional<std::error_code> forced;
  left.node->async_force_chain([&](std::error_code error, const forced_chain&) { forced = error; });
  apart.context.restart();
  while (apart.context.poll() > 0) continue;
  REQUIRE(town.all.until([&] { return artillery::clock::now() > requested - lease / 3; }));
  for (const std::size_t gone : {0U, 1U}) lossy_town::kill(*three[gone]);
  REQUIRE(apart.until([&] { return forced.has_value(); }));
  CHECK(forced == std::error_code{});
}

TEST_CASE("nodes that return from the lost chain join the forced chain", "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  REQUIRE_FALSE(town.put(*three[0], "k", "v"));
  watched& left = *three[2];
  for (watched* one : {three[0], three[1]}) lossy_town::kill(*one);
  REQUIRE_FALSE(town.force(left).first);
  CHECK_FALSE(town.put(left, "k", "on"));

  for (const char* name : {"a", "b"}) {
    watched& back = town.start(name);
    REQUIRE(town.all.until([&] { return is_replica(back); }));
    CHECK(town.read(back, "k") == "on");
  }
  CHECK(town.all.until([&] { return lossy_town::replicas(left).size() == 3; }));
}

TEST_CASE("a forced chain survives the restart of its voter, and can be forced again", "[node][force]") {
  lossy_town town;
  const auto three = town.start_three();
  REQUIRE_FALSE(town.put(*three[0], "k", "v"));
  watched& left = *three[0];
  for (watched* one : {three[1], three[2]}) lossy_town::kill(*one);
  const auto first = town.force(left);
  REQUIRE_FALSE(first.first);
  watched& fresh = town.start("d");
  REQUIRE(town.all.until([&] { return is_replica(fresh); }));
  lossy_town::kill(left);
  REQUIRE(town.all.until([&] { return fresh.node->status().members == 1; }));
  watched& again = town.start("a");
  REQUIRE(town.all.until([&] { return is_replica(again); }));
  CHECK(town.read(again, "k") == "v");

  // The only vote may have followed the replica during the restart.
  const bool has_moved = again.node->chain()->voters.front().id.node == own_id(fresh);
  watched& survivor = has_moved ? again : fresh;
  lossy_town::kill(has_moved ? fresh : again);
  const auto second = town.force(survivor);
  INFO(second.first.message());
  REQUIRE_FALSE(second.first);
  CHECK(second.second.view.epoch > first.second.view.epoch);
  CHECK(second.second.former_vote.empty() == !has_moved);
  CHECK(town.read(survivor, "k") == "v");
}

TEST_CASE("a chain whose objects were only in memory begins again by itself after all its nodes restarted",
          "[node][restart]") {
  lossy_town town;
  const auto three = town.start_three();
  watched& user = town.start("user", 0);
  REQUIRE_FALSE(town.put(user, "k", "lost"));
  const std::uint64_t lost_epoch = user.node->chain()->epoch;
  for (watched* one : three) lossy_town::kill(*one);
  for (const char* name : {"a", "b", "c"}) town.start(name);
  REQUIRE(town.all.until([&] { return !town.put(user, "new", "kept"); }));
  CHECK(user.node->chain()->epoch > lost_epoch);
  CHECK(town.read(user, "k").empty());
  CHECK(says(town.remarks, "its data was only in memory"));
}

TEST_CASE("a chain does not begin again by itself while a node is away that may hold its objects", "[node][restart]") {
  lossy_town town;
  const auto three = town.start_three();
  watched& user = town.start("user", 0);
  REQUIRE(town.all.until([&] { return user.last<chain_formed>() != nullptr; }));
  for (watched* one : three) lossy_town::kill(*one);
  watched& again = town.start("a");
  town.start("b");
  for (const watched* one : {&again, &user}) {
    REQUIRE(town.all.until([&] { return one->last<chain_conflict>() != nullptr; }));
    CHECK(one->last<chain_conflict>()->why == chain_conflict::reason::data_lost);
  }
  CHECK(town.put(again, "k", "refused") == errc::not_serving);
  CHECK(town.put(user, "k", "refused") == errc::not_serving);
  user.events.clear();
  SECTION("it does once that node has restarted, too") {
    town.start("c");
  }
  SECTION("an operator can decide that the node will not return") {
    CHECK_FALSE(town.all.error_of([&](auto done) {
      again.node->async_change_chain(replication::view_change::restart(), call_options{15s}, std::move(done));
    }));
  }
  REQUIRE(town.all.until([&] { return user.node->status().chain == chain_state::formed; }));
  CHECK(town.all.until([&] { return user.last<chain_formed>() != nullptr; }));  // the conflict is over
  CHECK_FALSE(town.put(user, "k", "on"));
}
