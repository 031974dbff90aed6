#include <asio/io_context.hpp>
#include <string>
#include <vector>

#include "catch.hpp"
#include "event_loop.hpp"
#include "loopback.hpp"
#include "net/datagram/datagram_socket.hpp"

namespace artillery::net {
namespace {

std::shared_ptr<datagram_socket> bound_socket(const strand& executor, const datagram_options& options) {
  std::error_code error;
  auto socket = datagram_socket::open(executor, options, error);
  INFO(error.message());
  REQUIRE(socket != nullptr);
  REQUIRE_FALSE(socket->bound().none());
  return socket;
}

}  // namespace

TEST_CASE("datagrams of all sizes arrive with their source, destination and interface", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  const endpoint at = GENERATE(false, true) ? loopback_v6 : loopback;
  std::error_code error;
  auto receiver = datagram_socket::open(executor, {.bind = at, .arrival = true}, error);
  if (error == std::errc::address_not_available || error == std::errc::address_family_not_supported) return;  // no IPv6
  REQUIRE(receiver != nullptr);
  auto sender = bound_socket(executor, {.bind = at});
  std::vector<bytes> got;
  received_datagram last;
  receiver->receive([&](const bytes& message, const received_datagram& details) {
    got.push_back(message);
    last = details;
  });
  for (const std::size_t size : {0U, 1U, 100U, 1400U, 9000U, 60'000U, 65'000U}) {
    const std::string text(size, 'x');
    const std::vector<bytes> body{bytes{text}, bytes{"tail"}};
    const auto before = got.size();
    sender->send(receiver->bound(), as_bytes("head"), body);
    REQUIRE(runs_until(io, [&] { return got.size() > before; }));
    CHECK(got.back().text() == "head" + text + "tail");
    CHECK(got.back().retained() <= 2 * got.back().size() + 1);  // a small datagram does not retain a large buffer
  }
  CHECK(last.from == sender->bound());
  CHECK(last.destination == at);
  CHECK(last.interface != 0);
  CHECK(sender->counters().sent == 7);
  CHECK(receiver->counters().received == 7);
}

TEST_CASE("a socket at the IPv6 wildcard address exchanges datagrams with IPv4 and IPv6 peers", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  const endpoint at = GENERATE(false, true) ? loopback_v6 : loopback;
  std::error_code error;
  const auto both = datagram_socket::open(executor, {.bind = endpoint::v6({}, 0)}, error);
  const auto peer = error ? nullptr : datagram_socket::open(executor, {.bind = at}, error);
  if (error == std::errc::address_not_available || error == std::errc::address_family_not_supported) return;  // no IPv6
  REQUIRE(peer != nullptr);
  endpoint seen;
  std::string answer;
  both->receive([&](const bytes& message, const received_datagram& details) {
    seen = details.from;
    both->send(details.from, message.view());
  });
  peer->receive([&](const bytes& message, const received_datagram&) { answer = message.text(); });
  peer->send(at.with_port(both->bound().port()), as_bytes("hello"));
  REQUIRE(runs_until(io, [&] { return answer == "hello"; }));
  CHECK(seen == peer->bound());
}

TEST_CASE("an empty datagram is delivered", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto receiver = bound_socket(executor, {.bind = loopback});
  auto sender = bound_socket(executor, {.bind = loopback});
  int got = 0;
  receiver->receive([&](const bytes& message, const received_datagram&) {
    CHECK(message.empty());
    ++got;
  });
  sender->send(receiver->bound(), {});
  CHECK(runs_until(io, [&] { return got == 1; }));
}

TEST_CASE("failed sends are counted by error code", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto sender = bound_socket(executor, {.bind = loopback});
  const std::string long_text(70'000, 'x');
  sender->send(loopback.with_port(9), as_bytes(long_text));
  CHECK(sender->counters().dropped_error == 1);
  CHECK(sender->counters().send_errors.at(EMSGSIZE) == 1);
  sender->send(endpoint::v4(255, 255, 255, 255, 9), as_bytes("no broadcast allowed"));
  CHECK(sender->counters().dropped_error == 2);
  CHECK(sender->counters().sent == 0);
}

TEST_CASE("a message with more buffers than one system call accepts is sent as one datagram", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto receiver = bound_socket(executor, {.bind = loopback});
  auto sender = bound_socket(executor, {.bind = loopback});
  std::string got;
  receiver->receive([&](const bytes& message, const received_datagram&) { got = message.text(); });
  const std::vector<bytes> body(100, bytes{"ab"});
  sender->send(receiver->bound(), as_bytes("h"), body);
  REQUIRE(runs_until(io, [&] { return !got.empty(); }));
  CHECK(got.size() == 201);
}

TEST_CASE("opening a datagram socket on a port in use fails with address_in_use", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto first = bound_socket(executor, {.bind = loopback});
  std::error_code error;
  CHECK(datagram_socket::open(executor, {.bind = first->bound()}, error) == nullptr);
  CHECK(error == std::errc::address_in_use);
}

TEST_CASE("all sockets that share a port receive a broadcast", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  const auto any = endpoint::v4(0, 0, 0, 0, 0);
  auto one = bound_socket(executor, {.bind = any, .share_port = true, .arrival = true});
  auto other = bound_socket(executor, {.bind = one->bound(), .share_port = true, .arrival = true});
  auto sender = bound_socket(executor, {.bind = loopback, .broadcast = true});
  int got = 0;
  const auto count = [&](const bytes&, const received_datagram& details) {
    CHECK(details.destination == endpoint::v4(127, 255, 255, 255, 0));
    ++got;
  };
  one->receive(count);
  other->receive(count);
  sender->send(endpoint::v4(127, 255, 255, 255, one->bound().port()), as_bytes("hello"));
  CHECK(runs_until(io, [&] { return got == 2; }));
}

TEST_CASE("a datagram socket can be closed and destroyed in its own receive handler", "[net][datagram][destruction]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto sender = bound_socket(executor, {.bind = loopback});
  auto receiver = bound_socket(executor, {.bind = loopback});
  const auto at = receiver->bound();
  auto token = std::make_shared<int>(0);
  receiver->receive([&receiver, token](const bytes&, const received_datagram&) {
    ++*token;
    receiver->close();
    receiver.reset();
  });
  sender->send(at, as_bytes("one"));
  sender->send(at, as_bytes("two"));
  io.run();  // returns, since no operation is pending
  CHECK(*token == 1);
  CHECK(token.use_count() == 1);
}

TEST_CASE("a datagram socket keeps a burst until the process reads it", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto receiver = bound_socket(executor, {.bind = loopback});
  auto sender = bound_socket(executor, {.bind = loopback});
  std::size_t got = 0;
  receiver->receive([&](const bytes&, const received_datagram&) { ++got; });
  constexpr std::size_t burst = 150;  // the default buffer of Linux holds 92 of this size
  const std::string text(1400, 'x');
  for (std::size_t i = 0; i < burst; ++i) sender->send(receiver->bound(), as_bytes(text));
  CHECK(runs_until(io, [&] { return got == burst; }));
}

TEST_CASE("datagrams that arrive while the receive buffer is full are reported", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto receiver = bound_socket(executor, {.bind = loopback, .receive_buffer = 10'000});
  auto sender = bound_socket(executor, {.bind = loopback});
  std::uint64_t got = 0;
  std::uint64_t lost = 0;
  receiver->receive([&](const bytes&, const received_datagram&) { ++got; },
                    [&](std::uint64_t count, std::size_t receive_buffer) {
                      lost += count;
                      CHECK(receive_buffer == 10'000);
                    });
  const std::string text(1400, 'x');
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 100; ++i) sender->send(receiver->bound(), as_bytes(text));
    run_ready(io);
    sender->send(receiver->bound(), as_bytes("the next one tells how many are missing"));
    run_ready(io);
  }
  CHECK(lost > 0);
  CHECK(got + lost == 202);
}

TEST_CASE("datagrams beyond the limit of the send queue are dropped and counted", "[net][datagram]") {
  asio::io_context io;
  const strand executor{io.get_executor()};
  auto sender = bound_socket(executor, {.bind = loopback, .queue_bytes_max = 10'000, .send_buffer = 4096});
  auto receiver = bound_socket(executor, {.bind = loopback});
  const std::string text(3000, 'x');
  for (int i = 0; i < 1000; ++i) sender->send(receiver->bound(), as_bytes(text));
  const auto& counted = sender->counters();
  CHECK(counted.sent + counted.dropped_full + counted.dropped_error + 4 >= 1000);
  sender->close();
  sender->send(receiver->bound(), as_bytes("after the close"));
  receiver->close();
  io.run();
}

}  // namespace artillery::net
