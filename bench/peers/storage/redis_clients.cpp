#include <stdexcept>
#include <utility>

#include "bench/peers/resp_connection.hpp"
#include "clients.hpp"
#include "place.hpp"

namespace peers::storage {
namespace {

using tool::bench::resp_connection;
using tool::bench::resp_reply;

class redis_client final : public client {
public:
  redis_client(asio::io_context& io, std::uint16_t port, const workload& work, std::size_t waits_for, completed done)
      : work_{work},
        done_{std::move(done)},
        waits_for_{waits_for == 0 || work.kind == operation::read ? "" : std::to_string(waits_for)},
        connection_{io, {loopback, port}, wait_limit} {}

  void send(std::size_t count) override {
    const auto report = [this, count, now = artillery::clock::now()](const resp_reply& reply) {
      check(reply);
      if (!waits_for_.empty() && (reply.parts.empty() || reply.parts.front() != waits_for_))
        throw std::runtime_error{"Redis protocol: WAIT did not report " + waits_for_ + " replicas"};
      done_(now, count);
    };
    for (std::size_t i = 1; i < count; ++i) send_one(check);
    if (waits_for_.empty()) return send_one(report);
    send_one(check);
    connection_.send({"WAIT", waits_for_, "0"}, report);
  }

private:
  static void check(const resp_reply& reply) {
    if (!reply.error.empty()) throw std::runtime_error{"Redis protocol: " + std::string{reply.error}};
    if (reply.nulls != 0) throw std::runtime_error{"Redis protocol: an object is missing"};
  }

  void send_one(resp_connection::handler then) {
    switch (work_.kind) {
      case operation::write: return connection_.send({"SET", work_.next_key(), work_.next_value()}, std::move(then));
      case operation::read: return connection_.send({"GET", work_.next_key()}, std::move(then));
      case operation::transaction:
        connection_.send({"MULTI"}, check);
        for (std::size_t i = 0; i < objects_per_transaction; ++i)
          connection_.send({"SET", work_.next_key(), work_.next_value()}, check);
        return connection_.send({"EXEC"}, std::move(then));
      case operation::expiring_write:
        return connection_.send({"SET", work_.next_key(), work_.next_value(), "EX", lifetime_}, std::move(then));
      case operation::watch: return watch();
    }
  }

  /// A connection can subscribe to a channel only once. So one watcher takes the key's channel, and one the command's.
  void watch() {
    static_assert(watchers_per_client == 2);
    connection_.subscribe({"SUBSCRIBE", "__keyspace@0__:" + workload{}.next_key(), "__keyevent@0__:set"},
                          [this](const resp_reply& reply) {
                            check(reply);
                            done_({}, !reply.parts.empty() && reply.parts.front() == "message" ? 1 : 0);
                          });
  }

  workload work_;
  completed done_;
  std::string waits_for_;
  std::string lifetime_ = std::to_string(object_lifetime.count());
  resp_connection connection_;
};

}  // namespace

client_maker redis_clients(const port_list& ports, workload work, std::size_t waits_for) {
  return [=, made = std::size_t{0}](asio::io_context& io, client::completed done) mutable {
    return std::make_unique<redis_client>(io, ports[made++ % ports.size()], work.for_next_client(), waits_for,
                                          std::move(done));
  };
}

std::string ask_redis(std::uint16_t port, const std::vector<std::string_view>& command) {
  asio::io_context io{1};
  resp_connection connection{io, {loopback, port}, wait_limit};
  std::string answer;
  connection.send(command, [&](const resp_reply& reply) {
    if (reply.error.empty() && !reply.parts.empty()) answer = reply.parts.front();
    io.stop();
  });
  io.run();
  return answer;
}

}  // namespace peers::storage
