// How nodes choose the founders of a chain if some were restored from a backup.
#include <string>

#include "catch.hpp"
#include "node/bootstrapping_nodes.hpp"
#include "replication/interface/epochs.hpp"
#include "replication/views/epoch_layout.hpp"

using namespace tests;

namespace {

constexpr std::uint32_t monday = 0x00112233;
constexpr std::uint32_t tuesday = 0x00112234;

}  // namespace

TEST_CASE("a restored node is among the founders, although others have lower ids", "[node][bootstrap]") {
  bootstrapping_nodes nodes{2};
  nodes.start(1);
  nodes.start(2);
  nodes.start_restored(3, monday);
  nodes.meet({0, 1, 2});
  CHECK(nodes.chain_of(0) == ids({1, 3}));
  CHECK(nodes.chain_of(2) == ids({1, 3}));
  CHECK_FALSE(nodes.voted_twice());
}

TEST_CASE("nodes that were restored from different backups found no chain, and say why", "[node][bootstrap]") {
  bootstrapping_nodes nodes{2};
  nodes.start_restored(1, monday);
  nodes.start_restored(2, tuesday);
  nodes.meet({0, 1});
  for (const std::size_t each : {0U, 1U}) {
    CHECK(nodes.chain_of(each).empty());
    REQUIRE(nodes[each].conflict());
    CHECK(nodes[each].conflict()->why == chain_conflict::reason::backup_unused);
    CHECK(nodes[each].remark().find("restored from different backups") != std::string::npos);
  }
}

TEST_CASE("nodes that were restored from the same backup found a chain", "[node][bootstrap]") {
  bootstrapping_nodes nodes{2};
  nodes.start_restored(1, monday);
  nodes.start_restored(2, monday);
  nodes.meet({0, 1});
  CHECK(nodes.chain_of(0) == ids({1, 2}));
}

TEST_CASE("a restored node does not join a chain that exists, until that chain is gone", "[node][bootstrap]") {
  bootstrapping_nodes nodes{2};
  for (const std::uint64_t id : {1U, 2U}) nodes.start(id);
  nodes.meet({0, 1});
  nodes.start_restored(3, monday);
  nodes.meet({0, 1, 2});
  CHECK(nodes.chain_of(2).empty());
  REQUIRE(nodes[2].conflict());
  CHECK(nodes[2].remark().find("the cluster already has one") != std::string::npos);
  nodes.mark(2, 0, member_state::left);
  nodes.mark(2, 1, member_state::left);
  nodes.start(4);
  nodes.meet({2, 3});
  CHECK(nodes.chain_of(2) == ids({3, 4}));
}

TEST_CASE("the mark of a backup tells two backups apart, and where a new chain's epochs begin", "[node][bootstrap]") {
  const std::uint64_t restored = replication::first_epoch_of(5, 0);
  CHECK(replication::backup_mark(0, 100) == 0);
  CHECK(replication::backup_mark(restored, 100) != replication::backup_mark(restored, 101));
  CHECK(replication::first_epoch_of_mark(replication::backup_mark(restored, 100)) == restored);
}

TEST_CASE("a restored node whose bootstrap was interrupted does not use another chain", "[node][bootstrap]") {
  bootstrapping_nodes nodes{2};
  for (const std::uint64_t id : {1U, 2U}) nodes.start(id);
  nodes.meet({0, 1});
  nodes.start_restored(3, monday);
  nodes[2].voted(42, nodes.now);
  nodes.meet({0, 1, 2});
  CHECK(nodes.chain_of(2).empty());
  REQUIRE(nodes[2].conflict());
  CHECK(nodes[2].conflict()->why == chain_conflict::reason::backup_unused);
}
