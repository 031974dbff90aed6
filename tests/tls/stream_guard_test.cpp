#include "tls/stream/stream_guard.hpp"

#include <asio/read.hpp>
#include <asio/write.hpp>

#include "artillery/error.hpp"
#include "forked.hpp"
#include "net/event_loop.hpp"
#include "net/hub_peer.hpp"
#include "tls/ring_keys.hpp"

namespace artillery::tls {
namespace {

using net::peer;
using net::raw_connection;
using net::runs_until;
using namespace std::chrono_literals;

/// A peer whose streams are protected by the keys of a ring.
struct guarded : peer {
  guarded(asio::io_context& io, const std::shared_ptr<key_ring>& keys, const net::stream_limits& limits = {})
      : peer{io, limits, guard_streams(keys, "test")} {}
};

using guards = std::unique_ptr<net::stream_guards>;

bytes taken_from(net::stream_guard& from) {
  const bytes all{std::string{as_text(from.outgoing())}};
  from.sent(all.size());
  return all;
}

/// Passes bytes between two guards until neither has any. Returns what `client` sent, in pieces.
std::vector<bytes> exchange(net::stream_guard& client, net::stream_guard& server) {
  std::vector<bytes> sent;
  while (!client.outgoing().empty() || !server.outgoing().empty()) {
    sent.push_back(taken_from(client));
    CHECK_FALSE(server.receive(sent.back().view()));
    CHECK_FALSE(client.receive(taken_from(server).view()));
  }
  return sent;
}

}  // namespace

TEST_CASE("two ends with the same key exchange frames of all sizes", "[tls][stream]") {
  asio::io_context io;
  guarded server{io, ring_of(1)};
  guarded client{io, ring_of(1)};
  server.on_frame = [&](const connection& from, const bytes& frame) {
    server.hub->send(from.number, as_bytes("echo "), std::vector{frame});
  };
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  std::size_t sent = 0;
  for (const std::size_t size : {0U, 1U, 300U, 16'379U, 16'380U, 16'381U, 65'536U, 3'000'000U}) {
    client.send(1, std::string(size, static_cast<char>('a' + sent)));
    ++sent;
  }
  REQUIRE(runs_until(io, [&] { return client.frames.size() == sent; }));
  CHECK(client.frames[2].text() == "echo " + std::string(300, 'c'));
  CHECK(client.frames[7].text() == "echo " + std::string(3'000'000, 'h'));
  CHECK(server.told(2, link_state::up));
}

TEST_CASE("two ends with different keys do not talk, and both learn why", "[tls][stream]") {
  asio::io_context io;
  guarded server{io, ring_of(1)};
  guarded client{io, ring_of(2)};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return !client.refusals.empty() && server.hub->size() == 0; }));
  CHECK(client.refusals.front() == errc::unknown_key);
  CHECK(server.refusals == std::vector<std::error_code>{errc::unknown_key});
  CHECK(server.states.empty());
  CHECK_FALSE(client.told(1, link_state::up));
}

TEST_CASE("an end with keys and one without do not talk, and both learn why", "[tls][stream]") {
  asio::io_context io;
  SECTION("the one without keys connects") {
    guarded server{io, ring_of(1)};
    peer client{io};
    client.on_link = [&](const connection& which, link_state state) {
      if (state == link_state::up) client.send(which.number, "\xA7\x01\x40 hello");
    };
    client.hub->open(1, server.listen());
    REQUIRE(runs_until(io, [&] { return client.told(1, link_state::down); }));
    CHECK(server.refusals == std::vector<std::error_code>{errc::peer_without_keys});
    CHECK(client.refusals == std::vector<std::error_code>{errc::keys_required});
    CHECK(server.states.empty());
  }
  SECTION("the one with keys connects") {
    peer server{io};
    guarded client{io, ring_of(1)};
    client.hub->open(1, server.listen());
    REQUIRE(runs_until(io, [&] { return !client.refusals.empty() && server.hub->size() == 0; }));
    CHECK(server.refusals == std::vector<std::error_code>{errc::keys_required});
    CHECK(client.refusals == std::vector<std::error_code>{errc::peer_without_keys});
    CHECK(server.frames.empty());
  }
}

TEST_CASE("during a change of keys, a node accepts the old key until it retires it", "[tls][stream]") {
  asio::io_context io;
  const auto keys = ring_of(1);
  guarded server{io, keys};
  guarded client{io, ring_of(1)};
  REQUIRE_FALSE(keys->install(key_of(2)));
  REQUIRE_FALSE(keys->use(key_of(2).id()));
  const auto at = server.listen();
  client.hub->open(1, at);
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up) && server.told(2, link_state::up); }));
  REQUIRE_FALSE(keys->retire(key_of(1).id()));
  client.hub->open(3, at);
  REQUIRE(runs_until(io, [&] { return !client.refusals.empty(); }));
  CHECK(client.refusals.front() == errc::unknown_key);
  CHECK(server.refusals == std::vector<std::error_code>{errc::retired_key});
  CHECK_FALSE(client.told(1, link_state::down));
  client.send(1, "on the stream that began under the old key");
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::down); }));
  CHECK(server.frames.empty());
}

TEST_CASE("a stream ends when another key with the same id takes the place of its key", "[tls][stream]") {
  asio::io_context io;
  const auto keys = ring_of(1);
  guarded server{io, keys};
  guarded client{io, ring_of(1)};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up) && server.told(2, link_state::up); }));
  REQUIRE_FALSE(keys->install(key_of(2)));
  REQUIRE_FALSE(keys->use(key_of(2).id()));
  REQUIRE_FALSE(keys->retire(key_of(1).id()));
  REQUIRE_FALSE(keys->install(twin_of(key_of(1))));
  client.send(1, "under the old key");
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::down); }));
  CHECK(server.frames.empty());
}

TEST_CASE("a node connects to a peer that has only one key of its ring, whichever that is", "[tls][stream]") {
  const auto of_peer = static_cast<unsigned char>(GENERATE(range(1, 5)));
  CAPTURE(of_peer);
  asio::io_context io;
  const auto keys = ring_of(1);
  for (unsigned char i = 2; i <= 4; ++i) REQUIRE_FALSE(keys->install(key_of(i)));
  guarded server{io, ring_of(of_peer)};
  guarded client{io, keys};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  client.send(1, "hello");
  REQUIRE(runs_until(io, [&] { return !server.frames.empty(); }));
  CHECK(client.refusals.empty());
  CHECK_FALSE(client.told(1, link_state::down));
  CHECK(server.refusals.empty());  // the client has only tried its next key
  CHECK(client.hub->size() == 1);
}

TEST_CASE("a peer that has no key of a node's ring is offered each one once", "[tls][stream]") {
  asio::io_context io;
  const auto keys = ring_of(1);
  REQUIRE_FALSE(keys->install(key_of(2)));
  guarded server{io, ring_of(3)};
  guarded client{io, keys};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return client.hub->size() == 0 && server.hub->size() == 0; }));
  CHECK(client.refusals == std::vector<std::error_code>{errc::unknown_key});
  CHECK(server.refusals == std::vector<std::error_code>{errc::unknown_key});  // of the last one
}

TEST_CASE("a retired key is not offered, not even to a peer that has refused the others", "[tls][stream]") {
  asio::io_context io;
  const auto keys = ring_of(1);
  REQUIRE_FALSE(keys->install(key_of(2)));
  guarded server{io, ring_of(2)};
  guarded client{io, keys};
  const auto at = server.listen();
  client.hub->open(1, at);
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  REQUIRE_FALSE(keys->retire(key_of(2).id()));
  client.hub->open(3, at);
  REQUIRE(runs_until(io, [&] { return !client.refusals.empty(); }));
  CHECK_FALSE(client.told(3, link_state::up));
  CHECK(client.refusals == std::vector<std::error_code>{errc::unknown_key});
}

TEST_CASE("an object refuses a connection to itself", "[tls][stream]") {
  asio::io_context io;
  guarded node{io, ring_of(1)};
  node.hub->open(1, node.listen());
  REQUIRE(runs_until(io, [&] { return node.refusals.size() == 2 && node.hub->size() == 0; }));
  CHECK(node.refusals == std::vector<std::error_code>(2, errc::connected_to_itself));
}

TEST_CASE("keys protect streams of one purpose, and do not open those of another", "[tls][stream]") {
  const auto client = guard_streams(ring_of(1), "membership/a")->connect(0);
  const auto server = guard_streams(ring_of(1), "membership/b")->accept();
  CHECK(server->receive(taken_from(*client).view()) == errc::wrong_cluster);
  CHECK(client->receive(taken_from(*server).view()) == errc::wrong_cluster);
}

TEST_CASE("a recorded connection that is played back is refused", "[tls][stream]") {
  const guards of_client = guard_streams(ring_of(1), "test");
  const guards of_server = guard_streams(ring_of(1), "test");
  const auto client = of_client->connect(0);
  const std::vector<bytes> recorded = exchange(*client, *of_server->accept());
  REQUIRE(client->is_proven());
  const auto server = of_server->accept();
  std::error_code error;
  for (const bytes& piece : recorded) {
    if (!error) error = server->receive(piece.view());
  }
  CHECK(error == errc::unproven_peer);
  CHECK_FALSE(server->is_proven());
}

TEST_CASE("a process that was forked ends the streams of the original, and can begin others", "[tls][stream]") {
  const guards all = guard_streams(ring_of(1), "test");
  const guards others = guard_streams(ring_of(1), "test");
  const auto client = all->connect(0);
  const auto server = others->accept();
  exchange(*client, *server);
  const std::array message{as_bytes("message")};
  CHECK(is_true_in_fork([&] {
    const auto next = all->connect(0);
    exchange(*next, *others->accept());
    return next->is_proven() && !next->write(message) && client->write(message) && client->outgoing().empty();
  }));
  CHECK_FALSE(client->write(message));
}

TEST_CASE("a handshake can arrive one byte at a time", "[tls][stream]") {
  const auto client = guard_streams(ring_of(1), "test")->connect(0);
  const auto server = guard_streams(ring_of(1), "test")->accept();
  while (!server->is_proven()) {
    const bytes sent = taken_from(*client);
    REQUIRE(sent.size() != 0);
    for (const std::byte& one : sent.view()) REQUIRE_FALSE(server->receive({&one, 1}));
    const bytes answer = taken_from(*server);
    for (const std::byte& one : answer.view()) REQUIRE_FALSE(client->receive({&one, 1}));
  }
  CHECK(client->is_proven());
}

TEST_CASE("a peer that proves nothing is closed at the handshake timeout", "[tls][stream]") {
  asio::io_context io;
  guarded server{io, ring_of(1), {.handshake_timeout = 20ms}};
  auto raw = raw_connection(io, server.listen());
  REQUIRE(runs_until(io, [&] { return !server.refusals.empty(); }));
  CHECK(server.refusals.front() == errc::unproven_peer);
  CHECK(server.states.empty());
  CHECK(server.hub->size() == 0);
}

TEST_CASE("without memory for a new stream, only this stream fails", "[tls][stream]") {
  struct short_of_memory final : net::stream_guards {
    std::unique_ptr<net::stream_guard> accept() override {
      if (std::exchange(fails, false)) throw std::bad_alloc{};
      return inner->accept();
    }
    std::unique_ptr<net::stream_guard> connect(std::size_t refused) override {
      if (std::exchange(fails, false)) throw std::bad_alloc{};
      return inner->connect(refused);
    }
    std::size_t offers() override { return inner->offers(); }
    guards inner = guard_streams(ring_of(1), "test");
    bool fails = true;
  };
  asio::io_context io;
  SECTION("accepted") {
    peer server{io, {}, std::make_unique<short_of_memory>()};
    guarded client{io, ring_of(1)};
    const auto at = server.listen();
    client.hub->open(1, at);
    REQUIRE(runs_until(io, [&] { return client.hub->size() == 0; }));
    CHECK(server.not_accepted == std::errc::not_enough_memory);
    client.hub->open(3, at);
    CHECK(runs_until(io, [&] { return client.told(3, link_state::up); }));
  }
  SECTION("opened") {
    guarded server{io, ring_of(1)};
    peer client{io, {}, std::make_unique<short_of_memory>()};
    const auto at = server.listen();
    client.hub->open(1, at);
    REQUIRE(runs_until(io, [&] { return client.not_opened.contains(1); }));
    CHECK(client.not_opened[1] == std::errc::not_enough_memory);
    client.hub->open(3, at);
    CHECK(runs_until(io, [&] { return client.told(3, link_state::up); }));
  }
}

TEST_CASE("peers that prove nothing cannot occupy a node", "[tls][stream]") {
  asio::io_context io;
  guarded server{io, ring_of(1), {.handshakes_per_host_max = 2}};
  const auto at = server.listen();
  std::vector<net::tcp::socket> idle;
  for (int i = 0; i < 3; ++i) idle.push_back(raw_connection(io, at));
  REQUIRE(runs_until(io, [&] { return server.hub->counters().refused == 1; }));
  CHECK(server.refusals == std::vector<std::error_code>{errc::would_overflow});
  idle.clear();
  REQUIRE(runs_until(io, [&] { return server.hub->size() == 0; }));
  guarded client{io, ring_of(1)};
  client.hub->open(1, at);
  CHECK(runs_until(io, [&] { return client.told(1, link_state::up); }));
}

TEST_CASE("a peer that does not read causes congestion, which ends when it reads", "[tls][stream]") {
  asio::io_context io;
  asio::io_context io_of_client;
  guarded server{io, ring_of(1)};
  guarded client{io_of_client, ring_of(1)};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] {
    net::run_ready(io_of_client);
    return server.told(2, link_state::up);
  }));
  constexpr std::size_t size = std::size_t{12} << 20U;  // more than the buffers of both ends can hold
  server.send(2, std::string(size, 'x'));
  REQUIRE(runs_until(io, [&] { return server.told(2, link_state::congested); }));
  CHECK_FALSE(server.told(2, link_state::writable));
  REQUIRE(runs_until(io, [&] {
    net::run_ready(io_of_client);
    return server.told(2, link_state::writable) && !client.frames.empty();
  }));
  CHECK(client.frames.front().size() == size);
}

TEST_CASE("frames sent before close are still delivered and decrypted", "[tls][stream]") {
  asio::io_context io;
  guarded server{io, ring_of(1)};
  guarded client{io, ring_of(1)};
  client.hub->open(1, server.listen());
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  for (int i = 0; i < 50; ++i) client.send(1, std::string(100'000, 'x'));
  client.hub->close(1);
  REQUIRE(runs_until(io, [&] { return server.told(2, link_state::down) && client.hub->size() == 0; }));
  CHECK(server.frames.size() == 50);
  CHECK(client.hub->counters().broken == 0);
}

}  // namespace artillery::tls
