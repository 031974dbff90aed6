#include "bench/peers/redis_target.hpp"

#include <asio/io_context.hpp>
#include <cstdlib>
#include <utility>

#include "bench/peers/first_contact.hpp"
#include "bench/peers/redis_client.hpp"
#include "notation.hpp"

namespace tool::bench {
namespace {

/// Sends AUTH if the environment has a password.
void authenticate(resp_connection& connection, resp_connection::handler done) {
  const char* password = std::getenv("ARTILLERY_REDIS_PASSWORD");
  const char* user = std::getenv("ARTILLERY_REDIS_USER");
  if (password == nullptr || *password == '\0') return;
  if (user == nullptr || *user == '\0') return connection.send({"AUTH", password}, std::move(done));
  connection.send({"AUTH", user, password}, std::move(done));
}

void require_connection(const resp_reply& reply) {
  if (reply.is_lost) throw unreachable_peer("Valkey or Redis", reply.error);
}

redis_facts ask_redis(const server_address& server, const run_scope& scope) {
  redis_facts facts;
  asio::io_context io;
  resp_connection connection{io, server, first_contact_timeout(scope)};
  authenticate(connection, [&](const resp_reply& reply) {
    require_connection(reply);
    // The server's text is left out, since the error for an unknown command quotes its arguments.
    if (!reply.error.empty())
      throw failure{
          exit_code::failed,
          server.text() + " refused AUTH: correct or unset ARTILLERY_REDIS_PASSWORD and ARTILLERY_REDIS_USER"};
  });
  connection.send({"INFO"}, [&](const resp_reply& reply) {
    require_connection(reply);
    if (reply.error.starts_with("NOAUTH"))
      throw failure{exit_code::failed, server.text() + " requires a password: set ARTILLERY_REDIS_PASSWORD"};
    if (!reply.error.empty())
      throw failure{exit_code::failed,
                    server.text() + " refused INFO, which the benchmark needs: " + std::string{reply.error}};
    if (!reply.parts.empty()) facts.info = reply.parts.front();
  });
  connection.send({"CONFIG", "GET", "appendfsync"}, [&](const resp_reply& reply) {
    if (reply.error.empty() && reply.parts.size() == 2) facts.appendfsync = reply.parts.back();
  });
  connection.send({"CONFIG", "GET", "no-appendfsync-on-rewrite"}, [&](const resp_reply& reply) {
    facts.skips_fsync_in_rewrites = reply.error.empty() && reply.parts.size() == 2 && reply.parts.back() == "yes";
  });
  connection.send({"CONFIG", "GET", "timeout"}, [&](const resp_reply& reply) {
    if (reply.error.empty() && reply.parts.size() == 2) facts.idle_seconds = parse_number(reply.parts.back());
  });
  connection.send({"WAITAOF", "0", "0", "1"}, [&](const resp_reply& reply) {
    require_connection(reply);
    facts.has_waitaof = reply.error.empty();
    io.stop();
  });
  io.run();
  return facts;
}

class redis_target final : public target {
public:
  redis_target(asio::io_context& io, server_address primary, run_scope scope, redis_plan plan)
      : io_{io}, primary_{std::move(primary)}, scope_{std::move(scope)}, plan_{std::move(plan)} {}

  [[nodiscard]] std::unique_ptr<client> connect(std::uint64_t /*number*/) override {
    return make_redis_client([this] { return open_connection(); }, plan_, scope_);
  }

  [[nodiscard]] system_description describe() const override { return plan_.description; }
  [[nodiscard]] system_description survey() const override {
    return describe_redis_run(ask_redis(primary_, scope_), plan_);
  }
  [[nodiscard]] target_limits limits() const override { return plan_.limits; }

private:
  [[nodiscard]] std::unique_ptr<resp_connection> open_connection() const {
    auto connection = std::make_unique<resp_connection>(io_, primary_, scope_.timeout);
    authenticate(*connection, [](const resp_reply&) {});  // after a failure, the next command reports NOAUTH
    connection->keep_alive(plan_.ping_interval);
    return connection;
  }

  asio::io_context& io_;
  server_address primary_;
  run_scope scope_;
  redis_plan plan_;
};

}  // namespace

std::unique_ptr<target> open_redis(asio::io_context& io, const server_address& primary, const run_scope& scope,
                                   const peer_options& wanted) {
  return std::make_unique<redis_target>(io, primary, scope, plan_redis_run(ask_redis(primary, scope), wanted, scope));
}

}  // namespace tool::bench
