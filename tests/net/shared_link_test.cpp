#include <map>

#include "base/random.hpp"
#include "catch.hpp"
#include "net/linked_pair.hpp"

namespace artillery::net {
namespace {

linked_pair pair_with_channels(std::size_t streams) {
  linked_pair pair;
  for (std::size_t i = 0; i < streams; ++i) pair.open(i % 2);
  pair.talk();
  for (auto& each : pair.streams) each[0].shared = each[1].shared = 0;
  pair.link_writes = 0;
  return pair;
}

/// Returns the streams that were closed, each with the side that did it.
std::map<std::size_t, std::size_t> run_links_at_random(linked_pair& pair, detail::random& random, bool has_faults) {
  std::map<std::size_t, std::size_t> closed;
  for (int step = 0; step < 6000; ++step) {
    const std::size_t side = random.below(2);
    const std::size_t index = random.below(pair.streams.size());
    auto& stream = pair.streams[index];
    auto* const link = pair.links.empty() ? nullptr : &pair.links[random.below(pair.links.size())];
    const std::uint64_t kind = random.below(2000);
    if (kind < 500) {
      pair.send(stream, side, random.chance(1, 4) ? random.below(link_core::frame_size_max + 300) : 0);
    } else if (kind < 1500) {
      pair.run(stream, side, random.chance(1, 2));
    } else if (kind < 1650) {
      pair.flush(side);
    } else if (kind < 1980) {
      if (link != nullptr) pair.run(*link, side);
    } else if (kind < 1990) {
      stream[side].is_stalled = random.chance(1, 4);
    } else if (kind < 1992) {
      if (closed.emplace(index, side).second) pair.close(stream, side);
      pair.open(side);
    } else if (has_faults && kind < 1998) {
      pair.pass(std::chrono::milliseconds{random.below(kind < 1995 ? 60 : 5000)});
    } else if (has_faults && link != nullptr) {
      link->is_silent = !link->is_silent;
      if (kind == 1999) linked_pair::reset(*link);
    }
  }
  return closed;
}

}  // namespace

TEST_CASE("streams on shared links deliver each frame once and in order, whatever happens to the links",
          "[net][link]") {
  std::uint64_t shared = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    detail::random random{seed};
    const bool has_faults = seed % 4 != 0;
    linked_pair pair;
    for (std::size_t i = 0; i < 3; ++i) pair.open(i % 2);
    const auto closed = run_links_at_random(pair, random, has_faults);
    for (auto& each : pair.streams) each[0].is_stalled = each[1].is_stalled = false;
    pair.settle();
    pair.pass(link_set::answer_timeout);
    pair.settle();

    REQUIRE(pair.out_of_order == 0);
    for (std::size_t i = 0; i < pair.streams.size(); ++i) {
      const auto& ends = pair.streams[i];
      REQUIRE(ends[0].has_ended == ends[1].has_ended);
      REQUIRE(ends[0].has_ended == closed.contains(i));
      for (const std::size_t side : {0U, 1U}) {
        shared += ends[side].shared;
        if (!ends[side].has_ended || closed.at(i) == side) REQUIRE(ends[1 - side].received == ends[side].sent);
      }
    }
  }
  CHECK(shared > 5000);
}

TEST_CASE("twelve streams share one write, whoever opened them, and their credit needs none", "[net][link]") {
  linked_pair pair = pair_with_channels(12);
  pair.talk(1000);
  CHECK(pair.link_writes == 2000);
  for (const auto& each : pair.streams) CHECK(each[0].shared + each[1].shared == 2000);
}

TEST_CASE("a stream that sends alone mostly avoids the shared link", "[net][link]") {
  linked_pair pair = pair_with_channels(1);
  pair.talk(2000);
  CHECK(pair.streams[0][0].shared < 200);
}

TEST_CASE("a stalled stream leaves the shared link to the others", "[net][link]") {
  linked_pair pair = pair_with_channels(3);
  auto& stalled = pair.streams[0];
  stalled[1].is_stalled = true;
  for (int i = 0; i < 200; ++i) {
    for (auto& each : pair.streams) pair.send(each, 0, 1024);
    pair.settle();
  }
  CHECK(stalled[0].shared <= link_core::channel_bytes_max / 1024);
  CHECK(pair.streams[1][0].shared == 200);
  CHECK(pair.streams[1][1].received == pair.streams[1][0].sent);
}

TEST_CASE("little data waits on a slow shared link", "[net][link]") {
  linked_pair pair = pair_with_channels(12);
  std::uint64_t shared = 0;
  for (auto& each : pair.streams) {
    for (int i = 0; i < 20; ++i) pair.send(each, 0, 1024);
    shared += each[0].shared;
  }
  CHECK(shared <= link_core::link_bytes_max / 1024);
}

TEST_CASE("a silent link delays frames only briefly, and is then replaced", "[net][link]") {
  linked_pair pair = pair_with_channels(2);
  for (auto& each : pair.links) each.is_silent = true;
  auto& stream = pair.streams[0];
  pair.talk(2);
  CHECK(stream[1].received == stream[0].sent - 2);
  pair.pass(link_core::stall_timeout);
  pair.settle();
  CHECK(stream[1].received == stream[0].sent);
  pair.talk();
  CHECK(stream[0].shared == 2);

  pair.pass(link_set::answer_timeout);
  pair.settle();
  pair.pass(link_set::dial_pause_min);
  pair.talk();
  CHECK(stream[0].shared > 2);
  CHECK(stream[1].received == stream[0].sent);
}

TEST_CASE("a link whose last frames get no answer stays in use", "[net][link]") {
  linked_pair pair = pair_with_channels(2);
  pair.pass(link_core::confirm_delay_max);
  pair.settle();
  pair.pass(link_set::answer_timeout);
  pair.talk(1);
  CHECK(pair.streams[0][1].shared == 1);
}

TEST_CASE("a peer of an older release gets plain streams, and shares after its upgrade", "[net][link]") {
  linked_pair pair;
  pair.older_release = 1;
  const auto& stream = pair.open(0);
  pair.talk(200);
  CHECK(stream[1].received == 200);
  CHECK_FALSE(stream[0].core.is_bound());
  CHECK(pair.links.size() == 1);

  pair.older_release.reset();
  pair.pass(link_set::dial_pause_min);
  pair.talk();
  CHECK(stream[0].shared > 0);
}

TEST_CASE("a stream uses no link with another certificate", "[net][link]") {
  linked_pair pair = pair_with_channels(2);
  const auto& other = pair.open(0, {certified_role::replica, {1, 2}});
  pair.talk();
  CHECK(other[0].shared + other[1].shared == 0);
}

}  // namespace artillery::net
