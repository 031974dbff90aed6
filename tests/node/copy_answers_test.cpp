#include "node/procedures/copy_answers.hpp"

#include <string>
#include <vector>

#include "catch.hpp"
#include "node/chain_tags.hpp"

using namespace artillery;
using namespace artillery::detail;
using membership::member_state;

namespace {

node_id voter_id(std::uint64_t low) {
  return {0, low};
}

/// A chain of epoch 5 whose only replica was node 1. Nodes 1 to 3 are its voters.
replication::view lost_chain() {
  replication::view chain;
  chain.epoch = 5;
  for (std::uint64_t i = 1; i <= 3; ++i) chain.voters.push_back({{voter_id(i), 1}, endpoint::v4(127, 0, 0, 1, 7001)});
  chain.replicas = {chain.voters.front()};
  return chain;
}

membership::member spare(std::uint64_t low, member_state state) {
  membership::member made;
  made.id = voter_id(low);
  made.state = state;
  made.tags["replica"] = to_string(replica_tag{endpoint::v4(127, 0, 0, 1, 7000), 9, 3, 7001});
  return made;
}

/// The answers that node 1 has after nodes 2 and 3 sent these.
copy_answers copies_after(const std::vector<std::string>& answers_of_2_and_3) {
  copy_answers all{lost_chain(), chain_lives{{}, {voter_id(1), 9}}};
  all.take(voter_id(1), "none 5");
  std::uint64_t from = 2;
  for (const std::string& each : answers_of_2_and_3) all.take(voter_id(from++), each);
  return all;
}

replication::replica_status status_of(replication::role role, std::uint64_t last) {
  replication::replica_status status;
  status.role = role;
  status.last = last;
  status.view.epoch = 5;
  return status;
}

}  // namespace

TEST_CASE("no copy is left if every voter answers that it has none", "[node][lives]") {
  CHECK(copies_after({"none 5", "none 5"}).show_no_copy());
}

TEST_CASE("a node that does not answer may have a copy", "[node][lives]") {
  CHECK_FALSE(copies_after({"none 5"}).show_no_copy());
  CHECK(copies_after({"none 5"}).missing() == std::vector{voter_id(3)});
}

TEST_CASE("a copy that a node kept when the chain dropped it is a copy", "[node][lives]") {
  CHECK_FALSE(copies_after({"none 5", "7 9"}).show_no_copy());
  CHECK(copies_after({"none 5", "7 9"}).with_copy() == std::vector{voter_id(3)});
}

TEST_CASE("a node that knows another view does not count as one without a copy", "[node][lives]") {
  CHECK_FALSE(copies_after({"none 5", "none 0"}).show_no_copy());
  CHECK_FALSE(copies_after({"none 5", "none 6"}).show_no_copy());
}

TEST_CASE("nodes that host a replica must answer, too, even if they have failed", "[node][lives]") {
  const chain_lives lives{{spare(4, member_state::alive), spare(5, member_state::failed), spare(6, member_state::left)},
                          {voter_id(1), 9}};
  CHECK(copy_answers{lost_chain(), lives}.missing() ==
        std::vector{voter_id(1), voter_id(2), voter_id(3), voter_id(4), voter_id(5)});
}

TEST_CASE("a spare that may have a copy must answer, even after membership has forgotten it", "[node][lives]") {
  const chain_lives before{{spare(4, member_state::failed), spare(5, member_state::alive),
                            spare(6, member_state::alive), spare(7, member_state::failed)},
                           {voter_id(1), 9}};
  copy_answers earlier{lost_chain(), before};
  earlier.take(voter_id(5), "7 9");
  earlier.take(voter_id(6), "none 5");
  const chain_lives after{{spare(7, member_state::left)}, {voter_id(1), 9}};
  copy_answers later{lost_chain(), after};
  later.keep_forgotten(earlier, after);
  CHECK(later.missing() == std::vector{voter_id(1), voter_id(2), voter_id(3), voter_id(4), voter_id(5)});
}

TEST_CASE("a node reports that it has no copy only if it serves none and has read its disk", "[node][lives]") {
  using replication::role;
  CHECK(copy_answers::answer_of(status_of(role::none, 0)) == "none 5");
  CHECK(copy_answers::answer_of(status_of(role::learner, 0)) == "none 5");
  CHECK(copy_answers::answer_of(status_of(role::none, 3)) == "0 3");
  auto dropped = status_of(role::none, 3);
  dropped.last_epoch = 4;
  CHECK(copy_answers::answer_of(dropped, "version") == "0 3@4");
  CHECK(copy_answers::answer_of(status_of(role::head, 0)) == "0 0");
  replication::replica_status reading = status_of(role::none, 0);
  reading.disk_remark = "reading the data from disk: 40 %";
  CHECK(copy_answers::answer_of(reading) == "none 0");
}
