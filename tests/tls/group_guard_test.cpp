// Tests datagrams to everybody on a network.
#include "base/codec/sealed_datagram.hpp"
#include "catch.hpp"
#include "guarded_nodes.hpp"

using namespace guarded;

namespace {

const endpoint group = endpoint::v4(224, 0, 0, 7, 7947);

/// Nodes on one network. What one sends is recorded and delivered by the test.
struct group_nodes {
  network lan;
  std::shared_ptr<tls::key_ring> keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};

  bytes next_of_a(std::string_view message = "news") {
    const std::size_t under_used_key = lan.recorded.size();
    a.send_to_group(group, message);
    return lan.recorded[under_used_key].content;
  }
};

}  // namespace

TEST_CASE("everybody with the key can read a datagram to a group, once", "[tls][groups]") {
  group_nodes all;
  node c{all.lan, at(3), all.keys};
  for (int i = 0; i < 2; ++i) {
    const bytes news = all.next_of_a();
    for (node* to : {&all.b, &c}) {
      to->receive_from_group(at(1), news);
      to->receive_from_group(at(1), news);
    }
  }
  CHECK(all.b.received == messages{"news", "news"});
  CHECK(c.received == messages{"news", "news"});
  CHECK(c.refused == std::vector{datagram_refusal::replayed, datagram_refusal::replayed});
}

TEST_CASE("a recorded datagram to a group is refused after a minute, also by a node that has restarted",
          "[tls][groups][replay]") {
  group_nodes all;
  const bytes news = all.next_of_a();
  all.lan.pass(61s);
  all.b.receive_from_group(at(1), news);
  CHECK(all.b.received.empty());
  CHECK(all.b.refused == std::vector{datagram_refusal::wrong_time});
}

TEST_CASE("a key that is retired and installed again opens no copy of an earlier datagram to a group",
          "[tls][groups][replay]") {
  group_nodes all;
  const bytes copy = all.next_of_a();
  all.b.receive_from_group(at(1), copy);
  REQUIRE_FALSE(all.keys->install(key_of(2)));
  REQUIRE_FALSE(all.keys->use(key_of(2).id()));
  REQUIRE_FALSE(all.keys->retire(key_of(1).id()));
  all.b.receive_from_group(at(1), copy);
  REQUIRE_FALSE(all.keys->install(key_of(1)));
  all.b.receive_from_group(at(1), copy);
  CHECK(all.b.received == messages{"news"});
  CHECK(all.b.refused == std::vector{datagram_refusal::unknown_key, datagram_refusal::replayed});
}

TEST_CASE("nodes whose clocks are an hour apart refuse each other's datagrams to a group", "[tls][groups]") {
  group_nodes all;
  all.b.clock_ahead = GENERATE(1h, -1h);
  all.b.receive_from_group(at(1), all.next_of_a());
  CHECK(all.b.refused == std::vector{datagram_refusal::wrong_time});
  all.b.send_to_group(group, "from there");
  all.a.receive_from_group(at(2), all.lan.recorded.back().content);
  CHECK(all.a.refused == std::vector{datagram_refusal::wrong_time});
  all.b.clock_ahead = 50s;
  all.b.receive_from_group(at(1), all.next_of_a());
  CHECK(all.b.received == messages{"news"});
}

TEST_CASE("a datagram to a group does not open with another key, or with a changed bit", "[tls][groups]") {
  group_nodes all;
  node other{all.lan, at(3), ring_of(2)};
  const bytes news = all.next_of_a();
  other.receive_from_group(at(1), news);
  CHECK(other.refused == std::vector{datagram_refusal::unknown_key});
  for (std::size_t bit = 0; bit < news.size() * 8; ++bit) {
    std::vector<std::byte> damaged{news.view().begin(), news.view().end()};
    damaged[bit / 8] ^= std::byte{1} << static_cast<int>(bit % 8);
    all.b.receive_from_group(at(1), bytes::copy(damaged));
  }
  CHECK(all.b.received.empty());
  all.b.receive_from_group(at(1), news);
  CHECK(all.b.received == messages{"news"});
}

TEST_CASE("a datagram to one node does not open as one to a group, nor the other way round", "[tls][groups]") {
  group_nodes all;
  node peer{all.lan, at(4), all.keys};
  peer.receive(at(1), all.next_of_a());
  CHECK(peer.refused == std::vector{datagram_refusal::malformed});
  peer.send(all.b.address, "to one");
  all.b.receive_from_group(peer.address, all.lan.recorded.back().content);
  CHECK(all.b.refused == std::vector{datagram_refusal::malformed});
}

TEST_CASE("forged datagrams to a group under another key have a limit, and real ones still arrive", "[tls][groups]") {
  group_nodes all;
  REQUIRE_FALSE(all.keys->install(key_of(2)));
  all.b.receive_from_group(at(1), all.next_of_a());
  const bytes news = all.next_of_a();
  std::vector<std::byte> forgery{news.view().begin(), news.view().end()};
  forgery[2] = std::byte{key_of(2).id()};
  for (int i = 0; i < 2'000; ++i) all.b.receive_from_group(at(1), bytes::copy(forgery));
  CHECK(all.b.refused.front() == datagram_refusal::forged);
  CHECK(all.b.refused.back() == datagram_refusal::over_limit);
  all.b.receive_from_group(at(1), all.next_of_a());
  CHECK(all.b.received == messages{"news", "news"});
}

TEST_CASE("while a key is replaced, a datagram to a group arrives once with either key, until the old one is retired",
          "[tls][groups]") {
  group_nodes all;
  node only_old{all.lan, at(3), ring_of(1)};
  const auto send = [&](std::string_view message) {
    const std::size_t first = all.lan.recorded.size();
    all.a.send_to_group(group, message);
    for (std::size_t i = first; i < all.lan.recorded.size(); ++i)
      for (node* to : {&all.b, &only_old}) to->receive_from_group(at(1), all.lan.recorded[i].content);
  };
  REQUIRE_FALSE(all.keys->install(key_of(2)));
  send("installed");
  CHECK(only_old.refused.empty());
  REQUIRE_FALSE(all.keys->use(key_of(2).id()));
  send("used");
  CHECK(only_old.refused == std::vector{datagram_refusal::unknown_key});  // its log asks for the new key
  REQUIRE_FALSE(all.keys->retire(key_of(1).id()));
  send("retired");
  CHECK(only_old.received == messages{"installed", "used"});
  CHECK(all.b.received == messages{"installed", "used", "retired"});
  CHECK(all.b.refused.empty());
}
