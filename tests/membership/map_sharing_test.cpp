#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "catch.hpp"
#include "recorder.hpp"
#include "worlds/maps/map_cluster.hpp"

using namespace artillery;
using namespace std::chrono_literals;

namespace {

/// A simulated cluster whose members know each other.
struct sharing_members {
  sharing_members(std::size_t count, std::uint64_t seed, const membership::config& settings = {}) : cluster{seed} {
    for (; count > 0; --count) cluster.add(settings);
    converge(10s);
    world.run_for(2s);
  }

  void converge(duration limit) {
    cluster.converge(limit);
    REQUIRE(cluster.violations() == std::vector<std::string>{});
  }
  void put(sim::host owner, const std::string& key, std::size_t size) {
    cluster.write(owner, {{key, std::string(size, 'x')}});
  }
  /// Writes another value each 20 ms, from now on.
  void keep_writing(sim::host owner, std::size_t size, duration length) {
    for (duration at{}; at < length; at += 20ms, --size)
      world.schedule(world.now() + at, [this, owner, size] { put(owner, "busy", size); });
  }
  /// No other member receives the gossip about this write.
  void put_unnoticed(sim::host owner, const std::string& key) {
    world.isolate(owner);
    put(owner, key, 10);
    world.run_for(50ms);
    world.heal();
  }

  sim::map_cluster cluster;
  sim::world& world = cluster.world();
};

membership::config forgetting_after(duration tombstone) {
  membership::config settings;
  settings.tombstone = tombstone;
  settings.gossip_to_failed = 1s;
  return settings;
}

}  // namespace

TEST_CASE("a small change of a map reaches all members in milliseconds, without a stream", "[membership][maps]") {
  sharing_members all{16, 1};
  all.put(3, "large", 65'536);
  all.converge(50ms);
  all.world.run_for(100ms);
  all.put(3, "small", 100);
  for (const sim::host each : all.cluster.members()) all.cluster.block_streams_to(each);
  all.converge(25ms);
}

TEST_CASE("busy owners do not hold up a change that fills a datagram", "[membership][maps]") {
  sharing_members all{8, 1};
  for (std::size_t tick = 0; tick < 300; ++tick) {
    const auto write = [&all, tick] { all.put(static_cast<sim::host>(tick % 4), "busy", 100 + tick % 7); };
    all.world.schedule(all.world.now() + std::chrono::milliseconds{tick}, write);
  }
  all.world.run_for(105ms);
  all.put(7, "rare", 1'000);
  all.world.run_for(80ms);
  for (const sim::host each : all.cluster.members()) CHECK(all.cluster.map_of(7, each).get("rare"));
}

TEST_CASE("a new member has all maps at once, also that of a member that left", "[membership][maps]") {
  sharing_members all{8, 1};
  for (const sim::host each : all.cluster.members()) all.put(each, "state", 65'536);
  all.cluster.leave(3);
  all.world.run_for(3s);
  const sim::host added = all.cluster.add();
  all.world.run_for(20ms);
  for (sim::host owner = 0; owner < added; ++owner) CHECK(all.cluster.map_of(owner, added).get("state"));
  CHECK(all.cluster.map_of(3, added).state == membership::member_state::left);
  all.converge(1s);
}

TEST_CASE("new members pass on the map of an absent owner only for the time of a tombstone", "[membership][maps]") {
  const membership::config settings = forgetting_after(60s);
  sharing_members all{2, 1, settings};
  all.put(1, "state", 10);
  all.converge(50ms);
  if (GENERATE(true, false)) {
    all.cluster.leave(1);
  } else {
    all.world.crash(1);
  }
  REQUIRE(all.world.run_until([&all] { return all.cluster.core(0).present() == 0; }, 1min));
  sim::host newest = 0;
  for (const bool is_in_time : {true, true, false}) {  // after 24, 49 and 74 s, each through the one before
    all.world.run_for(24s);
    const sim::host before = std::exchange(newest, all.cluster.add(settings));
    all.world.run_for(1s);
    CHECK(all.cluster.map_of(1, newest).get("state").has_value() == is_in_time);
    if (is_in_time) all.cluster.leave(before);
  }
  for (const duration pause : {15s, 60s}) {  // while one member has the map, and after that
    all.world.run_for(pause);
    const std::uint64_t comparisons = all.cluster.total(&membership::counters::map_comparisons);
    all.world.run_for(10s);
    CHECK(all.cluster.total(&membership::counters::map_comparisons) == comparisons);
  }
  for (const sim::host each : all.cluster.members()) CHECK(all.cluster.core(each).maps().digest() == 0);
  all.converge(1s);
}

TEST_CASE("a forgotten member shares its map after it has returned with an earlier clock", "[membership][maps]") {
  membership::config settings = forgetting_after(20s);
  settings.map_file = "map";
  sharing_members all{12, 1, settings};
  all.cluster.set_clock_ahead(true);
  const sim::host owner = all.cluster.add(settings);
  all.put(owner, "before", 10);
  all.converge(5s);
  all.cluster.leave(owner);
  all.world.run_for(1min);
  all.cluster.set_clock_ahead(false);
  all.cluster.restart(owner, GENERATE(sim::map_cluster::keeps::id, sim::map_cluster::keeps::file));
  all.world.run_for(5s);
  all.put(owner, "after", 10);
  all.converge(3s);
  CHECK(all.cluster.map_of(owner, 0).get("after"));
}

TEST_CASE("a member with an outdated list does not bring back an earlier generation", "[membership][maps]") {
  sharing_members all{3, 1, forgetting_after(20s)};
  all.put(1, "erased", 10);
  all.converge(50ms);
  all.world.isolate(2);
  all.world.pause(2);
  all.cluster.write(1, {{"erased"}});
  all.world.run_for(1s);
  all.cluster.restart(1, sim::map_cluster::keeps::id);
  all.world.run_for(5s);
  all.cluster.leave(1);
  all.world.run_for(1min);
  all.world.heal();
  all.world.resume(2);
  CHECK_FALSE(all.world.run_until([&all] { return all.cluster.map_of(1, 0).get("erased").has_value(); }, 1min));
  all.converge(1min);
}

TEST_CASE("a map that fitted nowhere is forgotten when its owner restarts without it", "[membership][maps]") {
  membership::config settings;
  settings.maps_bytes_max = 1'000;
  sharing_members all{2, 1, settings};
  all.put(1, "large", 5'000);
  all.converge(50ms);
  REQUIRE(all.cluster.map_of(1, 0).status == membership::map_status::incomplete);
  all.cluster.restart(1, sim::map_cluster::keeps::id);
  all.converge(5s);
  CHECK(all.cluster.map_of(1, 0).status == membership::map_status::forgotten);
  all.put(1, "small", 10);
  all.converge(50ms);
  CHECK(all.cluster.map_of(1, 0).get("small"));
}

TEST_CASE("the repair of a map sends only what is missing", "[membership][maps]") {
  sharing_members all{2, 1};
  all.put(0, "large", 65'536);
  all.converge(50ms);
  const std::uint64_t before = all.world.counters().frame_bytes_sent;
  all.put_unnoticed(0, "small");
  all.converge(3s);
  CHECK(all.world.counters().frame_bytes_sent - before < 2'000);
}

TEST_CASE("an idle cluster sends as many bytes with maps as without", "[membership][maps]") {
  sharing_members all{4, 1};
  const auto bytes_of_a_minute = [&all] {
    all.world.run_for(30s);
    const sim::world_counters before = all.world.counters();
    all.world.run_for(1min);
    const sim::world_counters& after = all.world.counters();
    return std::pair{after.datagram_bytes_sent - before.datagram_bytes_sent,
                     after.frame_bytes_sent - before.frame_bytes_sent};
  };
  const auto without = bytes_of_a_minute();
  for (const sim::host each : all.cluster.members()) all.put(each, "state", 2'000);
  const auto with = bytes_of_a_minute();
  CHECK(with.first == without.first);
  CHECK(with.second == without.second);
}

TEST_CASE("an owner that has started with an older file begins a new generation", "[membership][maps]") {
  membership::config settings;
  settings.map_file = "map";
  sharing_members all{3, 1, settings};
  for (const char* key : {"kept", "lost"}) {
    all.put(0, key, 1);
    all.converge(50ms);
  }
  const std::uint64_t generation = all.cluster.map_of(0, 1).generation();
  all.cluster.restart(0, sim::map_cluster::keeps::older_file);
  const std::size_t writes = GENERATE(0U, 1U, 2U);  // to a version below, at and above that of "lost"
  for (std::size_t size = 0; size < writes; ++size) all.put(0, "new", size);
  all.converge(5s);
  CHECK(all.cluster.map_of(0, 1).generation() != generation);
  CHECK(all.cluster.map_of(0, 1).get("kept"));
  CHECK_FALSE(all.cluster.map_of(0, 1).get("lost"));
  CHECK(all.cluster.total(&membership::counters::maps_diverged) > 0);
}

TEST_CASE("an older file is detected although the keys could stem from later writes", "[membership][maps]") {
  membership::config settings;
  settings.map_file = "map";
  settings.map_tombstones_max = 0;
  sharing_members all{2, 1, settings};
  for (const char* key : {"kept", "lost"}) {
    all.put(0, key, 1);
    all.converge(50ms);
  }
  const std::uint64_t generation = all.cluster.map_of(0, 1).generation();
  all.world.isolate(0);
  all.cluster.restart(0, sim::map_cluster::keeps::older_file);
  SECTION("the lost version has another expiry") {
    all.cluster.write(0, {{"lost", "x"}}, 1h);
  }
  SECTION("a later tombstone is collected") {
    all.put(0, "new", 1);
    all.cluster.write(0, {{"new"}});
  }
  all.world.run_for(200ms);
  all.world.heal();
  all.converge(5s);
  CHECK(all.cluster.map_of(0, 1).generation() != generation);
}

TEST_CASE("the map of a running member evicts that of the longest absent one", "[membership][maps]") {
  membership::config settings;
  settings.maps_bytes_max = 2'500;
  sharing_members all{4, 1, settings};
  for (const sim::host each : {1U, 2U, 3U}) {
    all.put(each, "state", 1'000);
    if (each < 3) all.cluster.leave(each);
    all.world.run_for(2s);
  }
  all.converge(1s);
  CHECK(all.cluster.map_of(1, 0).status == membership::map_status::incomplete);
  CHECK(all.cluster.map_of(2, 0).get("state"));
  CHECK(all.cluster.map_of(3, 0).get("state"));
}

TEST_CASE("a key expires on time without its owner, also at a member that joined later", "[membership][maps]") {
  sharing_members all{2, 1};
  all.cluster.write(1, {{"expires", "v"}, {"renewed", "v"}, {"stays", "v"}}, 10s);
  all.cluster.write(1, {{"renewed", "v"}}, 20s);
  all.cluster.write(1, {{"stays", "v"}});
  all.world.run_for(1s);
  all.cluster.leave(1);
  all.world.run_for(4s);
  all.cluster.add();
  for (const auto& [wait, keys] : {std::pair{4'990ms, 3U}, {20ms, 2U}, {10s, 1U}}) {
    all.world.run_for(wait);
    for (const sim::host each : all.cluster.members()) CHECK(all.cluster.map_of(1, each).keys() == keys);
  }
  all.converge(1s);
}

TEST_CASE("a member of version 3 relays a key, and its expiry follows from another member", "[membership][maps]") {
  sharing_members all{2, 1};
  const sim::host relay = all.cluster.add({}, membership::messages_version_with_maps);
  all.converge(5s);
  all.world.cut(0, 1);
  all.cluster.write(0, {{"key", "v"}}, 20s);
  all.world.run_for(100ms);
  CHECK(all.cluster.map_of(0, 1).get("key"));
  all.world.heal();
  all.converge(10s);
  all.world.pause(0);
  all.world.run_for(20s);
  CHECK_FALSE(all.cluster.map_of(0, 1).get("key"));
  all.world.resume(0);
  all.world.run_for(1s);
  all.converge(30s);
  CHECK_FALSE(all.cluster.map_of(0, relay).get("key"));
}

TEST_CASE("large values travel both ways if streams open in one direction only", "[membership][maps]") {
  sharing_members all{2, 1};
  all.cluster.block_streams_to(0);
  all.world.run_for(100ms * GENERATE(range(0, 10)));  // each phase of the probes
  all.put(0, "large", 5'000);
  all.put(1, "large", 5'000);
  all.converge(3s);
}

TEST_CASE("maps travel where no datagram passes", "[membership][maps]") {
  sharing_members all{3, 1};
  all.world.set_faults({.loss = 1'000});
  all.put(0, "first", 10);
  all.converge(5s);
  all.world.run_for(20s);
  all.put(1, "after the paths are known", 5'000);
  all.converge(50ms);
}

TEST_CASE("a member of an earlier release receives no message about maps", "[membership][maps]") {
  const bool is_earlier = GENERATE(true, false);
  bench::table node;
  const bench::peer other = bench::make_peer(1);
  membership::claim alive = other.claim();
  const auto facts = std::make_shared<membership::facts>(*alive.facts);
  facts->version_newest =
      is_earlier ? membership::messages_version_with_wrapped : membership::messages_version_with_maps;
  alive.facts = facts;
  node.receive(other.at, membership::gossip{}, {alive});
  const std::vector<membership::map_change> changes{{"key", "value"}};
  REQUIRE_FALSE(node.core.write_map(1, changes, node.now, node.out));
  CHECK(node.out.all<membership::map_message>().empty() == is_earlier);
  for (int probes = 0; probes < 4; ++probes) node.answer(node.next_ping());
  REQUIRE_FALSE(node.core.leave(node.now, node.out));
  CHECK((node.core.counted().map_comparisons == 0) == is_earlier);
}

TEST_CASE("a rejected member neither reads maps nor adds its own", "[membership][maps]") {
  membership::config settings;
  settings.accept = [](const membership::member& who) { return who.name != "n2" || who.boot == 3; };
  sharing_members all{3, 1, settings};
  all.cluster.restart(2, sim::map_cluster::keeps::id);
  all.world.run_for(1s);
  all.put(0, "inside", 10);
  all.put(2, "outside", 10);
  all.world.run_for(1min);
  CHECK(all.cluster.map_of(0, 1).get("inside"));
  CHECK_FALSE(all.cluster.map_of(0, 2).get("inside"));
  CHECK_FALSE(all.cluster.map_of(2, 0).get("outside"));
}

TEST_CASE("writes faster than the network are combined, and cause no suspicion", "[membership][maps]") {
  sharing_members all{4, 1};
  all.world.set_faults({.stream_bytes_per_ms = 20, .stream_frames_take_time = true});
  all.keep_writing(0, 10'000, 10s);
  for (int period = 0; period < 5; ++period) {
    const std::uint64_t before = all.cluster.map_of(0, 3).version();
    all.world.run_for(2s);
    CHECK(all.cluster.map_of(0, 3).version() > before);
    CHECK(all.cluster.core(0).held() < 20);
  }
  all.converge(3s);
  CHECK(all.cluster.core(3).counted().map_deltas_received < 50);
  CHECK(all.cluster.total(&membership::counters::suspicions) == 0);
}

TEST_CASE("a busy owner does not prevent the repair of another map", "[membership][maps]") {
  sharing_members all{2, 1};
  all.world.set_faults({.stream_bytes_per_ms = 20, .stream_frames_take_time = true});
  all.keep_writing(0, 3'000, 10s);
  all.world.run_for(1s);
  all.put_unnoticed(1, "missed");
  all.world.run_for(8s);
  CHECK(all.cluster.map_of(1, 0).get("missed"));
}

TEST_CASE("a map arrives although its frame takes longer than the timeout of a stream", "[membership][maps]") {
  sharing_members all{3, 1};
  all.world.set_faults({.stream_bytes_per_ms = 10, .stream_frames_take_time = true});
  all.put(0, "large", 250'000);
  all.converge(30s);
  CHECK(all.world.counters().frame_bytes_sent < std::uint64_t{3} * 250'000);
}

TEST_CASE("a member that leaves hands over a large value, while others fail or leave", "[membership][maps]") {
  sharing_members all{4, GENERATE(range(1U, 6U))};
  all.world.set_faults({.loss = 300, .stream_bytes_per_ms = 200, .stream_frames_take_time = true});
  all.world.power_off(2);
  all.put(0, "last", membership::map_value_size_max);
  all.cluster.leave(1);
  all.cluster.leave(0);
  REQUIRE(all.world.run_until([&all] { return !all.world.is_up(0); }, 4s));
  CHECK(all.cluster.map_of(0, 3).get("last"));
}
