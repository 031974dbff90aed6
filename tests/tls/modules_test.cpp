#include <algorithm>
#include <asio/ip/tcp.hpp>
#include <asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "membership/running_cluster.hpp"
#include "net/host/socket_address.hpp"
#include "net/loopback.hpp"
#include "replication/io/loopback_chain.hpp"
#include "tls/ring_keys.hpp"
#include "tls/test_authority.hpp"

// Modules with keys, on real sockets.

namespace artillery::tls {
namespace {

/// The lines that an object has logged.
struct recorded_log {
  [[nodiscard]] log_sink sink() {
    return [this](log_level, std::string_view, std::string_view text) { lines.emplace_back(text); };
  }
  [[nodiscard]] std::size_t count(std::string_view text) const {
    return static_cast<std::size_t>(std::count_if(
        lines.begin(), lines.end(), [&](const std::string& line) { return line.find(text) != std::string::npos; }));
  }
  std::vector<std::string> lines;
};

membership::config logging(std::string name, std::shared_ptr<cluster_keys> keys, recorded_log& log) {
  membership::config config = running::quick(std::move(name));
  config.keys = std::move(keys);
  config.log = log.sink();
  return config;
}

}  // namespace

TEST_CASE("replicas and clients with the same key replicate", "[tls][replication]") {
  replication::loopback_chain chain{2, replication::read_mode::apportioned, keys_of(1)};
  REQUIRE(chain.put("k", std::string(100'000, 'v')).result().applied);
  CHECK(chain.read_at(0, "k").result().found());
  CHECK(chain.read_at(1, "k").result().found());
}

TEST_CASE("connections with a key are served on several threads, also while keys change", "[tls][replication]") {
  asio::thread_pool pool{2};
  const auto keys = keys_of(1);
  replication::loopback_chain chain{
      2, replication::read_mode::apportioned, keys, {pool.get_executor(), pool.get_executor()}};
  const bytes large{std::string(100'000, 'v')};
  REQUIRE(chain.put("k", large).result().applied);
  auto other = chain.make_client();
  other.async_run(asio::detached);
  std::vector<replication::read_outcome> reads(200);
  const replication::read_options patient{std::chrono::seconds{60}};  // the reads take seconds with a sanitizer
  for (std::size_t i = 0; i < reads.size(); ++i)
    (i % 2 == 0 ? other : chain.client()).async_read("k", replication::strong, patient, reads[i]);
  REQUIRE(chain.until([&] { return reads.front().done(); }));
  keys->install(std::string(2 * secret_size, '2'));
  for (const auto& each : reads) {
    REQUIRE(chain.until([&] { return each.done(); }));
    REQUIRE(each.error() == std::error_code{});
    CHECK(each.result().value == large);
  }
}

TEST_CASE("a client that has no key in common with a replica is refused, and both log the cause once",
          "[tls][replication]") {
  struct situation {
    std::shared_ptr<cluster_keys> of_replica;
    std::shared_ptr<cluster_keys> of_client;
    std::string logged_by_replica;
    std::string logged_by_client;
  };
  const auto key = [](unsigned char filled_with) { return keys_of(filled_with); };
  const auto now = GENERATE_COPY(values<situation>({
      {key(1), key(2), "another cluster key", "another cluster key"},
      {key(1), nullptr, "the peer has no cluster key", "this node has none"},
      {nullptr, key(2), "this node has none", "the peer has no cluster key"},
  }));
  asio::io_context io;
  recorded_log by_replica;
  recorded_log by_client;
  replication::replica_options options;
  options.log = by_replica.sink();
  options.keys = now.of_replica;
  replication::replica replica{io.get_executor(), replication::config_of(0), std::move(options)};
  replica.async_run(asio::detached);
  REQUIRE(net::runs_until(io, [&] { return !replica.local_endpoint().none(); }));
  replication::client_config config;
  config.cluster = "test";
  config.replicas = {replica.local_endpoint()};
  replication::client client{io.get_executor(), config, {by_client.sink(), now.of_client}};
  client.async_run(asio::detached);
  const auto refused = [&] {
    std::uint64_t count = 0;
    client.metrics([&](std::string_view name, std::uint64_t value) {
      if (name.ends_with(".streams_unproven")) count = value;
    });
    return count;
  };
  REQUIRE(net::runs_until(io, [&] { return refused() >= 3; }));
  CHECK(by_replica.count(now.logged_by_replica) == 1);
  CHECK(by_client.count(now.logged_by_client) == 1);
}

TEST_CASE("a peer that ends a handshake, as at its restart, is reported only if it goes on", "[tls][replication]") {
  asio::io_context io;
  using asio::ip::tcp;
  tcp::acceptor port{io, net::to_asio<tcp::endpoint>(net::loopback)};
  int ended = 0;
  std::function<void()> accept = [&] {
    port.async_accept([&](std::error_code error, tcp::socket) {  // closes the socket
      if (error) return;
      ++ended;
      accept();
    });
  };
  accept();
  recorded_log by_client;
  int ended_before = 0;
  replication::client_config config;
  config.cluster = "test";
  config.replicas = {net::from_asio(port.local_endpoint())};
  replication::client client{io.get_executor(), config, {by_client.sink(), keys_of(1)}};
  client.async_run(asio::detached);
  REQUIRE(net::runs_until(io, [&] {
    if (by_client.lines.empty()) ended_before = ended;
    return by_client.count("did not prove that it has the cluster key") == 1;
  }));
  CHECK(ended_before > 3);
}

TEST_CASE("members with the same key send each other large messages over streams", "[tls][membership]") {
  using namespace running;
  asio::io_context context;
  const auto with_key = [](std::string name, unsigned char filled_with) {
    membership::config config = quick(std::move(name));
    config.keys = keys_of(filled_with);
    return config;
  };
  node a{context, with_key("a", 1)};
  node b{context, with_key("b", 1)};
  b.cluster.add_seed(ready(context, a));
  REQUIRE(run_until(context, [&] { return a.count<membership::joined>() == 1 && b.count<membership::joined>() == 1; }));
  std::optional<std::error_code> sent;
  a.cluster.async_send(b.cluster.id(), "topic", std::string(100'000, 'x'), {},
                       [&](std::error_code error) { sent = error; });
  REQUIRE(run_until(context, [&] { return sent.has_value() && b.count<membership::message>() == 1; }));
  CHECK_FALSE(*sent);
}

TEST_CASE("members that share only an old key, which one of them does not use any more, join and send messages",
          "[tls][membership]") {
  using namespace running;
  asio::io_context context;
  const auto changed = keys_of(1);
  const std::uint8_t newer = changed->install(std::string(64, '2')).front();
  changed->use(newer);
  recorded_log log;
  node a{context, logging("a", changed, log)};
  node b{context, logging("b", keys_of(1), log)};
  a.cluster.add_seed(ready(context, b));
  REQUIRE(run_until(context, [&] { return a.count<membership::joined>() == 1 && b.count<membership::joined>() == 1; }));
  for (node* const to : {&a, &b}) {
    node& from = to == &a ? b : a;
    std::optional<std::error_code> sent;
    from.cluster.async_send(to->cluster.id(), "topic", std::string(100'000, 'x'), {},
                            [&](std::error_code error) { sent = error; });
    REQUIRE(run_until(context, [&] { return sent.has_value() && to->count<membership::message>() == 1; }));
    CHECK_FALSE(*sent);
  }
  CHECK(log.count("cannot talk to") == 0);
  CHECK(a.count<membership::failed>() == 0);
  CHECK(b.count<membership::failed>() == 0);
}

TEST_CASE("two members that only a third one connects log that they have no key in common, not that a firewall blocks",
          "[tls][membership]") {
  using namespace running;
  asio::io_context context;
  recorded_log log;
  const auto both = keys_of(1);
  (void)both->install(std::string(64, '2'));
  node a{context, logging("a", keys_of(1), log)};
  node b{context, logging("b", both, log)};
  node c{context, logging("c", keys_of(0x22), log)};
  const endpoint at_b = ready(context, b);
  a.cluster.add_seed(at_b);
  c.cluster.add_seed(at_b);
  CHECK(run_until(context, [&] { return log.count("have no cluster key in common") >= 2; }));
  CHECK(log.count("firewalls") == 0);
}

TEST_CASE("a member with the certificate of another node is refused, and the log says why", "[tls][membership]") {
  using namespace running;
  asio::io_context context;
  test_authority authority;
  recorded_log log;
  const auto with_certificate = [&](std::string name, const std::string& role) {
    membership::config config = quick(std::move(name));
    config.cluster = "shop";
    config.keys = use_certificates(authority.issue("artillery://shop/" + role), keys_of(1));
    config.log = log.sink();
    return config;
  };
  node a{context, with_certificate("a", "member")};
  node b{context, with_certificate("b", "member/000000000000000a000000000000000b")};
  b.cluster.add_seed(ready(context, a));
  CHECK(run_until(context, [&] { return log.count("its certificate has the node id") == 1; }));
}

}  // namespace artillery::tls
