// Tests datagrams between nodes that have several keys.
#include "base/codec/sealed_datagram.hpp"
#include "catch.hpp"
#include "guarded_nodes.hpp"

using namespace guarded;

TEST_CASE("while keys are changed, messages pass under the old and the new one", "[tls][datagrams]") {
  network lan;
  const auto of_a = ring_of(1);
  const auto of_b = ring_of(1);
  node a{lan, at(1), of_a};
  node b{lan, at(2), of_b};
  const auto exchange = [&](const std::string& message) {
    a.send(b.address, message);
    b.send(a.address, message);
    lan.settle();
    CHECK(a.received.back() == message);
    CHECK(b.received.back() == message);
  };
  exchange("before");
  for (const auto& ring : {of_a, of_b}) REQUIRE_FALSE(ring->install(key_of(2)));
  exchange("both keys are known");
  REQUIRE_FALSE(of_a->use(key_of(2).id()));
  exchange("one node uses the new key");
  exchange("and goes on with it");
  REQUIRE_FALSE(of_b->use(key_of(2).id()));
  exchange("both use the new key");
  exchange("and go on with it");
  for (const auto& ring : {of_a, of_b}) REQUIRE_FALSE(ring->retire(key_of(1).id()));
  exchange("the old key is gone");
  CHECK(a.refused.empty());
  CHECK(b.refused.empty());
}

TEST_CASE("a node that uses a key which its peer does not have yet goes on with the old one", "[tls][datagrams]") {
  network lan;
  const auto of_a = ring_of(1);
  node a{lan, at(1), of_a};
  node b{lan, at(2), ring_of(1)};
  a.send(b.address, "before");
  lan.settle();
  REQUIRE_FALSE(of_a->install(key_of(2)));
  REQUIRE_FALSE(of_a->use(key_of(2).id()));
  a.send(b.address, "after");
  lan.pass(5s);
  a.send(b.address, "later");
  lan.settle();
  CHECK(b.received == messages{"before", "after", "later"});
}

TEST_CASE("a node reaches a peer that has only one key of its ring, whichever that is", "[tls][datagrams]") {
  const auto of_peer = static_cast<unsigned char>(GENERATE(range(1, 5)));
  CAPTURE(of_peer);
  network lan;
  const auto of_a = ring_of(1);
  for (unsigned char i = 2; i <= 4; ++i) REQUIRE_FALSE(of_a->install(key_of(i)));
  const auto of_b = ring_of(of_peer);
  node a{lan, at(1), of_a};
  node b{lan, at(2), of_b};
  a.send(b.address, "first");
  lan.pass(2s);
  CHECK(b.received == messages{"first"});
  const std::size_t before = lan.recorded.size();
  a.send(b.address, "second");
  lan.settle();
  CHECK(b.received == messages{"first", "second"});
  for (const datagram& one : recorded_since(lan, before)) {
    const auto header = detail::take_sealed_header(one.content);
    REQUIRE(header);
    CHECK((header->key == key_of(of_peer).id() || header->key == key_of(1).id()));
  }

  // As soon as the peer has the key that the node uses, the node changes to it.
  REQUIRE_FALSE(of_b->install(key_of(1)));
  for (int i = 0; i < 2; ++i) {
    lan.pass(1s);
    a.send(b.address, "third");
  }
  lan.settle();
  CHECK(b.received.back() == "third");
  CHECK(detail::take_sealed_header(lan.recorded.back().content)->key == key_of(1).id());
}

TEST_CASE("a peer that restarts without the key that it used before is reached with another one", "[tls][datagrams]") {
  network lan;
  const auto both = [] {
    auto ring = ring_of(1);
    REQUIRE_FALSE(ring->install(key_of(2)));
    REQUIRE_FALSE(ring->use(key_of(2).id()));
    return ring;
  };
  node a{lan, at(1), both()};
  {
    node b{lan, at(2), both()};
    a.send(b.address, "before");
    lan.pass(5s);
    CHECK(b.received == messages{"before"});
  }
  node b{lan, at(2), ring_of(1)};
  b.send(a.address, "restarted");
  lan.pass(2s);
  CHECK(a.received == messages{"restarted"});
  const std::size_t before = lan.recorded.size();
  a.send(b.address, "after");
  lan.pass(5s);
  CHECK(b.received == messages{"after"});
  CHECK(lan.recorded.size() - before < 12);
}

TEST_CASE("a hello never uses a key that was retired while a peer did not answer", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  REQUIRE_FALSE(keys->install(key_of(2)));
  node a{lan, at(1), keys};
  a.send(at(2), "waits");
  REQUIRE_FALSE(keys->retire(key_of(2).id()));
  node b{lan, at(2), ring_of(2)};
  lan.pass(5s);
  CHECK(b.received.empty());
  REQUIRE(lan.recorded.size() > 1);
  for (const datagram& one : lan.recorded) CHECK(detail::take_sealed_header(one.content)->key == key_of(1).id());
}

TEST_CASE("a retired key opens nothing, not even in a session that began under it", "[tls][datagrams]") {
  network lan;
  const auto of_b = ring_of(1);
  node a{lan, at(1), ring_of(1)};
  node b{lan, at(2), of_b};
  a.send(b.address, "before");
  lan.settle();
  REQUIRE_FALSE(of_b->install(key_of(2)));
  REQUIRE_FALSE(of_b->use(key_of(2).id()));
  REQUIRE_FALSE(of_b->retire(key_of(1).id()));
  a.send(b.address, "after");
  lan.pass(3s);
  CHECK(b.received == messages{"before"});
  CHECK(b.has_refused(datagram_refusal::unknown_key));
}

TEST_CASE("a key that is retired and installed again opens no copy of an earlier datagram",
          "[tls][datagrams][replay]") {
  network lan;
  const auto of_b = ring_of(1);
  node a{lan, at(1), ring_of(1)};
  node b{lan, at(2), of_b};
  a.send(b.address, hello);
  lan.settle();
  const bytes copy = lan.recorded.back().content;
  REQUIRE_FALSE(of_b->install(key_of(2)));
  REQUIRE_FALSE(of_b->use(key_of(2).id()));
  REQUIRE_FALSE(of_b->retire(key_of(1).id()));
  b.receive(a.address, copy);
  REQUIRE_FALSE(of_b->install(key_of(1)));
  b.receive(a.address, copy);
  CHECK(b.received == messages{hello});
  CHECK(b.refused == std::vector{datagram_refusal::unknown_key, datagram_refusal::replayed});
  a.send(b.address, "next");
  lan.settle();
  CHECK(b.received == messages{hello, "next"});
}

TEST_CASE("sessions end when another key with the same id takes the place of theirs", "[tls][datagrams]") {
  network lan;
  const auto of_a = ring_of(1);
  const auto of_b = ring_of(1);
  node a{lan, at(1), of_a};
  node b{lan, at(2), of_b};
  a.send(b.address, "before");
  b.send(a.address, "before");
  a.send_to_group(at(255), "before");
  b.receive_from_group(a.address, lan.recorded.back().content);
  lan.settle();
  REQUIRE(b.received.size() == 2);
  const auto replace_key = [](tls::key_ring& ring) {
    REQUIRE_FALSE(ring.install(key_of(2)));
    REQUIRE_FALSE(ring.use(key_of(2).id()));
    REQUIRE_FALSE(ring.retire(key_of(1).id()));
    REQUIRE_FALSE(ring.install(tls::twin_of(key_of(1))));
    REQUIRE_FALSE(ring.use(key_of(1).id()));
  };

  SECTION("at one end") {
    replace_key(GENERATE(false, true) ? *of_a : *of_b);
    a.send(b.address, "after");
    const std::size_t under_used_key = lan.recorded.size();
    a.send_to_group(at(255), "after");
    b.receive_from_group(a.address, lan.recorded[under_used_key].content);
    lan.pass(3s);
    CHECK(b.received.size() == 2);
  }
  SECTION("at both") {
    replace_key(*of_a);
    replace_key(*of_b);
    a.send(b.address, "after");
    lan.settle();
    CHECK(b.received.back() == "after");
  }
}
