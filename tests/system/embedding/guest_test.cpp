// A node leaves the program's executor, signals and resources to the program.
#include <asio/post.hpp>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include "admin/raw_client.hpp"
#include "artillery/admin.hpp"
#include "artillery/chains.hpp"
#include "artillery/chains/backup.hpp"
#include "artillery/replication/memory_store.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "net/event_loop.hpp"
#include "net/file/locked_directory.hpp"
#include "support/scratch_directory.hpp"
#include "system/embedding/host_program.hpp"

#ifdef HAS_ROCKSDB
#include "artillery/rocksdb_store.hpp"
#endif

namespace embedding_test {
namespace {

/// Returns the name of each thread of this process, and whether it blocks SIGTERM, by its id.
std::map<std::string, std::pair<std::string, bool>> all_threads() {
  std::map<std::string, std::pair<std::string, bool>> found;
  for (const auto& each : std::filesystem::directory_iterator{"/proc/self/task"}) {
    std::ifstream status{each.path() / "status"};
    std::string name;
    for (std::string line; std::getline(status, line);) {
      if (line.starts_with("Name:")) name = line.substr(6);
      if (!line.starts_with("SigBlk:")) continue;
      const std::uint64_t blocked = std::stoull(line.substr(7), nullptr, 16);
      found[each.path().filename()] = {name, (blocked >> (SIGTERM - 1U) & 1U) != 0};
    }
  }
  return found;
}

std::size_t open_sockets() {
  std::size_t count = 0;
  for (const auto& each : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    std::error_code closed;
    if (std::filesystem::read_symlink(each, closed).string().starts_with("socket:")) ++count;
  }
  return count;
}

bool is_free(const std::string& directory) {
  return !net::locked_directory{}.open(directory);
}

enum class kind : std::uint8_t { one_chain, many_chains, with_log, rocksdb };

/// A node on disk, with an admin server and fixed ports.
struct guest {
  guest(host_program& host, node_config settings, kind what, const support::scratch_directory& scratch) {
    settings.directory = scratch.file("node");
    if (what == kind::many_chains) settings.chains = chains::layout({.count = 3});
#ifdef HAS_ROCKSDB
    if (what == kind::rocksdb) settings.objects = std::make_shared<rocksdb_store>(rocksdb_options{scratch.file("db")});
#endif
    here.emplace(host.context.get_executor(), std::move(settings));
    if (what == kind::with_log) log.emplace(*here, replication::log_config{}).async_run(asio::detached);
    server.emplace(*here, admin::config{.socket = scratch.file("sock"), .http = endpoint::v4(127, 0, 0, 1, 0)});
    here->async_run(asio::detached);
    server->async_run(asio::detached);
  }

  std::int64_t count_start() {
    if (log) awaited(log->async_submit("start", patience, use_future));
    return awaited(here->async_add("starts", 1, call_options{patience}, use_future)).numbers.at(0);
  }

  std::optional<node> here;
  std::optional<replication::replicated_log> log;
  std::optional<admin::server> server;
};

}  // namespace

TEST_CASE("a node that is destroyed after its context has stopped frees its ports, threads and directory",
          "[embedding]") {
  const kind what = GENERATE(kind::one_chain, kind::many_chains, kind::with_log, kind::rocksdb);
  CAPTURE(what);
  const support::scratch_directory scratch;
  host_program first;
  host_program second;
  node_config settings = first.config(1);
  settings.bind = settings.bind.with_port(tests::own_port());
  settings.replication_port = tests::own_port();
  const std::size_t sockets_before = open_sockets();
  {
    guest former{first, settings, what, scratch};
    CHECK(former.count_start() == 1);
    first.stop();
    // These calls stay in the queue of the stopped context.
    former.here->async_put("late", "", asio::detached);
    former.here->async_can_stop(asio::detached);
    former.here->async_leave(asio::detached);
    chains::async_restore(*former.here, 0, scratch.file("backup"), {}, asio::detached);
    former.here->set_tags({{"late", ""}});
  }
  CHECK(open_sockets() == sockets_before);
  const auto has_own_threads = [] {
    return std::ranges::any_of(all_threads(),
                               [](const auto& each) { return each.second.first.starts_with("artillery-"); });
  };
  second.await([&] { return !has_own_threads(); }, "the node's threads end");
  CHECK(guest{second, settings, what, scratch}.count_start() == 2);
}

TEST_CASE("the lock of a destroyed node outlasts the opening of a store, which is then closed", "[embedding]") {
  const support::scratch_directory scratch;
  std::promise<void> may_open;
  std::atomic<int> begun{0};
  std::atomic<int> closed{0};
  host_program host;
  host_program observer;
  const auto open = [&, go = may_open.get_future().share()](const std::string& /*directory*/) {
    ++begun;
    go.wait();
    const auto close = [&](const replication::store* objects) {
      delete objects;
      ++closed;
    };
    return std::shared_ptr<replication::store>{new replication::memory_store{1}, close};
  };
  node_config settings = host.config(1);
  settings.directory = scratch.file("node");
  settings.chains = chains::layout({.count = 2, .open_store = open});
  {
    node former{host.context.get_executor(), settings};
    former.async_run(asio::detached);
    host.await([&] { return begun == 2; }, "the stores are opened");
    host.stop();
  }
  CHECK_FALSE(is_free(settings.directory));
  may_open.set_value();
  observer.await([&] { return is_free(settings.directory); }, "the lock ends");
  CHECK(closed == 2);
}

TEST_CASE("a node can replace one that is destroyed while the threads of its context work", "[embedding]") {
  const support::scratch_directory scratch;
  host_program host{3};
  node_config settings = host.config(1);
  settings.bind = settings.bind.with_port(tests::own_port());
  settings.replication_port = tests::own_port();
  const kind what = GENERATE(kind::one_chain, kind::many_chains, kind::with_log);
  CAPTURE(what);
  for (int start = 1; start <= 3; ++start) {
    guest next{host, settings, what, scratch};
    REQUIRE(next.count_start() == start);
    for (int i = 0; i < 200; ++i) next.here->async_put(std::to_string(i), "", asio::detached);
  }
}

TEST_CASE("the directory and the ports are free when a busy node's destructor returns", "[embedding]") {
  const support::scratch_directory scratch;
  host_program host{2};
  node_config settings = host.config(1);
  settings.directory = scratch.file("node");
  const std::size_t sockets = open_sockets();
  for (int start = 0; start < 40; ++start) {
    {
      node busy{host.context.get_executor(), settings};
      busy.async_run(asio::detached);
      awaited(busy.async_put("key", "", call_options{patience}, asio::use_future));
      for (int i = 0; i < 5 * start; ++i) busy.async_put("key", "", asio::detached);
    }
    REQUIRE(is_free(settings.directory));
    REQUIRE(open_sockets() == sockets);
  }
}

TEST_CASE("the destructor of a node waits for its handler that runs on another thread", "[embedding]") {
  const support::scratch_directory scratch;
  std::promise<void> in_handler;
  std::atomic<bool> has_returned{false};
  host_program host;
  node_config settings = host.config(1);
  settings.directory = scratch.file("node");
  std::filesystem::create_directory(settings.directory);
  std::ofstream{settings.directory + "/node"} << "0";  // the start warns that this id is cut short
  settings.log = [&](log_level, std::string_view, std::string_view text) {
    if (text.find("cut short") == std::string_view::npos) return;
    in_handler.set_value();
    std::promise<void> never;
    never.get_future().wait_for(100ms);
    has_returned = true;
  };
  {
    node former{host.context.get_executor(), settings};
    former.async_run(asio::detached);
    awaited(in_handler.get_future());
  }
  CHECK(has_returned);
}

TEST_CASE("the destructor of a node logs only through the executor", "[embedding]") {
  const support::scratch_directory scratch;
  std::string logged;
  host_program host;
  node_config settings = host.config(0);
  node other{host.context.get_executor(), settings};
  settings.directory = scratch.file("node");
  settings.log = [&](log_level, std::string_view, std::string_view text) { logged += text; };
  std::optional<node> former{std::in_place, host.context.get_executor(), settings};
  host.stop();
  former->async_run(asio::detached);
  other.async_run(asio::detached);
  REQUIRE(net::runs_until(host.context, [&] { return former->members().size() == 2; }));
  // The new member is not in the file yet, and cannot be written.
  std::filesystem::rename(settings.directory, scratch.file("moved"));
  logged.clear();
  former.reset();
  CHECK(logged.empty());
  host.context.poll();
  CHECK_THAT(logged, Catch::Contains(settings.directory));
}

TEST_CASE("the library's threads block signals", "[embedding]") {
  const kind what = GENERATE(kind::one_chain, kind::with_log, kind::rocksdb);
  const support::scratch_directory scratch;
  host_program host;
  host.await([] { return true; }, "Asio starts its threads for futures");
  const auto of_program = all_threads();
  guest running{host, host.config(1), what, scratch};
  running.count_start();
  std::size_t of_library = 0;
  for (const auto& [id, thread] : all_threads()) {
    if (of_program.contains(id)) continue;
    ++of_library;
    CAPTURE(what, thread.first);
    CHECK(thread.second);
  }
  CHECK(of_library >= 2);
}

TEST_CASE("a node whose executor is blocked is neither alive nor ready", "[embedding]") {
  const support::scratch_directory scratch;
  host_program host;
  host_program observer;
  guest running{host, host.config(1), kind::one_chain, scratch};
  running.count_start();
  const auto get = [&](const std::string& path) {
    const admin_test::raw_client client{running.server->http_endpoint().port()};
    client.send("GET " + path + " HTTP/1.0\r\n\r\n");
    return client.rest();
  };
  const auto await_answer = [&](const std::string& path, const std::string& part) {
    for (const time_point end = clock::now() + patience; get(path).find(part) == std::string::npos;) {
      REQUIRE(clock::now() < end);
      asio::steady_timer pause{observer.context, 50ms};
      awaited(pause.async_wait(use_future));
    }
  };
  await_answer("/readyz/replica", " 200 ");
  {
    std::promise<void> until_destroyed;
    asio::post(host.context, [blocked = until_destroyed.get_future()] { blocked.wait(); });
    await_answer("/healthz", " 503 ");
    for (const char* path : {"/readyz", "/readyz/replica", "/readyz/node", "/readyz/rollout", "/readyz/can-stop"})
      CHECK_THAT(get(path), Catch::Contains(" 503 ") && Catch::Contains("has done nothing"));
    const std::string metrics = get("/metrics");
    const std::size_t line = metrics.find("\nartillery_agent_ready{") + 1;
    CHECK_THAT(metrics.substr(line, metrics.find('\n', line) - line), Catch::EndsWith("} 0"));
  }
  await_answer("/readyz/replica", " 200 ");
}

}  // namespace embedding_test
