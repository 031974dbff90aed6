#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <string>

#include "catch.hpp"
#include "event_loop.hpp"
#include "net/hub_peer.hpp"

// A stream that has just read many small frames must notice all that follows: large frames, an end, a reset.

namespace artillery::net {
namespace {

/// A hub, and a raw connection to it that has delivered some frames one by one.
struct busy_hub {
  explicit busy_hub(int reads = 40) {
    for (int i = 0; i < reads; ++i) deliver("request");
    run_ready(io);
  }
  void deliver(const std::string& text) {
    const std::size_t before = server.frames.size();
    asio::write(raw, asio::buffer(framed(text)));
    REQUIRE(runs_until(io, [&] { return server.frames.size() > before; }));
  }

  asio::io_context io;
  peer server{io, {.linger_timeout = std::chrono::hours{1}}};
  tcp::socket raw = raw_connection(io, server.listen());
};

}  // namespace

TEST_CASE("a busy stream receives frames that are larger than one read", "[net][stream]") {
  busy_hub at;
  for (const std::size_t size : {1U, 1019U, 1020U, 1021U, 0U, 30'000U, 1U}) {
    at.deliver(std::string(size, 'x'));
    CHECK(at.server.frames.back().size() == size);
    run_ready(at.io);
  }
}

TEST_CASE("a stream notices an end or a reset that arrives together with the last frame", "[net][stream]") {
  busy_hub at{GENERATE(1, 16, 40)};
  const bool resets = GENERATE(false, true);
  asio::write(at.raw, asio::buffer(framed("last")));
  if (resets) at.raw.set_option(asio::socket_base::linger{true, 0});
  at.raw.close();
  REQUIRE(runs_until(at.io, [&] { return at.server.told(at.server.last.number, link_state::down); }));
  CHECK(at.server.frames.back().text() == "last");
}

TEST_CASE("a busy stream that is closed after an unnoticed reset ends without waiting for its peer", "[net][stream]") {
  busy_hub at;
  at.server.on_frame = [&](const connection& from, const bytes&) { at.server.hub->close(from.number); };
  asio::write(at.raw, asio::buffer(framed("last")));
  at.raw.set_option(asio::socket_base::linger{true, 0});
  at.raw.close();
  CHECK(runs_until(at.io, [&] { return at.server.hub->size() == 0; }));
}

}  // namespace artillery::net
