// A key-value server whose state machine is SQLite, in memory or on disk. Its data socket answers `put`, `get` and
// `del` like an agent's control socket, so that one client can load all configurations.
#include <sqlite3.h>

#include <artillery/admin.hpp>
#include <artillery/node.hpp>
#include <artillery/node/backup.hpp>
#include <artillery/replication/replicated_log.hpp>
#include <asio/detached.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>
#include <tuple>

namespace {

using namespace artillery;
using namespace artillery::replication;
using nlohmann::json;
using unix_stream = asio::local::stream_protocol;

class database {
public:
  explicit database(const std::string& path) {
    sqlite3* opened = nullptr;
    const int code = sqlite3_open(path.c_str(), &opened);
    db_.reset(opened);
    check(code);
  }
  /// Returns the first column of the first row, if there is one.
  std::optional<std::string> run(const char* sql, std::initializer_list<std::string_view> arguments = {}) {
    sqlite3_stmt* query = nullptr;
    check(sqlite3_prepare_v2(db_.get(), sql, -1, &query, nullptr));
    const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> owned{query, sqlite3_finalize};
    int place = 0;
    for (const std::string_view each : arguments)
      check(sqlite3_bind_blob64(query, ++place, each.data(), each.size(), nullptr));
    if (check(sqlite3_step(query)) == SQLITE_DONE) return std::nullopt;
    const auto* const data = static_cast<const char*>(sqlite3_column_blob(query, 0));
    return std::string{data, data + sqlite3_column_bytes(query, 0)};
  }
  void transact(const std::function<void()>& work) try {
    run("BEGIN");
    work();
    run("COMMIT");
  } catch (...) {
    if (sqlite3_get_autocommit(db_.get()) == 0) run("ROLLBACK");
    throw;
  }

private:
  int check(int code) const {
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return code;
    throw std::runtime_error{sqlite3_errmsg(db_.get())};
  }

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_{nullptr, sqlite3_close};
};

/// An entry is "KEY VALUE", or only "KEY" to erase it. A snapshot is a series of entries, each after its size.
class key_value_machine final : public state_machine {
public:
  /// Without a path, the state is in memory.
  explicit key_value_machine(const std::string& path)
      : is_on_disk_{!path.empty()}, db_{is_on_disk_ ? path : ":memory:"} {
    db_.run("PRAGMA journal_mode = WAL");
    db_.run("CREATE TABLE IF NOT EXISTS objects(key PRIMARY KEY, value)");
    db_.run("CREATE TABLE IF NOT EXISTS log AS SELECT '0' AS applied, '' AS history");
  }
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    advance_to(entries.back().index, [&] {
      for (const committed_entry& each : entries) execute(each.data.text());
    });
    results.resize(entries.size());
  }
  std::uint64_t last_applied() override { return std::stoull(run("SELECT applied FROM log").value()); }
  bool sync() override {
    for (const char* each : {"PRAGMA synchronous = FULL", "PRAGMA user_version = 1", "PRAGMA synchronous = NORMAL"})
      run(each);
    return is_on_disk_;
  }
  std::optional<std::string> stored_history_id() override {
    return is_on_disk_ ? run("SELECT history FROM log") : std::nullopt;
  }
  void store_history_id(const std::string& id) override { run("UPDATE log SET history = ?", {id}); }
  void write_snapshot(snapshot_writer& out) override {
    for (std::optional key = std::string{};
         (key = run("SELECT key FROM objects WHERE key > ? ORDER BY key", {*key}));) {
      const std::string entry = *key + ' ' + get(*key).value();
      const std::size_t size = entry.size();
      out.write(std::as_bytes(std::span{&size, 1}));
      out.write_text(entry);
    }
  }
  void load_snapshot(std::uint64_t index, snapshot_reader& in) override {
    advance_to(index, [&] {
      db_.run("DELETE FROM objects");
      for (std::size_t size = 0; in.read(std::as_writable_bytes(std::span{&size, 1})) != 0;) {
        std::string entry(size, ' ');
        if (in.read(std::as_writable_bytes(std::span{entry})) != size) throw std::runtime_error{"a truncated snapshot"};
        execute(entry);
      }
    });
  }
  bool recover_after_exception() override { return true; }  // `transact` has rolled back
  std::optional<std::string> get(std::string_view key) { return run("SELECT value FROM objects WHERE key = ?", {key}); }

private:
  std::optional<std::string> run(const char* sql, std::initializer_list<std::string_view> arguments = {}) {
    const std::lock_guard guard{mutex_};
    return db_.run(sql, arguments);
  }
  void advance_to(std::uint64_t index, const std::function<void()>& change) {
    const std::lock_guard guard{mutex_};
    db_.transact([&] {
      change();
      db_.run("UPDATE log SET applied = ?", {std::to_string(index)});
    });
  }
  void execute(std::string_view entry) {
    const std::size_t space = entry.find(' ');
    if (space == std::string_view::npos)
      db_.run("DELETE FROM objects WHERE key = ?", {entry});
    else
      db_.run("REPLACE INTO objects VALUES (?, ?)", {entry.substr(0, space), entry.substr(space + 1)});
  }

  bool is_on_disk_;
  std::mutex mutex_;
  database db_;
};

std::string answer(const json& request, const std::string& body, replicated_log& log, key_value_machine& machine) try {
  const std::string key = request.at("key");
  const std::chrono::milliseconds timeout{request.at("timeout_ms").get<int>()};
  std::optional<std::string> value;
  if (request.at("op") == "get") {
    if (!log.try_barrier()) std::ignore = log.async_barrier(timeout, asio::use_future).get();
    value = machine.get(key);
  } else {
    std::ignore = log.async_submit(request.at("op") == "put" ? key + ' ' + body : key, timeout, asio::use_future).get();
  }
  return json{{"ok", true}, {"body", value ? value->size() : 0}}.dump() + '\n' + value.value_or("");
} catch (const std::exception& error) {
  return json{{"ok", false}, {"error", {{"message", error.what()}}}}.dump() + '\n';
}

void serve(unix_stream::socket link, replicated_log& log, key_value_machine& machine) {
  unix_stream::iostream client{std::move(link)};
  for (std::string line; std::getline(client, line) && client.good();) {
    const json request = json::parse(line);
    std::string body(request.value("body", 0U), ' ');
    if (client.read(body.data(), std::ssize(body))) client << answer(request, body, log, machine) << std::flush;
  }
}

node_config config_of(const json& settings) {
  node_config config;
  config.cluster = settings.at("cluster");
  config.name = settings.at("name");
  config.directory = settings.at("directory");
  config.expect = settings.at("expect");
  if (const json& seconds = settings.at("replace_after"); !seconds.is_null())
    config.replace_after = std::chrono::seconds{seconds.get<int>()};
  config.discover = false;
  config.bind = parse_endpoint(settings.at("bind").get<std::string>()).value();
  config.replication_port = settings.at("replication_port");
  for (const json& each : settings.at("seeds")) config.seeds.push_back(parse_endpoint(each.get<std::string>()).value());
  config.log = [](log_level level, std::string_view, std::string_view text) {
    if (level != log_level::debug) std::cerr << std::string{text} + '\n';
  };
  return config;
}

}  // namespace

int main(int argc, char** argv) try {
  const json settings = json::parse(argc >= 2 ? argv[1] : "");
  key_value_machine machine{settings.at("database").get<std::string>()};
  if (argc == 3) {
    const directory_backup made = back_up_directory(config_of(settings).directory, argv[2], machine);
    std::cerr << made.explanation << '\n';
    return made.error ? 1 : 0;
  }
  asio::thread_pool pool{1};
  node here{pool.get_executor(), config_of(settings)};
  // These are small, so that little data needs snapshots.
  replicated_log log{here, machine, {.memory_bytes = 1 << 20, .kept_bytes = 2 << 20}};
  const auto exit_with = [](std::error_code error) {
    std::cerr << "ended: " + error.message() + '\n';
    std::_Exit(error ? 1 : 0);
  };
  here.async_run(exit_with);
  log.async_run(exit_with);

  const std::string path = settings.at("data_socket");
  std::filesystem::remove(path);
  asio::io_context blocking;
  unix_stream::acceptor clients{blocking, path};
  admin::server admin{here, {.socket = settings.at("socket")}};
  admin.async_run(asio::detached);
  while (true) std::thread{serve, clients.accept(), std::ref(log), std::ref(machine)}.detach();
} catch (const std::exception& error) {
  std::cerr << error.what() << "\nusage: embedded_node JSON_SETTINGS [BACKUP_TO_WRITE]; see hosts.py\n";
  return 1;
}
