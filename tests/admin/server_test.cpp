#include <asio/bind_cancellation_slot.hpp>
#include <asio/detached.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/use_future.hpp>
#include <csignal>
#include <filesystem>
#include <future>
#include <optional>
#include <vector>

#include "admin/guarded_executor.hpp"
#include "admin/raw_client.hpp"
#include "artillery/admin.hpp"
#include "catch.hpp"
#include "support/scratch_directory.hpp"

namespace {

using namespace artillery;
using admin_test::raw_client;
using Catch::Contains;

constexpr std::chrono::seconds patience{60};
constexpr const char* ok = R"("ok":true)";
const endpoint any_port = endpoint::v4(127, 0, 0, 1, 0);

template <class Value>
Value awaited(std::future<Value> result) {
  REQUIRE(result.wait_for(patience) == std::future_status::ready);
  return result.get();
}

std::future<std::error_code> run(admin::server& server, asio::cancellation_slot slot = {}) {
  const auto ended = std::make_shared<std::promise<std::error_code>>();
  auto result = ended->get_future();
  server.async_run(asio::bind_cancellation_slot(slot, [ended](std::error_code error) { ended->set_value(error); }));
  return result;
}

node_config lone_node() {
  node_config config;
  config.discover = false;
  config.timings = timing_preset::wan;
  config.log = [](log_level, std::string_view, std::string_view) { throw std::runtime_error{"a faulty sink"}; };
  return config;
}

/// A program whose context runs on three threads.
struct host_program {
  host_program() {
    for (int i = 0; i < 3; ++i) threads.push_back(std::async(std::launch::async, [this] { context.run(); }));
    here->async_run(asio::detached);
    write();
  }
  host_program(const host_program&) = delete;
  host_program& operator=(const host_program&) = delete;
  ~host_program() {
    server.reset();
    here.reset();
    work.reset();
  }

  void write(const std::string& key = "k", std::size_t size = 1) {
    awaited(here->async_put(key, std::string(size, 'x'), call_options{patience}, asio::use_future));
  }
  /// Writes more than the buffers of a socket hold.
  void fill() {
    for (const char* key : {"k", "l", "m", "n"}) write(key, 900'000);
  }
  /// Fails if the context still has work, or a handler has thrown.
  void join() {
    work.reset();
    for (auto& each : threads) awaited(std::move(each));
  }
  [[nodiscard]] std::uint16_t port() const { return server->http_endpoint().port(); }

  support::scratch_directory scratch;
  std::string path = scratch.file("admin.sock");
  asio::io_context context;
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  asio::cancellation_signal cancel;
  std::vector<std::future<void>> threads;
  std::optional<node> here{std::in_place, context.get_executor(), lone_node()};
  std::optional<admin::server> server{std::in_place, *here, admin::config{.socket = path, .http = any_port}};
  std::future<std::error_code> served = run(*server, cancel.slot());
};

std::string repeated(const std::string& text) {
  std::string all;
  for (int i = 0; i < 200; ++i) all += text;
  return all;
}

/// Begins one request of each kind. The clients then stop reading.
std::vector<raw_client> begin_requests(host_program& host) {
  host.fill();
  std::vector<raw_client> clients;
  for (const char* request :
       {R"({"op":"backup"})", R"({"op":"watch"})", R"({"op":"monitor","level":"debug"})", R"({"op":"changes"})",
        R"({"op":"state_watch"})", R"({"op":"lock","key":"lock","ttl_ms":5000,"timeout_ms":60000})",
        R"({"op":"put_stream","key":"large","timeout_ms":60000})", R"({"op":"scan","timeout_ms":60000})"}) {
    CAPTURE(request);
    CHECK_THAT(clients.emplace_back(host.path).ask(request), Contains(ok));
  }
  for (const std::string request :
       {R"({"op":"get","key":"k"})", R"({"op":"put","key":"p"})", R"({"op":"status","survey":true})",
        R"({"op":"can_stop"})", R"({"op":"query","topic":"t"})", R"({"op":"event","topic":"t"})"})
    CHECK_THAT(clients.emplace_back(host.path).ask(request, repeated(request + '\n')), Contains("\"ok\""));
  for (const std::string target : {"/metrics", "/state", "/readyz/can-stop"})
    clients.emplace_back(host.port()).send(repeated("GET " + target + " HTTP/1.1\r\n\r\n"));
  return clients;
}

void require_closed(const std::vector<raw_client>& clients) {
  for (const raw_client& each : clients) static_cast<void>(each.rest());
}

}  // namespace

TEST_CASE("an admin server opens nothing by default", "[admin]") {
  asio::io_context context;
  node here{context.get_executor(), lone_node()};
  const auto open_files = [] { return std::ranges::distance(std::filesystem::directory_iterator{"/proc/self/fd"}); };
  const auto before = open_files();
  const admin::server server{here, {}};
  CHECK(server.problem().empty());
  CHECK(open_files() == before);
}

TEST_CASE("a socket that cannot be opened is an error of the admin server alone", "[admin]") {
  host_program host;
  const auto refuses = [&](const admin::config& settings, auto error, const char* text) {
    admin::server second{*host.here, settings};
    CHECK_THAT(second.problem(), Contains(text));
    CHECK((awaited(run(second)) == error));
    CHECK_FALSE(std::filesystem::exists(host.scratch.file("second")));
  };
  refuses({.socket = host.path}, std::errc::address_in_use, "already running");
  refuses({.socket = host.scratch.file("second"), .http = host.server->http_endpoint()}, std::errc::address_in_use,
          "Choose another address");
  refuses({.socket = host.scratch.file("none/s")}, std::errc::no_such_file_or_directory, "none/s");
  refuses({.socket = host.scratch.file(std::string(120, 'x'))}, std::errc::filename_too_long, "1 to 107");
  refuses({.socket = host.scratch.file("second"), .commands_max = 0}, errc::invalid_configuration, "at least 1");
  refuses({.http = endpoint::v4(0, 0, 0, 0, 0)}, errc::invalid_configuration, "not a loopback address");
  CHECK(awaited(run(*host.server)) == errc::already_running);
  CHECK_THAT(raw_client{host.path}.ask(R"({"op":"status"})"), Contains(ok));
  host.write();
}

TEST_CASE("only the program's user and local pages reach an embedded node", "[admin]") {
  const host_program host;
  using std::filesystem::perms;
  CHECK((std::filesystem::status(host.path).permissions() == (perms::owner_read | perms::owner_write)));
  CHECK_THAT(raw_client{host.port()}.ask("GET /state HTTP/1.1\r\nHost: site.example\r\n\r"), Contains("403"));
}

TEST_CASE("oversized requests and those for an agent are refused", "[admin]") {
  host_program host;
  CHECK_THAT(raw_client{host.path}.ask(std::string(100'000, ' ')), Contains("bad_request"));
  CHECK_THAT(raw_client{host.path}.ask(R"({"op":"put","key":"k","body":99999999999})"), Contains("bad_request"));
  CHECK_THAT(raw_client{host.port()}.ask("GET /" + std::string(100'000, 'x')), Contains("431"));
  const raw_client client{host.path};
  CHECK_THAT(client.ask(R"({"op":"put","key":"k","body":2000000})", std::string(2'000'000, 'x')),
             Contains("too_large"));
  CHECK_THAT(client.ask(R"({"op":"reload"})"), Contains("agent_only") && Contains("embedded in another program"));
  CHECK_THAT(client.ask(R"({"op":"status"})"), Contains(ok));
  host.write();
}

TEST_CASE("clients that do not read block nothing, and raise no SIGPIPE when they vanish", "[admin]") {
  const auto inherited = std::signal(SIGPIPE, SIG_DFL);
  host_program host;
  auto clients = begin_requests(host);
  for (int round = 0; round < 2; ++round) {
    host.fill();
    CHECK_THAT(raw_client{host.path}.ask(R"({"op":"status"})"), Contains(ok));
    CHECK_THAT(raw_client{host.port()}.ask("GET /metrics HTTP/1.1\r\n\r"), Contains("200"));
    clients.clear();
  }
  CHECK((std::signal(SIGPIPE, inherited) == SIG_DFL));
}

TEST_CASE("an admin server that ends during requests leaves its node usable", "[admin]") {
  host_program host;
  const endpoint http = host.server->http_endpoint();
  const auto clients = begin_requests(host);
  SECTION("destroyed") {
    host.server.reset();
  }
  SECTION("cancelled") {
    host.cancel.emit(asio::cancellation_type::terminal);
  }
  CHECK(awaited(std::move(host.served)) == asio::error::operation_aborted);
  admin::server next{*host.here, {.socket = host.path, .http = http}};
  REQUIRE(next.problem().empty());
  next.async_run(asio::detached);
  require_closed(clients);
  host.write();
  CHECK_THAT(raw_client{host.path}.ask(R"({"op":"backup"})"), Contains(ok));
  const raw_client waiter{host.path};
  for (std::string reply = waiter.ask(R"({"op":"lock","key":"lock","wait_ms":60000})");
       reply.find("token") == std::string::npos; reply = waiter.line())
    REQUIRE_THAT(reply, Contains(ok));
}

TEST_CASE("an admin server that ends keeps the lock of a client that may still work", "[admin]") {
  host_program host;
  const raw_client holder{host.path};
  for (std::string reply = holder.ask(R"({"op":"lock","key":"lock","ttl_ms":3600000})");
       reply.find("token") == std::string::npos; reply = holder.line())
    REQUIRE_THAT(reply, Contains(ok));
  host.server.reset();
  host.write();
  const auto try_lock = replication::lock_options{}.wait({}).timeout(patience);
  CHECK_FALSE(awaited(host.here->async_acquire_lock("lock", "", try_lock, asio::use_future)));
}

TEST_CASE("a node that ends during requests closes its admin server, and the context runs out of work", "[admin]") {
  host_program host;
  const auto clients = begin_requests(host);
  std::error_code expected = asio::error::operation_aborted;
  SECTION("destroyed") {
    host.here.reset();
  }
  SECTION("replaced") {
    *host.here = node{host.context.get_executor(), lone_node()};
  }
  SECTION("it leaves") {
    CHECK_THAT(raw_client{host.path}.ask(R"({"op":"leave"})"), Contains(ok));
    expected = {};
  }
  CHECK(awaited(std::move(host.served)) == expected);
  CHECK(std::filesystem::is_empty(host.scratch.path()));
  require_closed(clients);
  host.join();
}

TEST_CASE("a stopped context can be destroyed with open requests", "[admin]") {
  std::optional<host_program> host{std::in_place};
  const auto clients = begin_requests(*host);
  host->context.stop();
  host->join();
  host.reset();
  require_closed(clients);
}

TEST_CASE("the program and a watching command both receive a query, also after the node was moved", "[admin]") {
  host_program host;
  node moved = std::move(*host.here);
  host.here.reset();
  const raw_client watcher{host.path};
  CHECK_THAT(watcher.ask(R"({"op":"watch","kinds":["user"]})"), Contains(ok));
  node_config config = lone_node();
  config.expect = 0;
  config.seeds = {moved.self().at};
  node other{host.context.get_executor(), config};
  other.async_run(asio::detached);
  while (other.members().size() < 2) awaited(other.async_next_event(asio::use_future));
  awaited(other.async_query("colour", "?", {.timeout = patience}, asio::use_future));

  CHECK_THAT(watcher.line(), Contains("colour"));
  CHECK(std::holds_alternative<node_started>(awaited(moved.async_next_event(asio::use_future))));
  for (bool is_query = false; !is_query;) {
    const node_event next = awaited(moved.async_next_event(asio::use_future));
    is_query = std::get_if<membership::query>(std::get_if<membership::event>(&next)) != nullptr;
  }
}

TEST_CASE("an exception of a request goes to the log, and not to the program's executor", "[admin]") {
  asio::io_context context;
  std::string logged;
  const admin::guarded_executor guarded{context.get_executor(),
                                        [&](log_level, std::string_view, std::string_view text) { logged = text; }};
  asio::post(guarded, [] { throw std::runtime_error{"unforeseen"}; });
  CHECK_NOTHROW(context.run());
  CHECK_THAT(logged, Contains("unforeseen"));
}
