#include "bare_relay.hpp"

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <thread>
#include <utility>
#include <vector>

#include "processor_time.hpp"

namespace peers::replication {
namespace {

using asio::ip::tcp;

/// Ends when a neighbour closes its connection.
void relay(tcp::socket from, tcp::socket to, std::size_t received, std::size_t sent) {
  std::vector<char> value(received);
  for (std::error_code error; !error;) {
    asio::read(from, asio::buffer(value), error);
    if (!error) asio::write(to, asio::buffer(value, sent), error);
  }
}

}  // namespace

storage::measurement measure_relay(std::size_t value_size, std::size_t depth, artillery::duration length) {
  constexpr std::size_t hops = 3;
  asio::io_context io;
  tcp::acceptor acceptor{io, {asio::ip::address_v4::loopback(), 0}};
  const auto connect = [&] {
    tcp::socket made{io};
    made.connect(acceptor.local_endpoint());
    made.set_option(tcp::no_delay{true});
    return made;
  };
  std::vector<std::jthread> relays;
  tcp::socket values = connect();
  for (std::size_t hop = 1; hop <= hops; ++hop) {
    tcp::socket from = acceptor.accept();
    relays.emplace_back(relay, std::move(from), connect(), value_size, hop == hops ? 1 : value_size);
  }
  tcp::socket answers = acceptor.accept();

  const std::vector<char> value(value_size, 'v');
  const auto pass_values = [&](artillery::duration at_least) {
    const artillery::time_point began = artillery::clock::now();
    double count = 0;
    for (char answer = 0; artillery::clock::now() - began < at_least; ++count) {
      asio::write(values, asio::buffer(value));
      asio::read(answers, asio::buffer(&answer, 1));
    }
    return storage::measurement{count, count / storage::seconds(artillery::clock::now() - began)};
  };
  for (std::size_t i = 1; i < depth; ++i) asio::write(values, asio::buffer(value));
  (void)pass_values(length / 4);  // until the buffers of the new connections have grown
  return pass_values(length);
}

}  // namespace peers::replication
