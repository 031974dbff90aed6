#include <algorithm>
#include <array>
#include <asio/write.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "catch.hpp"
#include "net/event_loop.hpp"
#include "net/hub_peer.hpp"
#include "net/stream/lane.hpp"

// Streams within this process, and sockets that a lane serves.

namespace artillery::net {
namespace {

void connect_by_pipe(peer& from, peer& to) {
  const auto shared = std::make_shared<pipe>();
  from.hub->open_piped(1, to.hub->bound(), shared);
  to.hub->accept_piped(shared);
}

/// Answers frames that begin with '?' by themselves.
class mirror final : public lane::responder {
public:
  void frames_begin() override {}
  bool answer(const bytes& frame, stream& to) override {
    return frame.text().starts_with('?') && to.send(frame.view(), {});
  }
};

/// A server whose only connection has moved to a lane, and its client.
struct moved_connection {
  moved_connection(asio::io_context& context, asio::io_context& of_lane)
      : io{context},
        served{std::make_shared<lane>(of_lane.get_executor(), stream_limits{}, std::make_unique<mirror>())} {
    server.on_frame = [this](const connection& from, const bytes&) { server.hub->move(from.number, served); };
    client.hub->open(1, server.listen());
    REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
    client.send(1, "hello");
    REQUIRE(runs_until(io, [&] { return server.frames.size() == 1; }));
  }

  asio::io_context& io;
  peer server{io};
  peer client{io};
  std::shared_ptr<lane> served;
};

}  // namespace

TEST_CASE("a pipe passes frames of any size in order, and then its end", "[net][pipe]") {
  asio::io_context io;
  peer server{io};
  peer client{io};
  server.listen();
  server.on_frame = [&](const connection& from, const bytes& frame) { server.hub->send(from.number, {}, {&frame, 1}); };
  connect_by_pipe(client, server);
  REQUIRE(runs_until(io, [&] { return client.told(1, link_state::up); }));
  detail::random random{5};
  std::vector<bytes> sent;
  for (int i = 0; i < 300; ++i) {
    const std::string header(random.below(3) * 7, 'h');
    const bytes body{std::string(random.below(random.chance(1, 10) ? 40'000 : 200), static_cast<char>(i))};
    client.hub->send(1, as_bytes(header), {&body, 1});
    sent.emplace_back(header + std::string{body.text()});
    if (random.chance(1, 20)) run_ready(io);
  }
  REQUIRE(runs_until(io, [&] { return client.frames.size() == sent.size(); }));
  CHECK(client.frames == sent);

  client.send(1, "last");
  client.hub->close(1);
  REQUIRE(runs_until(io, [&] { return server.told(2, link_state::down) && client.hub->size() == 0; }));
  CHECK(server.frames.back() == bytes{"last"});
  CHECK_FALSE(client.told(1, link_state::down));
  CHECK(client.hub->counters().writes == 0);
}

TEST_CASE("a pipe goes down if the other hub does not listen, or shuts down", "[net][pipe]") {
  asio::io_context io;
  peer server{io};
  peer client{io};
  if (GENERATE(false, true)) server.listen();
  connect_by_pipe(client, server);
  run_ready(io);
  server.hub->shut_down();
  CHECK(runs_until(io, [&] { return client.told(1, link_state::down); }));
}

TEST_CASE("a pipe takes no more requests while its answers are not taken", "[net][pipe]") {
  asio::io_context of_server;
  asio::io_context of_client;
  peer server{of_server};
  peer client{of_client};
  server.listen();
  const bytes large{std::string(stream_limits{}.queue_bytes_high / 4, 'v')};
  server.on_frame = [&](const connection& from, const bytes&) { server.hub->send(from.number, {}, {&large, 1}); };
  connect_by_pipe(client, server);
  constexpr std::size_t requests = 100;
  for (std::size_t i = 0; i < requests; ++i) client.send(1, "more");
  client.on_frame = [&](const connection&, const bytes&) { REQUIRE(server.frames.size() <= client.frames.size() + 5); };
  run_ready(of_client);
  run_ready(of_server);
  CHECK(server.told(2, link_state::congested));
  for (std::size_t turn = 0; turn < requests; ++turn) {
    run_ready(of_client);
    run_ready(of_server);
  }
  CHECK(client.frames.size() == requests);
  CHECK(server.states[2].back() == link_state::writable);
}

TEST_CASE("a lane answers some frames, and the hub gets the others on the same stream", "[net][lane]") {
  asio::io_context io;
  moved_connection one{io, io};
  const std::string large(3'000'000, 'x');
  for (const std::string& text : {std::string{"?a"}, large, std::string{"?b"}, std::string{"c"}})
    one.client.send(1, text);
  REQUIRE(runs_until(io, [&] { return one.client.frames.size() == 2 && one.server.frames.size() == 3; }));
  CHECK(one.client.frames == std::vector<bytes>{"?a", "?b"});
  CHECK(one.server.frames == std::vector<bytes>{"hello", large, "c"});
  CHECK(one.server.last.number == 2);
  CHECK_FALSE(one.server.parts.empty());
  CHECK(one.served->counters().frames_received == 4);

  one.served->stop_answering();
  one.client.send(1, "?d");
  REQUIRE(runs_until(io, [&] { return one.server.frames.back() == bytes{"?d"}; }));

  one.server.send(2, large);
  one.server.hub->close(2);
  REQUIRE(runs_until(io, [&] { return one.client.told(1, link_state::down); }));
  CHECK(one.client.frames.back() == bytes{large});
}

TEST_CASE("a stream on a lane ends when its peer, its hub, or the lane's context does", "[net][lane]") {
  asio::io_context io;
  std::optional<asio::io_context> of_lane{std::in_place};
  moved_connection one{io, *of_lane};
  run_ready(*of_lane);
  const auto both_run_until = [&](peer& who, std::uint64_t number) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
    while (!who.told(number, link_state::down) && std::chrono::steady_clock::now() < deadline) {
      if (of_lane) run_ready(*of_lane);
      run_ready(io);
    }
    return who.told(number, link_state::down);
  };
  SECTION("the peer") {
    one.client.hub->shut_down();
    CHECK(both_run_until(one.server, 2));
  }
  SECTION("the hub") {
    one.server.hub->shut_down();
    CHECK(both_run_until(one.client, 1));
  }
  SECTION("the context") {
    of_lane.reset();
    CHECK(both_run_until(one.server, 2));
    CHECK(both_run_until(one.client, 1));
  }
}

TEST_CASE("a peer on a lane that never reads cannot make its hub queue without limit", "[net][lane]") {
  asio::io_context io;
  peer server{io};
  const auto served = std::make_shared<lane>(io.get_executor(), stream_limits{}, std::make_unique<mirror>());
  const bytes large{std::string(std::size_t{1} << 20U, 'v')};
  server.on_frame = [&](const connection& from, const bytes&) {
    if (!server.hub->move(from.number, served)) server.hub->send(from.number, {}, {&large, 1});
  };
  tcp::socket deaf = raw_connection(io, server.listen());
  asio::write(deaf, asio::buffer(framed("hello")));
  REQUIRE(runs_until(io, [&] { return server.frames.size() == 1; }));
  constexpr std::size_t requests = 200;
  for (std::size_t i = 0; i < requests; ++i) asio::write(deaf, asio::buffer(framed("more")));
  REQUIRE(runs_until(io, [&] { return server.told(2, link_state::congested); }));
  run_ready(io);
  CHECK(server.frames.size() < requests / 4);

  std::vector<char> room(large.size());
  std::size_t taken = 0;
  while (taken < requests * (large.size() + frame_decoder::length_size)) {
    std::optional<std::size_t> count;
    deaf.async_read_some(asio::buffer(room), [&](std::error_code, std::size_t size) { count = size; });
    REQUIRE(runs_until(io, [&] { return count.has_value(); }));
    REQUIRE(count != 0);
    taken += count.value_or(0);
  }
  CHECK(server.frames.size() == requests + 1);
}

}  // namespace artillery::net
