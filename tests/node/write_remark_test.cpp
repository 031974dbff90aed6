#include "node/diagnosis/write_remark.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "node/chain_tags.hpp"

using namespace artillery;
using namespace artillery::detail;
using namespace std::chrono_literals;
using membership::member_state;

namespace {

constexpr time_point status_time{1h};

/// The status of a healthy node, and its chain of a, b and c.
struct healthy_chain {
  node_status node;
  replication::view chain;
  replication::client_status client;
  std::vector<membership::member> members;
  replication::replica_id own{{0, 1}, 1};  // a

  healthy_chain() {
    node.chain = chain_state::formed;
    chain.epoch = 2;
    for (std::uint64_t low = 1; low <= 3; ++low) {
      const endpoint at = endpoint::v4(127, 0, 0, 1, static_cast<std::uint16_t>(7000 + low));
      chain.replicas.push_back({{{0, low}, low}, at});
      membership::member& one = members.emplace_back();
      one.id = {0, low};
      one.name = std::string(1, static_cast<char>('a' + low - 1));
      one.tags["replica"] = to_string(replica_tag{at, low, 3, 7001});
    }
  }
  [[nodiscard]] std::string remark() const {
    const auto found = why_no_writes({node, chain, client, status_time}, chain_lives{members, own});
    return found ? found->text() : "";
  }
};

}  // namespace

TEST_CASE("the status says nothing about writes while they are answered", "[node][lives]") {
  healthy_chain all;
  CHECK(all.remark().empty());
  all.client.unanswered_since = status_time - 100ms;  // in progress
  CHECK(all.remark().empty());
}

TEST_CASE("the links of a replica that the chain has dropped say nothing about writes", "[node][lives]") {
  healthy_chain all;
  all.own = {{0, 9}, 9};
  all.node.replica.stopped = true;
  CHECK(all.remark().empty());
}

TEST_CASE("the status names the cause and the remedy when writes are not answered", "[node][lives]") {
  healthy_chain all;
  SECTION("the head cannot be reached") {
    all.client.cut_off_since = status_time - 2s;
    CHECK_THAT(all.remark(), Catch::Contains("the head, a (") && Catch::Contains("127.0.0.1:7001") &&
                                 Catch::Contains("check the network"));
  }
  SECTION("a replica has failed") {
    all.node.replica.stopped = true;
    all.members[1].state = member_state::failed;
    CHECK_THAT(all.remark(), Catch::StartsWith("b (") && Catch::Contains("start or reconnect it"));
  }
  SECTION("a replica has failed, and the voters cannot replace it") {
    all.chain.voters = all.chain.replicas;
    all.members[1].state = member_state::left;
    all.members[2].state = member_state::left;
    CHECK_THAT(all.remark(), Catch::StartsWith("no majority of the chain's voters is available"));
    all.chain.replicas = {all.chain.replicas.front()};
    CHECK(all.remark().empty());  // the chain works as long as it is complete
  }
  SECTION("a problem of the chain that does not concern writes is not mentioned") {
    all.node.chain_remark = "there are two chains";
    all.members[1].state = member_state::failed;  // the chain is about to replace it
    CHECK(all.remark().empty());
  }
  SECTION("a replica is alive, and does not answer its neighbour") {
    all.node.replica.stopped = true;
    CHECK_THAT(all.remark(), Catch::Contains("its disk is full, slow or hanging") && Catch::Contains("TCP"));
  }
  SECTION("the disk of another replica is slow") {
    all.node.replica.stopped = true;
    all.node.replicas = {{.id = {0, 2}, .disk = {.sync_time = 3s}}};
    CHECK_THAT(all.remark(), Catch::StartsWith("at b (") && Catch::Contains("3000 ms") && !Catch::Contains("TCP"));
  }
  SECTION("a sync here is still in progress") {
    all.node.replica.stopped = true;
    all.node.replica.self = all.own;
    all.node.replica.disk = {.sync_time = 1s, .is_stalled = true};
    CHECK_THAT(all.remark(), Catch::StartsWith("at a (") && Catch::Contains("the disk hangs or is slow"));
  }
  SECTION("the disk here is full") {
    all.node.replica.stopped = true;
    all.node.replica.disk_remark = "no space left on device";
    CHECK(all.remark() == "no space left on device");
  }
  SECTION("nothing is wrong here, but writes get no answer") {
    all.client.unanswered_since = status_time - 12s;
    CHECK_THAT(all.remark(), Catch::EndsWith("for 12 s: see the status at each other replica"));

    all.own = all.chain.replicas.back().id;
    CHECK_THAT(all.remark(), Catch::Contains("for 12 s: see the status at the head, a ("));
  }
  SECTION("the tail slows the writes for a new replica") {
    const replication::replica_id learner{{0, 4}, 4};
    all.chain.learners.push_back({learner, endpoint::v4(127, 0, 0, 1, 7004)});
    all.members.emplace_back().id = learner.node;
    all.members.back().name = "d";
    all.client.unanswered_since = status_time - 2s;
    all.node.replica.stopped = GENERATE(false, true);
    CHECK_THAT(all.remark(), Catch::Contains("The tail, c (") && Catch::Contains("may also slow the writes"));

    all.own = all.chain.replicas.back().id;
    all.node.replica.learners = {{.id = learner, .slows_writes = true}};
    CHECK_THAT(all.remark(),
               Catch::Contains("writes are slowed, so that the new replica d (") && !Catch::Contains("head"));
  }
}
