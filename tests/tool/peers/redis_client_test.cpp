#include "bench/peers/redis_client.hpp"

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "catch.hpp"

using namespace tool::bench;

namespace {

struct recorded_reply final : reply_handler {
  void succeeded(std::size_t records) override { text += std::to_string(records) + " records"; }
  void failed(std::string_view reason) override { text += reason; }
  std::string text;
};

/// A client, and the server's ends of its connections: that for reads, and then those for writes.
class scripted_redis {
public:
  explicit scripted_redis(const redis_plan& plan) {
    run_scope scope;
    scope.prefix = "p/";
    scope.has_scans = true;
    scope.timeout = std::chrono::seconds{60};
    asio::ip::tcp::acceptor acceptor{io_, {asio::ip::address_v4::loopback(), 0}};
    const server_address address{"127.0.0.1", acceptor.local_endpoint().port()};
    const auto connect = [&] {
      auto connection = std::make_unique<resp_connection>(io_, address, scope.timeout);
      sockets_.push_back(acceptor.accept());
      return connection;
    };
    client_ = make_redis_client(connect, plan, scope);
  }

  client* operator->() { return client_.get(); }

  void expect(std::size_t connection, std::initializer_list<const char*> commands) {
    std::string expected;
    for (const char* command : commands) {
      std::istringstream words{command};
      std::string encoded;
      std::size_t count = 0;
      for (std::string word; words >> word; ++count)
        encoded += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
      expected += '*' + std::to_string(count) + "\r\n" + encoded;
    }
    std::string received(expected.size(), '\0');
    bool has_read = false;
    asio::async_read(sockets_.at(connection), asio::buffer(received),
                     [&](std::error_code, std::size_t) { has_read = true; });
    run_until([&] { return has_read; });
    REQUIRE(received == expected);
  }

  void answer(std::size_t connection, std::string_view replies) {
    asio::write(sockets_.at(connection), asio::buffer(replies));
  }

  std::string outcome_of(const recorded_reply& reply) {
    run_until([&] { return !reply.text.empty(); });
    return reply.text;
  }

private:
  void run_until(const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{40};
    io_.restart();
    while (!holds()) REQUIRE(io_.run_one_until(deadline) == 1);
  }

  asio::io_context io_;
  std::vector<asio::ip::tcp::socket> sockets_;
  std::unique_ptr<client> client_;
};

}  // namespace

TEST_CASE("pipelined writes share one wait, which delays no read", "[peers]") {
  scripted_redis redis{{.awaited_replicas = 2, .description = {}}};
  recorded_reply first, second, later, read;
  redis->update("p/1", "v", first);
  redis->insert("p/2", "v", second);
  redis.expect(1, {"SET p/1 v", "SET p/2 v", "ZADD p/index 0 p/2", "WAIT 2 20000"});
  redis.answer(1, "+OK\r\n+OK\r\n:1\r\n");
  redis->update("p/3", "v", later);
  redis.expect(2, {"SET p/3 v", "WAIT 2 20000"});

  redis->update("p/4", "v", later);
  redis->read("p/1", read);
  redis.expect(0, {"GET p/1"});
  redis.answer(0, "$1\r\nv\r\n");
  CHECK(redis.outcome_of(read) == "1 records");
  CHECK(first.text.empty());

  redis->update("p/5", "v", later);
  redis.answer(1, ":2\r\n");
  CHECK(redis.outcome_of(first) == "0 records");
  CHECK(redis.outcome_of(second) == "0 records");
  redis.expect(1, {"SET p/4 v", "SET p/5 v", "WAIT 2 20000"});
}

TEST_CASE("a write succeeds only if every server confirms it", "[peers]") {
  scripted_redis redis{{.awaited_replicas = 2, .awaits_fsync = true, .description = {}}};
  const auto write = [&](std::string_view replies) {
    recorded_reply reply;
    redis->update("p/1", "v", reply);
    redis.expect(1, {"SET p/1 v", "WAIT 2 20000", "WAITAOF 1 2 20000"});
    redis.answer(1, replies);
    return redis.outcome_of(reply);
  };
  CHECK(write("+OK\r\n:1\r\n*2\r\n:1\r\n:1\r\n").starts_with("only 1 of 2 replicas acknowledged"));
  CHECK(write("+OK\r\n:2\r\n*2\r\n:1\r\n:0\r\n").starts_with("only 1 of 3 servers fsynced"));
  CHECK(write("+OK\r\n:2\r\n*2\r\n:0\r\n:2\r\n").starts_with("only 2 of 3 servers fsynced"));
  CHECK(write("-OOM\r\n:2\r\n*2\r\n:1\r\n:2\r\n") ==
        "the server refused a command: OOM (lower --key-count or --value-size, or raise its maxmemory)");
  CHECK(write("+OK\r\n:2\r\n*2\r\n:1\r\n:2\r\n") == "0 records");
}

TEST_CASE("a scan of Redis fetches the values of the keys in the index, and misses if one is gone", "[peers]") {
  scripted_redis redis{redis_plan{}};
  recorded_reply scan;
  const bool is_one_missing = GENERATE(false, true);
  redis->scan("p/1", 5, scan);
  redis.expect(0, {"ZRANGEBYLEX p/index [p/1 + LIMIT 0 5"});
  redis.answer(0, "*3\r\n$3\r\np/1\r\n$4\r\np/10\r\n$3\r\np/2\r\n");
  redis.expect(0, {"MGET p/1 p/10 p/2"});
  redis.answer(0, std::string{"*3\r\n$1\r\nv\r\n"} + (is_one_missing ? "$-1\r\n" : "$1\r\nv\r\n") + "$0\r\n\r\n");
  CHECK(redis.outcome_of(scan) == (is_one_missing ? "0 records" : "3 records"));
}

TEST_CASE("after a connection has failed, later requests fail from the event loop", "[peers]") {
  scripted_redis redis{redis_plan{}};
  recorded_reply first, later;
  redis->read("p/1", first);
  redis.answer(0, "HTTP/1.1 400");
  CHECK(redis.outcome_of(first).find("not in the Redis protocol") != std::string::npos);
  redis->insert("p/1", "v", later);
  CHECK(later.text.empty());
  CHECK(redis.outcome_of(later) == first.text);
}
