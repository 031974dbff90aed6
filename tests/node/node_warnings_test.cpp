// Tests what a node reports about mistakes in the configuration of its cluster.
#include <linux/magic.h>
#include <unistd.h>

#include <algorithm>
#include <asio/error.hpp>
#include <asio/ip/udp.hpp>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "net/file/durable_file.hpp"
#include "node/node_world.hpp"
#include "support/scratch_directory.hpp"

using namespace artillery;
using namespace node_world;

namespace {

using lines = std::shared_ptr<std::vector<std::string>>;

/// Keeps the warnings of a node.
lines kept_warnings(node_config& of) {
  auto kept = std::make_shared<std::vector<std::string>>();
  of.log = [kept](log_level level, std::string_view, std::string_view text) {
    if (level >= log_level::warning) kept->emplace_back(text);
  };
  return kept;
}

std::size_t containing(const lines& all, std::string_view text) {
  return static_cast<std::size_t>(
      std::count_if(all->begin(), all->end(), [&](const std::string& one) { return one.find(text) != one.npos; }));
}

bool warns_of(const watched& one, std::string_view text) {
  const auto warnings = one.node->status().warnings;
  return std::any_of(warnings.begin(), warnings.end(),
                     [&](const std::string& each) { return each.find(text) != each.npos; });
}

}  // namespace

TEST_CASE("a node that cannot open the discovery port ends before it reports that it has started",
          "[node][discovery]") {
  world all;
  node_config config = all.config(1);
  config.start_patience = duration{0};
  // Another program uses the port, and does not share it.
  asio::ip::udp::socket other{all.context, {asio::ip::udp::v4(), config.discovery_port}};
  auto& one = all.start(config);
  REQUIRE(all.until([&] { return one.ended.has_value(); }));
  CHECK(*one.ended == std::errc::address_in_use);
  CHECK(one.last<node_started>() == nullptr);
}

TEST_CASE("a node whose port is in use names the process that uses it", "[node][warnings]") {
  world all;
  // The number of an ephemeral port could belong to a TCP connection of another test, too.
  asio::ip::udp::socket other{all.context, {asio::ip::address_v4::loopback(), tests::own_port()}};
  node_config config = all.config(1);
  config.bind = endpoint::v4(127, 0, 0, 1, other.local_endpoint().port());
  const lines logged = kept_warnings(config);
  auto& one = all.start(config);
  REQUIRE(all.until([&] { return !logged->empty(); }));
  CAPTURE(*logged);
  CHECK(containing(logged, "pid " + std::to_string(::getpid())) == 1);
  CHECK(containing(logged, "End that process, or choose another port") == 1);
  other.close();
  CHECK(all.until([&] { return one.last<node_started>() != nullptr; }));
  CHECK(containing(logged, "nothing prevents the start any longer") == 1);
}

TEST_CASE("a node without keys that other machines can reach says how to protect it", "[node][warnings]") {
  world all;
  node_config config = all.config(1);
  const lines inside = kept_warnings(config);
  auto& one = all.start(config);
  REQUIRE(all.until([&] { return one.last<node_started>() != nullptr; }));
  CHECK(containing(inside, "has no keys") == 0);
  config.bind = endpoint::v4(0, 0, 0, 0, 0);
  const lines outside = kept_warnings(config);
  auto& other = all.start(config);
  REQUIRE(all.until([&] { return other.last<node_started>() != nullptr; }));
  CHECK(containing(outside, "artillery key generate") == 1);
}

TEST_CASE("nodes of one cluster that expect no others report once that their data is separate", "[node][warnings]") {
  world all;
  node_config config = all.config(1);
  const lines logged = kept_warnings(config);
  auto& one = all.start(config);
  auto& two = all.start(all.config(1));
  auto& client = all.start(all.config(0));
  REQUIRE(all.until([&] { return warns_of(one, "private chain") && warns_of(two, "private chain"); }));
  REQUIRE(all.until([&] { return containing(logged, "private chain") == 1; }));
  auto& three = all.start(all.config(1));
  REQUIRE(all.until([&] { return one.node->status().members == 4 && warns_of(three, "private chain"); }));
  CHECK(containing(logged, "private chain") == 1);
  CHECK(client.node->status().warnings.empty());
}

TEST_CASE("a node that waits for others names nodes of another cluster on the same link", "[node][warnings]") {
  world all;
  node_config mistyped = all.config(2);
  mistyped.cluster += "x";
  auto& one = all.start(all.config(2));
  auto& other = all.start(mistyped);
  const auto is_told = [](const watched& at) {
    return at.node->status().chain_remark.find("same cluster name") != std::string::npos;
  };
  REQUIRE(all.until([&] { return is_told(one) && is_told(other); }));
  CHECK(one.node->status().warnings.empty());
}

TEST_CASE("a seed of another cluster is a warning of a node that waits for nobody", "[node][warnings]") {
  world all;
  auto& one = all.start(all.config(1));
  REQUIRE(all.until([&] { return one.last<node_started>() != nullptr; }));
  node_config mistyped = all.config(1);
  mistyped.cluster += "x";
  mistyped.seeds = {one.last<node_started>()->membership};
  auto& other = all.start(mistyped);
  CHECK(all.until([&] { return warns_of(one, "same cluster name") && warns_of(other, "same cluster name"); }));
}

TEST_CASE("a failed member disappears from the list of a node when it is forgotten", "[node][forget]") {
  world all;
  auto& one = all.start(all.config(1));
  auto& two = all.start(all.config(1));
  REQUIRE(all.until([&] { return one.node->members().size() == 2; }));
  const node_id gone = two.node->self().id;
  const auto forget = [&] { return all.error_of([&](auto done) { one.node->async_forget(gone, std::move(done)); }); };
  CHECK(forget() == errc::invalid_argument);
  two.node.reset();
  REQUIRE(all.until([&] { return one.last_of_membership<membership::failed>() != nullptr; }));
  CHECK(one.node->members().size() == 2);
  CHECK_FALSE(forget());
  CHECK(one.node->members().size() == 1);
}

TEST_CASE("the warnings of a node say when its chain has a majority of voters again", "[node][warnings]") {
  world all;
  const support::scratch_directory scratch;
  const auto named = [&](const std::string& name) {
    node_config config = all.config(3);
    config.name = name;
    config.directory = scratch.file(name);
    return config;
  };
  node_config first = named("a");
  const lines logged = kept_warnings(first);
  watched& a = all.start(first);
  std::vector<watched*> others{&all.start(named("b")), &all.start(named("c"))};
  const auto is_formed = [&] { return a.node->status().chain == chain_state::formed; };
  REQUIRE(all.until(is_formed));
  for (watched* one : others) one->node.reset();
  REQUIRE(all.until([&] { return containing(logged, "this node reaches no other node of its chain") > 0; }));
  CHECK(containing(logged, "the chain can be used now") == 0);
  for (const char* name : {"b", "c"}) all.start(named(name));
  REQUIRE(all.until([&] { return containing(logged, "the chain can be used now") > 0; }));
  CHECK(containing(logged, "the chain can be used now") == 1);
}

TEST_CASE("a chain at its memory limit refuses writes and says why, and accepts them again after an erase",
          "[node][warnings]") {
  world all;
  node_config config = all.config(1);
  config.store_bytes_max = 10'000;
  const lines logged = kept_warnings(config);
  auto& one = all.start(config);
  REQUIRE(all.until([&] { return one.node->status().chain == chain_state::formed; }));
  const std::string value(9'500, 'v');
  const auto put = [&](const char* key) {
    return all
        .result_of<replication::write_result>(
            [&](auto done) { one.node->async_put(key, value, call_options{15s}, std::move(done)); })
        .first;
  };
  REQUIRE_FALSE(put("a"));
  CHECK(put("b") == errc::store_full);
  CHECK(warns_of(one, "delete keys, or raise `store_bytes_max`"));
  REQUIRE_FALSE(all.result_of<replication::write_result>(
                       [&](auto done) { one.node->async_erase("a", call_options{15s}, std::move(done)); })
                    .first);
  CHECK_FALSE(put("b"));
  CHECK(containing(logged, "writes are refused") == 1);
  CHECK(containing(logged, "is free again") == 1);
}

TEST_CASE("NFS is a danger to a directory, and a local disk is none", "[node][warnings]") {
  CHECK_THAT(std::string{net::danger_of_file_system(NFS_SUPER_MAGIC)}, Catch::StartsWith("is on NFS"));
  CHECK(net::danger_of_file_system(EXT4_SUPER_MAGIC).empty());
}

TEST_CASE("a node whose directory is in memory says that it loses its data with the machine", "[node][warnings]") {
  world all;
  node_config config = all.config(1);
  config.directory = "/dev/shm/artillery-test-" + std::to_string(::getpid());
  const lines logged = kept_warnings(config);
  auto& one = all.start(config);
  CHECK(all.until([&] { return containing(logged, "is in memory, not on a disk") == 1; }));
  one.node.reset();
  REQUIRE(all.until([&] { return one.ended.has_value(); }));
  std::filesystem::remove_all(config.directory);
}
