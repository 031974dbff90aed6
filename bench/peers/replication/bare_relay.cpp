#include "bare_relay.hpp"

#include <pthread.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <deque>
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

double processor_seconds_of(std::vector<std::jthread>& threads) {
  double sum = 0;
  for (std::jthread& each : threads) {
    if (clockid_t its_clock{}; ::pthread_getcpuclockid(each.native_handle(), &its_clock) == 0)
      sum += storage::seconds_on(its_clock);
  }
  return sum;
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
  const double load_before = storage::seconds_on(CLOCK_THREAD_CPUTIME_ID);
  const artillery::time_point began = artillery::clock::now();
  std::deque<artillery::time_point> in_flight;
  std::vector<double> latencies;
  for (char answer = 0; artillery::clock::now() - began < length; in_flight.pop_front()) {
    while (in_flight.size() < depth) {
      in_flight.push_back(artillery::clock::now());
      asio::write(values, asio::buffer(value));
    }
    asio::read(answers, asio::buffer(&answer, 1));
    latencies.push_back(storage::microseconds_per_second *
                        storage::seconds(artillery::clock::now() - in_flight.front()));
  }
  const double counted = storage::seconds(artillery::clock::now() - began);
  const auto count = static_cast<double>(latencies.size());
  return {.operations = count,
          .per_second = count / counted,
          .median = storage::percentile(latencies, 0.5),
          .slowest = storage::percentile(latencies, 0.99),
          .processor = storage::microseconds_per_second * processor_seconds_of(relays) / count,
          .load_share = (storage::seconds_on(CLOCK_THREAD_CPUTIME_ID) - load_before) / counted};
}

}  // namespace peers::replication
