#include "floors.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <atomic>
#include <barrier>
#include <optional>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

#include "bench/peers/resp_connection.hpp"
#include "processor_time.hpp"
#include "servers.hpp"

namespace peers::storage {
namespace {

using asio::ip::tcp;

/// Writes at the head of a bare chain, one object at a time, and gets the replies from the tail.
class tail_reply_client final : public client {
public:
  tail_reply_client(asio::io_context& io, const port_list& ports, completed done)
      : head_{io, {loopback, ports.front()}, std::chrono::hours{1}},  // its replies come late, in bulk
        tail_{io, {loopback, ports.back()}, wait_limit} {
    tail_.subscribe({"SUBSCRIBE"}, [this, done = std::move(done)](const tool::bench::resp_reply& reply) {
      check(reply);
      std::exchange(is_subscribed_, true) ? done(began_, 1) : send(1);
    });
  }

  void send(std::size_t /*count*/) override {
    began_ = artillery::clock::now();
    if (is_subscribed_) head_.send({"SET", work_.next_key(), work_.next_value(), "TAIL"}, check);
  }

private:
  static void check(const tool::bench::resp_reply& reply) {
    if (!reply.error.empty()) throw std::runtime_error{"bare chain: " + std::string{reply.error}};
  }

  workload work_;
  bool is_subscribed_ = false;
  artillery::time_point began_{};
  tool::bench::resp_connection head_;
  tool::bench::resp_connection tail_;
};

/// Starts a program, and waits for the line that it prints when it listens.
void start_floor(const place& at, std::deque<demo::child>& running, const std::vector<std::string>& command) {
  demo::child& started = running.emplace_back(command, at.directory + "/floor.log");
  at.wait_until(command.front() + " to start", [&] {
    if (!started.running()) throw std::runtime_error{command.front() + " exited at its start"};
    return started.take_line().has_value();
  });
}

double synced_objects_per_second(const std::string& directory, std::size_t group, artillery::duration length) {
  const std::string written{::bench::random_value(group * workload{}.object_size())};
  std::optional<artillery::time_point> began;  // after the first group, which also creates the files
  artillery::time_point ended;
  std::size_t groups = 0;
  bool is_over = false;
  std::atomic<int> error = 0;
  std::barrier all_synced{static_cast<std::ptrdiff_t>(replicas), [&]() noexcept {
                            ended = artillery::clock::now();
                            if (began) ++groups;
                            if (!began) began = ended;
                            is_over = error != 0 || ended - *began > length;
                          }};
  {
    std::array<std::jthread, replicas> threads;
    for (std::size_t i = 0; i < replicas; ++i) {
      threads[i] = std::jthread{[&, path = directory + "/floor" + std::to_string(i)] {
        const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644);
        while (!is_over) {
          if (file < 0 || ::write(file, written.data(), written.size()) < 0 || ::fdatasync(file) != 0) error = errno;
          all_synced.arrive_and_wait();
        }
        ::close(file);
        ::unlink(path.c_str());
      }};
    }
  }
  if (error != 0) throw std::system_error{error, std::generic_category(), "cannot write to " + directory};
  return static_cast<double>(groups * group) / seconds(ended - began.value_or(ended));
}

/// Returns when a neighbour closes its connection.
void relay(tcp::socket from, tcp::socket to, std::size_t received, std::size_t sent) {
  std::vector<char> value(received);
  for (std::error_code error; !error;) {
    asio::read(from, asio::buffer(value), error);
    if (!error) asio::write(to, asio::buffer(value, sent), error);
  }
}

double relayed_values_per_second(std::size_t value_size, std::size_t depth, artillery::duration length) {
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
  for (std::size_t hop = 1; hop <= replicas; ++hop) {
    tcp::socket from = acceptor.accept();
    relays.emplace_back(relay, std::move(from), connect(), value_size, hop == replicas ? 1 : value_size);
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
    return count / seconds(artillery::clock::now() - began);
  };
  for (std::size_t i = 1; i < depth; ++i) asio::write(values, asio::buffer(value));
  (void)pass_values(length / 4);  // until the buffers of the new connections have grown
  return pass_values(length);
}

}  // namespace

constant_servers::constant_servers(const place& at, std::size_t count) : ports_{unused_ports(count)} {
  for (const std::uint16_t port : ports_) start_floor(at, running_, {CONSTANT_SERVER, std::to_string(port)});
}

contender constant_servers::reads() const {
  return {{.system = "constant server", .is_floor = true}, redis_clients(ports_, {operation::read}), pids_of(running_)};
}

bare_chain::bare_chain(const place& at, const std::string& mode) {
  for (std::size_t i = replicas; i-- > 0;) {
    start_floor(
        at, running_,
        {BARE_REPLICA, mode, std::to_string(i), std::to_string(ports_.front()), at.new_directory() + "/records"});
  }
}

contender bare_chain::writes(const load& with) const {
  contender made{{.system = "bare chain", .is_floor = true}, redis_clients({ports_.front()}, {}), pids_of(running_)};
  // A reply from the tail saves a message. With several writes in flight, the second connection costs more.
  if (with.clients * with.depth == 1) {
    made.clients = [ports = ports_](asio::io_context& io, client::completed done) {
      return std::make_unique<tail_reply_client>(io, ports, std::move(done));
    };
  }
  return made;
}

contender append_and_fsync(const place& at, std::size_t group) {
  return {.row = {.system = "append and fsync", .is_floor = true},
          .measure_rate = std::bind_front(synced_objects_per_second, at.directory, group)};
}

contender bare_relay(std::size_t value_size, std::size_t depth) {
  return {.row = {.system = "bare relay", .is_floor = true},
          .measure_rate = std::bind_front(relayed_values_per_second, value_size, depth)};
}

}  // namespace peers::storage
