// Tests datagrams between two nodes.
#include <set>

#include "base/codec/sealed_datagram.hpp"
#include "base/codec/wire.hpp"
#include "catch.hpp"
#include "forked.hpp"
#include "guarded_nodes.hpp"
#include "tls/datagram/failure_budgets.hpp"

using namespace guarded;

namespace {

bytes unencrypted() {
  std::vector<std::byte> plain;
  detail::begin_datagram(plain, {.module = detail::module::membership, .kind = 1, .flags = 0}, 7);
  detail::seal_datagram(plain);
  return bytes::copy(plain);
}

}  // namespace

TEST_CASE("nodes with the same key receive each other's messages, from the first one on", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, "first");
  a.send(b.address, "second");
  lan.settle();
  CHECK(b.received == messages{"first", "second"});
  b.send(a.address, "answer");
  lan.settle();
  CHECK(a.received == messages{"answer"});
  const std::size_t before = lan.recorded.size();
  a.send(b.address, hello);
  lan.settle();
  REQUIRE(lan.recorded.size() == before + 1);
  CHECK(lan.recorded.back().content.size() == hello.size() + detail::sealed_overhead);
  CHECK(lan.recorded.back().content.text().find(hello) == std::string_view::npos);
}

TEST_CASE("a node receives its own messages, such as its vote", "[tls][datagrams]") {
  network lan;
  node a{lan, at(1), ring_of(1)};
  for (int i = 0; i < 3; ++i) {
    a.send(a.address, "vote");
    lan.settle();
  }
  CHECK(a.received == messages{"vote", "vote", "vote"});
  CHECK(a.refused.empty());
}

TEST_CASE("a peer without a way back to one address of a node gets its messages from another one", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, "usual");
  lan.settle();
  a.send_from(at(9), b.address, "first");
  lan.pass(1s);
  CHECK(b.received == messages{"usual", "first"});
  a.send_from(at(9), b.address, "second");
  lan.settle();
  CHECK(b.received == messages{"usual", "first", "second"});
}

TEST_CASE("the first message waits until a lost hello or its answer is repeated", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  int to_lose = 3;
  lan.loses = [&](const datagram&) { return to_lose-- > 0; };
  a.send(b.address, hello);
  lan.pass(2s);
  CHECK(b.received == messages{hello});
}

TEST_CASE("a message to a node that is not there yet arrives when that node contacts the sender", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  a.send(at(2), "probe");
  lan.pass(900ms);
  node b{lan, at(2), keys};
  b.send(a.address, "join");
  lan.settle();
  CHECK(a.received == messages{"join"});
  CHECK(b.received == messages{"probe"});
}

TEST_CASE("a node that is not there costs few datagrams, and no deadline stays", "[tls][datagrams]") {
  network lan;
  node a{lan, at(1), ring_of(1)};
  for (int i = 0; i < 100; ++i) a.send(at(9), hello);
  lan.pass(10s);
  CHECK(lan.recorded.size() <= 5);
  const std::size_t before = lan.recorded.size();
  lan.pass(10s);
  CHECK(lan.recorded.size() == before);
}

TEST_CASE("nodes with different keys, or without one, receive nothing, and both count why", "[tls][datagrams]") {
  network lan;
  node a{lan, at(1), ring_of(1)};
  node b{lan, at(2), ring_of(2)};
  a.send(b.address, hello);
  b.send(a.address, hello);
  b.receive(at(3), unencrypted());
  lan.settle();
  CHECK(a.received.empty());
  CHECK(b.received.empty());
  CHECK(a.refused == std::vector{datagram_refusal::unknown_key});
  CHECK(b.refused == std::vector{datagram_refusal::unencrypted, datagram_refusal::unknown_key});
}

TEST_CASE("recorded datagrams open neither twice, nor elsewhere, nor after a restart", "[tls][datagrams][replay]") {
  network lan;
  const auto keys = ring_of(1);
  auto a = std::make_unique<node>(lan, at(1), keys);
  auto b = std::make_unique<node>(lan, at(2), keys);
  node c{lan, at(3), keys};
  for (int i = 0; i < 3; ++i) a->send(b->address, hello);
  lan.settle();
  REQUIRE(b->received.size() == 3);
  const std::vector<datagram> record = lan.recorded;
  const auto play_to = [&](node& to, const endpoint& from) {
    to.received.clear();
    for (const datagram& one : record) to.receive(from, one.content);
    lan.settle();
    return to.received;
  };

  SECTION("to the same receiver, at once or later, and from another address") {
    CHECK(play_to(*b, a->address).empty());
    CHECK(b->has_refused(datagram_refusal::replayed));
    CHECK(play_to(*b, at(9)).empty());
    lan.pass(2h);
    CHECK(play_to(*b, a->address).empty());
  }
  SECTION("to another receiver, also under the first receiver's address") {
    CHECK(play_to(c, a->address).empty());
    CHECK(c.has_refused(datagram_refusal::unrecognised));
  }
  SECTION("back to the sender") {
    CHECK(play_to(*a, b->address).empty());
  }
  SECTION("after a restart of the receiver") {
    b.reset();
    b = std::make_unique<node>(lan, at(2), keys);
    // The sender recognises the refusal, and sends its last message again. It does so only once.
    CHECK(play_to(*b, a->address).size() <= 1);
    CHECK(play_to(*b, a->address).empty());
  }
  SECTION("after a restart of the sender") {
    a.reset();
    a = std::make_unique<node>(lan, at(1), keys);
    CHECK(play_to(*b, a->address).empty());
    CHECK(play_to(c, a->address).empty());
  }
}

TEST_CASE("an answer opens only at the node that asked, even if somebody redirects the traffic", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  node c{lan, at(3), keys};
  bool is_known = GENERATE(false, true);
  CAPTURE(is_known);
  b.send(a.address, "question");
  lan.settle();
  if (is_known) {
    a.answer("before");
    lan.settle();
    REQUIRE(b.received == messages{"before"});
  }
  // The node at `c` gets what `a` sends to `b`, and its datagrams seem to come from there.
  lan.redirects = [&](datagram& one) {
    if (one.to == b.address) one.to = c.address;
    if (one.from == c.address) one.from = b.address;
  };
  a.answer("answer, " + hello);
  lan.pass(3s);
  CHECK(c.received.empty());
  CHECK(a.has_refused(datagram_refusal::other_receiver));

  lan.redirects = [](datagram&) {};
  b.send(a.address, "question");
  lan.settle();
  a.answer("next answer");
  lan.settle();
  CHECK(c.received.empty());
  CHECK(b.received.back() == "next answer");
}

TEST_CASE("a question from a restarted node is answered at once, and the earlier process gets no answer",
          "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  auto b = std::make_unique<node>(lan, at(2), keys);
  b->send(a.address, "question");
  lan.settle();
  a.answer("answer");
  lan.settle();
  REQUIRE(b->received == messages{"answer"});
  b.reset();
  b = std::make_unique<node>(lan, at(2), keys);
  a.answer("late answer, " + hello);
  lan.settle();
  CHECK(b->received.empty());
  b->send(a.address, "question after the restart");
  lan.settle();
  a.answer("answer after the restart");
  lan.settle();
  CHECK(b->received == messages{"answer after the restart"});
}

TEST_CASE("a peer that restarts, or changes its address, is reached again with the next message", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  auto b = std::make_unique<node>(lan, at(2), keys);
  a.send(b->address, hello);
  b->send(a.address, hello);
  lan.settle();

  SECTION("restarts") {
    b.reset();
    b = std::make_unique<node>(lan, at(2), keys);
    a.send(b->address, "after the restart, " + hello);
    b->send(a.address, "after the restart, " + hello);
    lan.settle();
    CHECK(b->received == messages{"after the restart, " + hello});
    CHECK(a.received == messages{hello, "after the restart, " + hello});
  }
  SECTION("changes its address") {
    b->address = at(5);
    b->send(a.address, "from here, " + hello);
    a.send(b->address, "to there, " + hello);
    lan.settle();
    CHECK(a.received == messages{hello, "from here, " + hello});
    CHECK(b->received == messages{hello, "to there, " + hello});
  }
}

TEST_CASE("a sender that got a token for elsewhere reaches its peer again with the next message", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();

  SECTION("since another node answered a copy of its message") {
    node c{lan, at(3), keys};
    c.receive(a.address, lan.recorded.back().content);
    lan.settle();
  }
  SECTION("since it had another address for a moment") {
    int from_there = 0;
    lan.loses = [&](const datagram& one) { return one.from == at(5) && ++from_there == 2; };
    a.address = at(5);
    a.send(b.address, "from there, " + hello);
    lan.settle();
    REQUIRE(from_there == 2);  // the message was sent again with the new token, and lost
    a.address = at(1);
  }
  a.send(b.address, "next, " + hello);
  lan.settle();
  CHECK(b.received.back() == "next, " + hello);
}

TEST_CASE("copies and forgeries of a member's messages do not lock it out when it restarts", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  auto a = std::make_unique<node>(lan, at(1), keys);
  node b{lan, at(2), keys};
  a->send(b.address, hello);
  lan.settle();
  const bytes copy = lan.recorded.back().content;
  std::vector<std::byte> changed{copy.view().begin(), copy.view().end()};
  changed[detail::sealed_header_size - 1] = std::byte{1};  // a counter that has not arrived yet
  const bytes forgery = bytes::copy(changed);
  for (int i = 0; i < 2'000; ++i) {
    b.receive(a->address, copy);
    b.receive(a->address, forgery);
  }
  lan.pass(1s);
  a.reset();
  a = std::make_unique<node>(lan, at(1), keys);
  a->send(b.address, "after the restart");
  lan.settle();
  CHECK(b.received == messages{hello, "after the restart"});
}

TEST_CASE("two starts of one node at the same time do not disturb each other", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node first{lan, at(2), keys};
  node second{lan, at(3), keys};
  for (int i = 0; i < 3; ++i) {
    first.send(a.address, "first " + std::to_string(i));
    second.send(a.address, "second " + std::to_string(i));
    lan.settle();
  }
  CHECK(a.received == messages{"first 0", "second 0", "first 1", "second 1", "first 2", "second 2"});
  CHECK(a.refused.empty());
}

TEST_CASE("a damaged datagram of any kind does not open, and the next one does", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();
  const std::vector<datagram> record = lan.recorded;  // a hello, a cookie and a message
  REQUIRE(record.size() == 3);
  for (const datagram& one : record) {
    node& to = one.to == a.address ? a : b;
    for (std::size_t bit = 0; bit < one.content.size() * 8; ++bit) {
      std::vector<std::byte> damaged{one.content.view().begin(), one.content.view().end()};
      damaged[bit / 8] ^= std::byte{1} << static_cast<int>(bit % 8);
      to.receive(one.from, bytes::copy(damaged));
    }
    for (std::size_t size = 0; size < one.content.size(); ++size) to.receive(one.from, one.content.slice(0, size));
    lan.settle();
  }
  CHECK(a.received.empty());
  CHECK(b.received == messages{hello});
  a.send(b.address, "next");
  lan.pass(1s);
  CHECK(b.received.back() == "next");
}

TEST_CASE("datagrams that arrive late, and in another order, open", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();
  const std::size_t begin = lan.recorded.size();
  lan.loses = [](const datagram&) { return true; };
  for (int i = 0; i < 1'100; ++i) a.send(b.address, std::to_string(i));
  lan.settle();
  lan.loses = [](const datagram&) { return false; };
  const auto late = recorded_since(lan, begin);
  REQUIRE(late.size() == 1'100);
  b.received.clear();
  for (auto one = late.rbegin(); one != late.rend(); ++one) b.receive(a.address, one->content);
  CHECK(b.received.size() == 1'024);  // older ones count as copies
}

TEST_CASE("a flood of unknown senders gets no more bytes than it sends, and members still reach each other",
          "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();
  const std::size_t begin = lan.recorded.size();
  detail::random random{1};
  std::size_t sent = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::vector<std::byte> made_up(detail::sealed_header_size + random.below(80));
    for (std::byte& one : made_up) one = static_cast<std::byte>(random.next());
    const auto kind = static_cast<detail::sealed_kind>(random.between(1, 4));
    detail::put_sealed_header(std::span{made_up}.first<detail::sealed_header_size>(),
                              {.kind = kind, .key = key_of(1).id(), .salt = {}, .counter = random.next()});
    sent += made_up.size();
    b.receive(at(99), bytes::copy(made_up));
  }
  std::size_t answered = 0;
  for (const datagram& one : recorded_since(lan, begin)) answered += one.content.size();
  CHECK(answered < sent / 10);
  CHECK(b.has_refused(datagram_refusal::over_limit));
  node newcomer{lan, at(3), keys};
  a.send(b.address, "member");
  newcomer.send(b.address, "newcomer");
  lan.settle();
  CHECK(b.received == messages{hello, "member", "newcomer"});
}

TEST_CASE("a session is replaced after ten minutes, and after a jump of the clock, without losing a message",
          "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  const auto salt_of_next = [&] {
    a.send(b.address, hello);
    lan.settle();
    REQUIRE(b.received.back() == hello);
    return detail::take_sealed_header(lan.recorded.back().content)->salt;
  };
  const auto first = salt_of_next();
  for (int i = 0; i < 100; ++i) CHECK(salt_of_next() == first);
  lan.pass(11min);
  static_cast<void>(salt_of_next());
  const auto second = salt_of_next();
  CHECK(second != first);
  a.clock_ahead += 1h;
  CHECK(salt_of_next() != second);
  CHECK(b.received.size() == 104);
}

TEST_CASE("copies of a running node never encrypt with the same key and nonce", "[tls][datagrams][copies]") {
  struct world {
    network lan;
    std::shared_ptr<tls::key_ring> keys = ring_of(1);
    node a{lan, at(1), keys};
    node b{lan, at(2), keys};

    /// Returns what determines the key and the nonce.
    std::string send(const std::string& message) {
      a.send(b.address, message);
      lan.settle();
      REQUIRE(b.received.back() == message);
      return std::string{lan.recorded.back().content.slice(0, detail::sealed_header_size).text()};
    }
    std::string send_to_group(const std::string& message) {
      a.send_to_group(at(255), message);
      return std::string{lan.recorded.back().content.slice(0, detail::sealed_header_size).text()};
    }
  };
  world original;
  world copy;
  REQUIRE(original.send(hello) == copy.send(hello));
  REQUIRE(original.send_to_group(hello) == copy.send_to_group(hello));

  SECTION("whose kernels return different random bytes") {
    copy.lan.copy = 1;
  }
  SECTION("whose kernels return the same random bytes for a while") {
    copy.lan.now += 1ns;
  }
  for (int i = 0; i < 10; ++i) {
    original.lan.now += 1ms;
    copy.lan.now += 1ms;
    CHECK(original.send("original, " + hello) != copy.send("copy, " + hello));
    CHECK(original.send_to_group("original, " + hello) != copy.send_to_group("copy, " + hello));
  }
}

TEST_CASE("a copy that notices a jump of its clock opens nothing that was sent to the original",
          "[tls][datagrams][copies]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();
  lan.loses = [](const datagram&) { return true; };
  a.send(b.address, "to the original, " + hello);
  lan.settle();
  lan.loses = [](const datagram&) { return false; };
  const bytes message = lan.recorded.back().content;
  b.clock_ahead += 1h;
  b.receive(a.address, message);
  CHECK(b.received == messages{hello});
  CHECK(b.refused == std::vector{datagram_refusal::unrecognised});
  a.send(b.address, "next, " + hello);
  lan.settle();
  CHECK(b.received.back() == "next, " + hello);
}

TEST_CASE("a process that was forked sends nothing in the sessions of the original", "[tls][datagrams][copies]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  a.send_to_group(at(255), hello);
  const auto salt_to_group = detail::take_sealed_header(lan.recorded.back().content)->salt;
  lan.settle();
  CHECK(is_true_in_fork([&] {
    a.send(b.address, "from the fork");
    const auto kind = detail::take_sealed_header(lan.recorded.back().content)->kind;
    a.send_to_group(at(255), "from the fork");
    return kind == detail::sealed_kind::hello &&
           detail::take_sealed_header(lan.recorded.back().content)->salt != salt_to_group;
  }));
  const std::size_t before = lan.recorded.size();
  a.send(b.address, "from the original");
  lan.settle();
  CHECK(b.received.back() == "from the original");
  CHECK(lan.recorded.size() == before + 1);
}

TEST_CASE("messages that others forge under a node's address do not keep it from a first contact", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  detail::random random{1};
  for (int i = 0; i < 2'000; ++i) {
    std::vector<std::byte> forgery(detail::sealed_overhead + 20);
    for (std::byte& one : forgery) one = static_cast<std::byte>(random.next());
    std::array<std::byte, 8> salt{};
    std::copy_n(forgery.end() - 8, salt.size(), salt.begin());
    detail::put_sealed_header(
        std::span{forgery}.first<detail::sealed_header_size>(),
        {.kind = detail::sealed_kind::message, .key = key_of(1).id(), .salt = salt, .counter = random.next()});
    b.receive(a.address, bytes::copy(forgery));
  }
  REQUIRE(b.has_refused(datagram_refusal::over_limit));
  a.send(b.address, hello);
  lan.settle();
  CHECK(b.received == messages{hello});
}

TEST_CASE("outsiders cannot compute which senders share a limit", "[tls][datagrams]") {
  const auto sharing = [](std::uint64_t seed) {
    tls::failure_budgets budgets{random_from(seed)};
    std::vector<int> hosts;
    for (int host = 2; host < 255; ++host) {
      if (&budgets.of(at(static_cast<std::uint8_t>(host))) == &budgets.of(at(1))) hosts.push_back(host);
    }
    return hosts;
  };
  std::set<std::vector<int>> all;
  for (std::uint64_t seed = 0; seed < 20; ++seed) all.insert(sharing(seed));
  CHECK(all.size() > 5);
}

TEST_CASE("forged messages in a session cost little, and its real ones still arrive", "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  a.send(b.address, hello);
  lan.settle();
  std::vector<std::byte> forgery{lan.recorded.back().content.view().begin(), lan.recorded.back().content.view().end()};
  forgery[detail::sealed_header_size - 1] = std::byte{1};  // a counter that has not arrived yet
  for (int i = 0; i < 2'000; ++i) b.receive(a.address, bytes::copy(forgery));
  // The node no longer looks for another key that would open them.
  CHECK(b.refused.front() == datagram_refusal::forged);
  CHECK(b.refused.back() == datagram_refusal::over_limit);
  lan.settle();
  const std::size_t before = lan.recorded.size();
  a.send(b.address, "real");
  lan.settle();
  CHECK(b.received == messages{hello, "real"});
  CHECK(lan.recorded.size() == before + 1);
}

TEST_CASE("a node forgets a session after an hour without messages, and the next message still arrives",
          "[tls][datagrams]") {
  network lan;
  const auto keys = ring_of(1);
  node a{lan, at(1), keys};
  node b{lan, at(2), keys};
  const auto datagrams_for_next = [&] {
    const std::size_t before = lan.recorded.size();
    a.send(b.address, hello);
    lan.settle();
    return lan.recorded.size() - before;
  };
  CHECK(datagrams_for_next() == 3);  // a hello, a cookie, and the message
  lan.pass(59min);
  CHECK(datagrams_for_next() == 1);
  lan.pass(61min);
  CHECK(datagrams_for_next() == 3);  // the message, a cookie, and the message again
  CHECK(b.received == messages(3, hello));
}
