// The directories of nodes with many chains.
#include <atomic>
#include <fstream>
#include <set>
#include <stdexcept>

#include "artillery/replication/memory_store.hpp"
#include "chains/fleet.hpp"
#include "chains/io/chains_folder.hpp"
#include "support/scratch_directory.hpp"

namespace chains_test {
namespace {

std::error_code end_of(fleet& all, const node_world::watched& started) {
  REQUIRE(all.until([&] { return started.ended.has_value(); }));
  return *started.ended;
}

TEST_CASE("all nodes restart with their data, but not with another number of chains") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  for (std::size_t i = 0; i < 2; ++i) all.put("a", key_in(i, 2), "kept");
  for (const char* each : {"a", "b", "c"}) all.kill(each);

  for (const std::size_t count : {std::size_t{4}, std::size_t{1}}) {
    all.chains.count = count;
    all.log.clear();
    CHECK(end_of(all, all.start("a")) == errc::invalid_configuration);
    INFO(all.log);
    CHECK(all.log.find(count == 1 ? "a sharded cluster" : "a cluster with 2 shards") != std::string::npos);
    all.kill("a");
  }

  all.chains.count = 2;
  all.start_all({"c", "a", "b"});
  for (std::size_t i = 0; i < 2; ++i) CHECK(all.read("b", key_in(i, 2)) == "kept");
}

TEST_CASE("shards run without leases, and a node that disagrees stops its shards") {
  fleet all{2};
  all.leases = GENERATE(lease_mode::none, lease_mode::timed);
  const bool has_leases = all.leases == lease_mode::timed;
  all.start_all({"a", "b", "c"});
  all.put("a", key_in(1, 2), "kept");
  CHECK(all.read("b", key_in(1, 2)) == "kept");
  if (!has_leases) CHECK_FALSE(all["b"].try_read(key_in(1, 2)).found());

  all.leases = has_leases ? lease_mode::none : lease_mode::timed;
  all.start("d");
  const std::string remedy = has_leases ? "Restart it without --no-leases" : "Restart it with --no-leases";
  REQUIRE(all.until([&] { return all.log.find(remedy) != std::string::npos; }));
}

TEST_CASE("a layout file that is damaged, missing or from a later release is refused, and nothing changes") {
  const auto [content, cause] =
      GENERATE(table<std::string, std::string>({{"format 1\nchains 2\nta", "is damaged"},
                                                {"", "is missing"},
                                                {"format 2\n", "later release"},
                                                {"format 1\nchains 2\ntable outside\ncluster 7\n", "as in etcd"}}));
  fleet all{2};
  std::filesystem::create_directories(all.folder("a") + "/chains/1");
  if (!content.empty()) std::ofstream{all.folder("a") + "/chains/layout"} << content;

  CHECK(end_of(all, all.start("a")) == errc::invalid_configuration);
  INFO(all.log);
  CHECK(all.log.find(cause) != std::string::npos);
  CHECK(std::filesystem::exists(all.folder("a") + "/chains/1"));
}

TEST_CASE("a drained node hands its replicas over, and deletes them") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  for (std::size_t i = 0; i < 2; ++i) all.put("a", key_in(i, 2), "moved");
  const artillery::node_id drained = all["a"].self().id;
  const auto drain = [&] {
    return all.result_of<std::string>([&](auto done) { artillery::chains::async_drain(all["b"], drained, done); })
        .first;
  };
  CHECK(drain() == errc::last_copy);

  all.start_all({"d"});
  all.wait_for("b", [](const status& known) { return known.hosts.size() == 4; });
  REQUIRE_FALSE(drain());
  all.wait_for("a", [&](const status&) {
    return !std::filesystem::exists(all.folder("a") + "/chains/0") &&
           !std::filesystem::exists(all.folder("a") + "/chains/1");
  });
  all.wait_until_whole("d");
  for (std::size_t i = 0; i < 2; ++i) CHECK(all.read("a", key_in(i, 2)) == "moved");
}

TEST_CASE("a node whose stores cannot be opened counts as absent, and takes replicas once they can") {
  fleet all{2};
  all.start_all({"a", "b", "c"});
  for (std::size_t i = 0; i < 2; ++i) all.put("a", key_in(i, 2), "kept");
  const auto is_broken = std::make_shared<std::atomic<bool>>(true);
  all.chains.open_store = [is_broken](const std::string&) {
    if (*is_broken) throw std::runtime_error{"the disk is broken"};
    return std::make_shared<memory_store>();
  };
  all.start("d");
  const auto is_named = [](const std::string& each) {
    return each.contains(": d (it runs, but cannot hold replicas)");
  };
  all.wait_for("a", [&](const status& known) { return std::ranges::any_of(known.warnings, is_named); });
  CHECK(all.read("d", key_in(0, 2)) == "kept");

  *is_broken = false;
  all.wait_for("d", [](const status& known) { return known.warnings.empty(); });
  all.wait_until_whole("d");
  all.wait_for("d", [&](const status&) {
    return all["d"].try_read(key_in(0, 2)).found() || all["d"].try_read(key_in(1, 2)).found();
  });
}

TEST_CASE("deleting a replica keeps the files that its engine has set aside") {
  namespace fs = std::filesystem;
  support::scratch_directory scratch;
  const artillery::chains::chains_folder folder{scratch.file("node"), 2, true};
  const fs::path chains = scratch.file("node") + "/chains";
  for (const char* each :
       {"0/log", "0/engine/live", "0/engine/damaged-1/new", "0/damaged-engine-1/old", "1/engine/live"}) {
    fs::create_directories((chains / each).parent_path());
    std::ofstream{chains / each} << "data";
  }
  CHECK_THAT(folder.erase(0), Catch::Contains("saved-0-"));
  CHECK(folder.erase(1).empty());

  std::set<std::string> left;
  for (const auto& each : fs::recursive_directory_iterator{chains}) {
    if (each.is_regular_file()) left.insert(each.path().lexically_relative(chains).string());
  }
  CHECK(left == std::set<std::string>{"saved-0-1/damaged-engine-1/old", "saved-0-1/damaged-engine-2/new"});
}

}  // namespace
}  // namespace chains_test
