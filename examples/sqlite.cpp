// A replicated SQLite. Start three: `sqlite DIRECTORY ADDRESS:PORT [SEED...]`. Without an address, it runs a demo.
// An input line is a linearizable query if it begins with SELECT, and else a transaction. An empty one shows a status.
// SQL must give the same result at all nodes. Only the usual mistakes are refused, so trust whoever writes it.
#include <sqlite3.h>

#include <algorithm>
#include <artillery/node.hpp>
#include <artillery/replication/replicated_log.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <filesystem>
#include <iostream>
#include <set>
#include <sstream>

using namespace artillery;
using namespace artillery::replication;

class connection {
public:
  explicit connection(const std::string& path, int mode = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE) {
    const int code = sqlite3_open_v2(path.c_str(), &db_, mode, nullptr);
    closes_.reset(db_);
    check(code);
    sqlite3_busy_timeout(db_, 10'000);
    for (const char* name :
         {"random", "randomblob", "changes", "total_changes", "last_insert_rowid", "date", "time", "datetime",
          "julianday", "unixepoch", "strftime", "timediff", "current_date", "current_time", "current_timestamp"})
      check(sqlite3_create_function(db_, name, -1, SQLITE_UTF8, nullptr, refuse, nullptr, nullptr));
  }
  /// Returns the rows as "a|b;c|d;". Throws `std::invalid_argument` if the SQL is at fault, and not this node.
  std::string run(const std::string& sql, bool is_from_user = false) {
    std::string rows;
    sqlite3_set_authorizer(db_, is_from_user ? authorize : nullptr, nullptr);
    check(sqlite3_exec(db_, sql.c_str(), add_row, &rows, nullptr));
    return rows;
  }
  bool is_in_transaction() const { return sqlite3_get_autocommit(db_) == 0; }
  void copy_from(const connection& source) {
    sqlite3_backup* const copy = sqlite3_backup_init(db_, "main", source.db_, "main");
    const bool is_done = copy != nullptr && sqlite3_backup_step(copy, -1) == SQLITE_DONE;
    if (sqlite3_backup_finish(copy) != SQLITE_OK || !is_done) throw std::runtime_error{sqlite3_errmsg(db_)};
  }

private:
  void check(int code) const {
    static const std::set bad_sql{SQLITE_ERROR, SQLITE_AUTH, SQLITE_CONSTRAINT, SQLITE_MISMATCH, SQLITE_TOOBIG};
    if (bad_sql.contains(code)) throw std::invalid_argument{sqlite3_errmsg(db_)};
    if (code != SQLITE_OK) throw std::runtime_error{sqlite3_errmsg(db_)};
  }
  static int add_row(void* rows, int count, char** values, char**) {
    for (int i = 0; i < count; ++i)
      static_cast<std::string*>(rows)->append(values[i] ? values[i] : "NULL").append(i + 1 < count ? "|" : ";");
    return 0;
  }
  static void refuse(sqlite3_context* at, int, sqlite3_value**) { sqlite3_result_error(at, "not deterministic", -1); }
  static int authorize(void*, int action, const char* first, const char* second, const char* database, const char*) {
    static const std::set refused{SQLITE_TRANSACTION, SQLITE_PRAGMA, SQLITE_ATTACH, SQLITE_CREATE_TEMP_TRIGGER};
    const bool is_temporary = action == SQLITE_INSERT && sqlite3_stricmp(database, "temp") == 0;
    const bool uses_index = sqlite3_stricmp(first, "_log") == 0 || sqlite3_stricmp(second, "_log") == 0;
    return refused.contains(action) || is_temporary || uses_index ? SQLITE_DENY : SQLITE_OK;
  }

  sqlite3* db_ = nullptr;
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> closes_{nullptr, sqlite3_close};
};

class sqlite_machine final : public state_machine {
public:
  explicit sqlite_machine(const std::string& path) : path_{path}, db_{path} {
    db_.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS _log AS SELECT 0 AS applied");
  }
  void apply(std::span<const committed_entry> entries, std::vector<bytes>& results) override {
    for (const committed_entry& entry : entries) {  // a transaction for each, since a statement may roll all of it back
      db_.run("BEGIN");
      try {
        results.emplace_back("ok " + db_.run(std::string{entry.data.text()}, true));
      } catch (const std::invalid_argument& bad) {
        db_.run(db_.is_in_transaction() ? "ROLLBACK; BEGIN" : "BEGIN");
        results.emplace_back(std::string{"refused "} + bad.what());
      }
      db_.run("UPDATE _log SET applied = " + std::to_string(entry.index) + "; COMMIT");
    }
  }
  std::uint64_t last_applied() override { return std::stoull(db_.run("SELECT applied FROM _log")); }
  bool sync() override {  // one synced write makes all earlier ones durable
    db_.run("PRAGMA synchronous = FULL; PRAGMA user_version = 1; PRAGMA synchronous = NORMAL");
    return true;
  }
  void write_snapshot(snapshot_writer& out) override {
    connection frozen{path_};
    frozen.run("BEGIN; SELECT * FROM _log");
    out.resume_applying();  // this transaction sees no later entries
    connection{path_ + ".out"}.copy_from(frozen);
    out.write_file(path_ + ".out");
    std::filesystem::remove(path_ + ".out");
  }
  void load_snapshot(std::uint64_t, snapshot_reader& in) override {
    if (db_.is_in_transaction()) db_.run("ROLLBACK");  // `apply` has thrown
    in.read_to_file(path_ + ".in");
    db_.copy_from(connection{path_ + ".in"});  // one transaction, which includes the index
    std::filesystem::remove(path_ + ".in");
  }
  std::string query(const std::string& sql) const { return connection{path_, SQLITE_OPEN_READONLY}.run(sql, true); }

private:
  std::string path_;
  connection db_;
};

std::string answer(const std::string& line, replicated_log& log, const sqlite_machine& machine) try {
  if (const log_status now = log.status(); line.empty())
    return "first " + std::to_string(now.first) + " loads " + std::to_string(now.snapshots_loaded) + " other_copies " +
           std::to_string(std::ranges::count(now.others, machine_state::complete, &machine_status::state));
  if (!line.starts_with("SELECT"))
    return std::string{log.async_submit(line, asio::use_future).get().value.value_or("committed").text()};
  if (!log.try_barrier()) log.async_barrier(asio::use_future).get();
  return "ok " + machine.query(line);
} catch (const std::exception& error) {
  return std::string{"failed "} + error.what();  // if the outcome is unknown, the transaction may still run
}

int main(int argc, char** argv) try {
  for (int i = 2; i < argc; ++i)
    if (!parse_endpoint(argv[i])) throw std::invalid_argument{std::string{"invalid address: "} + argv[i]};
  node_config config;
  config.cluster = "sqlite-example";
  config.directory = argc > 1 ? argv[1] : "sqlite-example";
  config.expect = argc > 2 ? 3 : 1;
  config.discover = argc == 3;
  if (argc > 2) config.bind = parse_endpoint(argv[2]).value();
  for (int i = 3; i < argc; ++i) config.seeds.push_back(parse_endpoint(argv[i]).value());
  config.log = [](log_level, std::string_view, std::string_view text) { std::cerr << text << '\n'; };
  std::filesystem::create_directories(config.directory);
  sqlite_machine machine{config.directory + "/data.sqlite"};

  asio::thread_pool pool{1};
  node here{pool.get_executor(), config};
  replicated_log log{here, machine, {.memory_bytes = 1 << 18, .kept_bytes = 1 << 19}};  // small, to show snapshots soon
  here.async_run([](std::error_code error) { std::cerr << "the node has ended: " << error.message() << '\n'; });
  log.async_run([](std::error_code) {});  // `config.log` gets the cause

  std::istringstream demo{"CREATE TABLE IF NOT EXISTS t(x)\nINSERT INTO t VALUES (6 * 7)\nSELECT max(x) FROM t"};
  for (std::string line; std::getline(argc > 2 ? std::cin : demo, line);)
    std::cout << answer(line, log, machine) << std::endl;
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << "\nusage: sqlite DIRECTORY ADDRESS:PORT [SEED...]\n";
  return 1;
}
