#include <array>
#include <cerrno>
#include <cstddef>
#include <fstream>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/check_state_machine.hpp"
#include "catch.hpp"
#include "replication/interface/io/embedding.hpp"
#include "support/scratch_directory.hpp"

// The example is one file, so that users can copy it.
#define main sqlite_example_main
#include "../../../examples/sqlite.cpp"  // NOLINT(bugprone-suspicious-include)
#undef main

namespace {

const char* const schema = R"(
  CREATE TABLE t(x UNIQUE);
  CREATE TABLE timed(x DEFAULT CURRENT_TIMESTAMP);
  CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT);
  CREATE TABLE child(x REFERENCES t(x), later REFERENCES t(x) DEFERRABLE INITIALLY DEFERRED))";

/// Old and new entries refuse these.
constexpr std::array bad_statements{
    "nonsense",
    "INSERT INTO t VALUES (7); INSERT INTO missing VALUES (1)",
    "INSERT OR FAIL INTO t VALUES (7), (1)",
    "INSERT OR ROLLBACK INTO t VALUES (1)",
    "INSERT INTO t(rowid) VALUES ('text')",
    "INSERT INTO t VALUES (zeroblob(3e9))",
    "INSERT INTO t VALUES (random())",
    "INSERT INTO t VALUES (100 + last_insert_rowid())",
    "INSERT INTO t VALUES (7); COMMIT",
    "ROLLBACK",
    "VACUUM",
    "RELEASE _log",
    "PRAGMA query_only = ON",
    "ATTACH ':memory:' AS other",
    "CREATE TEMP TABLE t(x)",
    "CREATE TABLE temp.t(x)",
    "CREATE TEMP TRIGGER own AFTER INSERT ON t BEGIN DELETE FROM t; END",
    "DELETE FROM _LOG",
    "ALTER TABLE _log RENAME TO other",
    "CREATE TRIGGER stops BEFORE UPDATE ON _log BEGIN SELECT raise(FAIL, 'no'); END",
    "INSERT INTO counted VALUES (9223372036854775807); INSERT INTO counted DEFAULT VALUES",
    "CREATE VIRTUAL TABLE f USING fts5(x); INSERT INTO f VALUES ('pending'); nonsense",
    "CREATE VIRTUAL TABLE f USING fts5(x); INSERT INTO f VALUES ('a'); DELETE FROM f_data",
    R"(CREATE VIRTUAL TABLE f USING fts5(x, content = t); INSERT INTO f(f, rowid, x) VALUES ('delete', 1, 'absent'))",
    "INSERT INTO t SELECT data_version + 100 FROM pragma_data_version UNION ALL SELECT 1",
};

constexpr std::array bad_only_if_new{
    "INSERT INTO child(x) VALUES (9)",
    "INSERT INTO child(later) VALUES (9)",
    "INSERT INTO t(rowid, x) VALUES (9223372036854775807, 7)",
    "INSERT INTO t SELECT sum(unused) FROM dbstat",
    "INSERT INTO t SELECT count(*) FROM (SELECT 2 AS pageno) NATURAL JOIN dbstat",
    "INSERT INTO t SELECT count(*) FROM (SELECT '' AS applied) NATURAL JOIN _log",
    "CREATE VIRTUAL TABLE pages USING dbstat",
    "EXPLAIN SELECT * FROM t",
    "ALTER TABLE t ADD y DEFAULT 0 CHECK (y > 0)",
    "ALTER TABLE t ADD y; SELECT * FROM pragma_quick_check",
    "CREATE TABLE copy AS SELECT * FROM t",
    "CREATE TABLE copy AS SELECT * FROM json_each('[1]')",
    "INSERT INTO t VALUES (zeroblob(17e6))",
    "INSERT INTO t SELECT sum(mem) FROM sqlite_stmt",
    "INSERT INTO t VALUES (fts3_tokenizer('simple'))",
    R"(CREATE INDEX i ON t("y"); ALTER TABLE t ADD y; DELETE FROM t WHERE x = 1)",
};

const char* const shop = R"(
  CREATE TABLE customers(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, since TEXT DEFAULT CURRENT_TIMESTAMP);
  CREATE TABLE orders(customer REFERENCES customers ON DELETE CASCADE, note TEXT, at TEXT DEFAULT (datetime('now')));
  CREATE TABLE tags(name PRIMARY KEY, customer REFERENCES customers DEFERRABLE INITIALLY DEFERRED) WITHOUT ROWID;
  CREATE INDEX by_day ON orders(date(at));
  CREATE VIRTUAL TABLE notes USING fts5(note, content = orders);
  CREATE TRIGGER added AFTER INSERT ON orders BEGIN INSERT INTO notes(rowid, note) VALUES (new.rowid, new.note); END;
  CREATE TRIGGER removed AFTER DELETE ON orders BEGIN
    INSERT INTO notes(notes, rowid, note) VALUES ('delete', old.rowid, old.note);
  END)";

/// Returns a new entry of 2001-09-09 01:46:40 UTC, or some days later.
std::string stamped(const std::string& sql, int days = 0) {
  return make_entry(sql, std::chrono::system_clock::from_time_t(1'000'000'000) + std::chrono::days{days});
}

using texts = std::vector<std::string>;

struct database {
  /// Begins with what this SQL has stored before replication, if anything.
  explicit database(const std::string& adopted = "") {
    if (!adopted.empty()) connection{folder.file("data")}.run(adopted);
    adapted = as_state_machine(machine);
  }
  /// Applies the entries as one group, and returns their results.
  texts apply(const texts& entries) {
    std::vector<committed_entry> group;
    for (const std::string& entry : entries) group.push_back({machine.last_applied() + group.size() + 1, entry});
    std::vector<bytes> results;
    adapted->apply(group, results);
    texts found;
    for (const bytes& result : results) found.emplace_back(result.text());
    return found;
  }
  std::string run(const std::string& sql) { return apply({stamped(sql)}).at(0); }
  std::uint64_t digest(digest_context& context) { return adapted->compute_digest(context).value(); }

  support::scratch_directory folder;
  sqlite_machine machine{folder.file("data")};
  std::unique_ptr<state_machine> adapted;
};

struct counting_context final : digest_context {
  void resume_applying() override { on_resume(); }
  void report_progress() override { ++reports; }

  std::function<void()> on_resume = [] {};
  int reports = 0;
};

std::uint64_t digest_after(const std::string& sql) {
  database one;
  counting_context context;
  REQUIRE(one.run(sql) == "ok ");
  return one.digest(context);
}

texts faults_of(const texts& entries, std::uint64_t seed = 1) {
  const support::scratch_directory folder;
  const auto opener = [&](std::size_t number) {
    return std::make_shared<sqlite_machine>(folder.file(std::to_string(number)));
  };
  return check_state_machine(opener, {entries.begin(), entries.end()}, {.seed = seed});
}

/// Returns a query that yields the numbers from 1 on, as `n`.
std::string numbers(const std::string& count = "-1") {
  return "(WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT " + count + ") SELECT n FROM c)";
}

/// While it exists, one of SQLite's reads or writes fails, after `successes` that work.
class disk_fault {
public:
  disk_fault(const std::string& call, int error, int successes) {
    name_ = vfs_->xGetSystemCall(vfs_, (call + "64").c_str()) ? call + "64" : call;
    real_ = reinterpret_cast<system_call*>(vfs_->xGetSystemCall(vfs_, name_.c_str()));
    error_ = error;
    successes_ = successes;
    if (real_) vfs_->xSetSystemCall(vfs_, name_.c_str(), reinterpret_cast<sqlite3_syscall_ptr>(&fail_once));
  }
  disk_fault(const disk_fault&) = delete;
  disk_fault& operator=(const disk_fault&) = delete;
  ~disk_fault() { vfs_->xSetSystemCall(vfs_, name_.c_str(), nullptr); }

  static bool has_happened() { return successes_ < 0; }

private:
  using system_call = ssize_t(int, void*, std::size_t, off_t);
  static ssize_t fail_once(int file, void* data, std::size_t size, off_t offset) {
    if (successes_-- != 0) return real_(file, data, size, offset);
    errno = error_;
    return -1;
  }

  static inline system_call* real_ = nullptr;
  static inline int error_ = 0;
  static inline int successes_ = 0;
  sqlite3_vfs* vfs_ = sqlite3_vfs_find(nullptr);
  std::string name_;
};

}  // namespace

TEST_CASE("the SQLite machine passes check_state_machine with old and new entries") {
  texts entries{schema, "INSERT INTO t VALUES (0), (1), (2)", "DELETE FROM t WHERE x = 0", ""};
  for (const char* bad : bad_statements) entries.insert(entries.end(), {bad, stamped(bad)});
  for (const char* bad : bad_only_if_new) entries.push_back(stamped(bad));
  for (const char* sql : {"INSERT INTO timed DEFAULT VALUES", "CREATE INDEX by_day ON timed(date(x))",
                          "INSERT INTO timed VALUES (date('now', '+1 day')) RETURNING x", "DELETE FROM timed"})
    entries.insert(entries.end(), {sql, stamped(sql), sql});
  entries.insert(entries.end(), {"ALTER TABLE t RENAME TO u", "UPDATE u SET x = x + 10", "SELECT rowid, x FROM u"});
  CHECK(faults_of(entries) == texts{});
}

TEST_CASE("the SQLite machine passes check_state_machine with foreign keys, FTS5 and dates") {
  texts entries{stamped(shop)};
  for (int day = 1; day <= 3; ++day) {
    for (const char* sql : {
             "INSERT INTO customers(name) VALUES ('Ann'), ('Bob') RETURNING *",
             "INSERT INTO orders(customer, note) SELECT id, 'tea for ' || name FROM customers",
             "INSERT INTO orders(customer, note) VALUES (99, 'coffee for nobody')",
             "INSERT INTO orders(customer, note) SELECT max(id), 'milk' FROM customers",
             "INSERT INTO tags VALUES ('orphan', 99)",
             "ANALYZE",
             "DELETE FROM customers WHERE id = (SELECT min(id) FROM customers)",
             "INSERT INTO notes(notes, rank) VALUES ('pgsz', 40); nonsense",
             "CREATE VIRTUAL TABLE other USING fts5(x); INSERT INTO other VALUES ('pending')",
             "INSERT INTO other VALUES ('more'); ALTER TABLE other RENAME TO renamed",
             "DROP TABLE renamed; nonsense",
             "INSERT INTO renamed(renamed) VALUES ('optimize'); DROP TABLE renamed",
             "SELECT rowid, highlight(notes, 0, '[', ']'), rank FROM notes('tea') ORDER BY rank",
             "SELECT date(at), count(*) FROM orders GROUP BY 1",
         })
      entries.push_back(stamped(sql, day));
  }
  CHECK(faults_of(entries, GENERATE(1U, 2U)) == texts{});
}

TEST_CASE("an ordinary schema works") {
  database one;
  CHECK(one.run(shop) == "ok ");
  CHECK(one.run("INSERT INTO customers(name) VALUES ('Ann') RETURNING *") == "ok 1|Ann|2001-09-09 01:46:40;");
  CHECK(one.run("INSERT INTO orders(customer, note) VALUES (1, 'green tea'), (1, 'milk'); ANALYZE") == "ok ");
  CHECK(one.machine.query("SELECT date(at) FROM orders WHERE rowid IN (SELECT rowid FROM notes('tea'))") ==
        "2001-09-09;");
  CHECK(one.run("INSERT INTO tags VALUES ('early', 2); INSERT INTO customers(id) VALUES (2)") == "ok ");
  CHECK(one.run("DELETE FROM customers") == "refused FOREIGN KEY constraint failed");
  CHECK(one.run("DELETE FROM customers WHERE id = 1; SELECT count(*) FROM notes('tea')") == "ok 0;");
  CHECK(one.run("INSERT INTO notes(notes, rank) VALUES ('integrity-check', 1)") == "ok ");
  CHECK(one.run("INSERT INTO orders(customer, at) VALUES (2, 'now')").starts_with("refused non-deterministic"));
}

TEST_CASE("a bad statement is refused, and harms no other entry of its batch") {
  texts entries;
  for (const char* bad : bad_statements) entries.insert(entries.end(), {bad, stamped(bad)});
  for (const char* bad : bad_only_if_new) entries.push_back(stamped(bad));
  for (const std::string& bad : entries) {
    CAPTURE(bad);
    database one;
    const texts results =
        one.apply({stamped(schema), stamped("INSERT INTO t VALUES (1)"), bad, stamped("INSERT INTO t VALUES (2)")});
    CHECK(results.at(2).starts_with("refused "));
    CHECK(one.machine.query("SELECT x FROM t ORDER BY x") == "1;2;");
    CHECK(one.machine.last_applied() == 4);
  }
}

TEST_CASE("an exhausted AUTOINCREMENT refuses further rows") {
  database one;
  CHECK(one.apply({stamped(schema), stamped("INSERT INTO sqlite_sequence VALUES ('counted', 9223372036854775807)"),
                   stamped("INSERT INTO counted DEFAULT VALUES"), stamped("SELECT count(*) FROM counted")}) ==
        texts{"ok ", "ok ", "refused database or disk is full", "ok 0;"});
}

TEST_CASE("a foreign key is checked after each statement, unless it is deferred") {
  database one{schema};
  CHECK(one.run("INSERT INTO child(x) VALUES (1); INSERT INTO t VALUES (1)") ==
        "refused FOREIGN KEY constraint failed");
  CHECK(one.run("INSERT INTO child(later) VALUES (1); INSERT INTO t VALUES (1)") == "ok ");
}

TEST_CASE("a transaction cannot read the columns of sqlite_master that differ between nodes") {
  database one{R"(CREATE TABLE t(x); CREATE VIEW pages AS SELECT rootpage FROM sqlite_master;
    CREATE VIEW joined AS SELECT count(*) AS n FROM (SELECT 2 AS rootpage) NATURAL JOIN sqlite_master;
    CREATE TABLE parent(id INTEGER PRIMARY KEY); CREATE TABLE child(id REFERENCES parent ON DELETE CASCADE);
    INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1);
    CREATE TRIGGER removed AFTER DELETE ON child BEGIN INSERT INTO t SELECT * FROM pages; END)"};
  for (const char* sql : {
           "INSERT INTO t SELECT rootpage FROM sqlite_master",
           "INSERT INTO t SELECT sql FROM main.SQLITE_SCHEMA WHERE name = '_log'",
           "INSERT INTO t SELECT * FROM pages",
           "INSERT INTO t SELECT rootpage FROM json_each('[1]'), sqlite_master",
           "CREATE TABLE u(x); INSERT INTO u SELECT rootpage FROM sqlite_master",
           "CREATE VIRTUAL TABLE f USING fts5(rootpage, content = sqlite_master); INSERT INTO f(f) VALUES ('rebuild')",
           "CREATE VIRTUAL TABLE f USING fts4(sql, content=sqlite_master); INSERT INTO t SELECT * FROM f",
           "INSERT INTO t SELECT count(*) FROM (SELECT 2 AS rootpage) JOIN sqlite_master USING (rootpage)",
           "INSERT INTO t SELECT n FROM joined",
           "CREATE VIRTUAL TABLE f USING fts5(n, content = joined, content_rowid = n); SELECT * FROM f",
           "DELETE FROM parent",
           "DROP TABLE parent",
       }) {
    CAPTURE(sql);
    CHECK(one.run(sql) == "refused only a query may read rootpage or sql of sqlite_master");
  }
  CHECK(one.run("SELECT type FROM sqlite_master WHERE name = 't'") == "ok table;");
  CHECK(one.machine.query("SELECT count(rootpage) FROM sqlite_master WHERE name = 't'") == "1;");
}

TEST_CASE("a transaction can change the schema") {
  database one{shop};
  for (const char* sql : {
           "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, a UNIQUE CHECK (a > 0)); INSERT INTO t(a) SELECT 1",
           "CREATE TABLE IF NOT EXISTS t(a); CREATE VIEW v AS SELECT a FROM t; CREATE INDEX i ON t(a + 1); ANALYZE; "
           "REINDEX",
           "ALTER TABLE t ADD b DEFAULT 'x'; ALTER TABLE t RENAME b TO c; ALTER TABLE t DROP c; ALTER TABLE t RENAME "
           "TO u",
           "ALTER TABLE u ADD size DEFAULT 1 CHECK (size > 0)",
           "ALTER TABLE u ADD twice AS (2 * a); UPDATE u SET a = 2; INSERT INTO u(a) VALUES (3)",
           "CREATE VIRTUAL TABLE f USING fts4(x); INSERT INTO f VALUES ('a'); ALTER TABLE f RENAME TO g; DROP TABLE g",
           "DROP INDEX i; DROP VIEW v; DROP TABLE u; DROP TRIGGER added; DROP TRIGGER removed; DROP TABLE notes",
       }) {
    CAPTURE(sql);
    CHECK(one.run(sql) == "ok ");
  }
}

TEST_CASE("automerge in FTS4 gives the same index at all nodes") {
  texts entries{stamped("CREATE VIRTUAL TABLE f USING fts4(x); INSERT INTO f(f) VALUES ('automerge=2')")};
  for (int i = 0; i < 24; ++i)
    entries.push_back(
        stamped("INSERT INTO f SELECT 'w" + std::to_string(i) + "x' || hex(n * 7919) FROM " + numbers("3000")));
  database grouped, reopened;
  CHECK(grouped.apply(entries) == texts(entries.size(), "ok "));
  for (const std::string& entry : entries) {
    REQUIRE(reopened.adapted->recover_after_exception());
    reopened.apply({entry});
  }
  counting_context context;
  CHECK(grouped.digest(context) == reopened.digest(context));
}

TEST_CASE("a table that already has the highest rowid takes no rows until that changes") {
  const std::string columns = GENERATE("x", "x, _rowid_");
  const std::string sql = "CREATE TABLE t(" + columns + R"(); INSERT INTO t(rowid) VALUES (9223372036854775807);
    CREATE TABLE other(x); CREATE TABLE feeds(x);
    CREATE TRIGGER added AFTER INSERT ON feeds BEGIN INSERT INTO t(x) VALUES (1); END;
    CREATE VIRTUAL TABLE f USING fts4(x); INSERT INTO f(rowid, x) VALUES (9223372036854775807, 'a'))";
  const bool is_adopted = GENERATE(true, false);
  database one{is_adopted ? sql : ""};
  if (!is_adopted) REQUIRE(one.apply({stamped(""), sql}) == texts{"ok ", "ok "});
  for (const char* bad : {"INSERT INTO t(x) VALUES (1)", "INSERT INTO feeds VALUES (1)", "INSERT INTO f VALUES ('b')",
                          "ALTER TABLE t RENAME TO u; INSERT INTO u(x) VALUES (1)"}) {
    CAPTURE(bad);
    CHECK(one.run(bad).starts_with("refused the table has rowid 9223372036854775807"));
  }
  CHECK(one.run("INSERT INTO other VALUES (1)") == "ok ");
  CHECK(one.run("UPDATE t SET rowid = 5; DELETE FROM f WHERE rowid > 5") == "ok ");
  CHECK(one.run("INSERT INTO f VALUES ('b'); INSERT INTO t(x) VALUES (1) RETURNING rowid") == "ok 6;");
  for (const char* bad :
       {"UPDATE t SET rowid = 9223372036854775807 WHERE rowid = 5",
        "INSERT INTO t(rowid) VALUES (9223372036854775807), (NULL); DELETE FROM t WHERE rowid > 1e18"})
    CHECK(one.run(bad) == "refused rowid 9223372036854775807 is not allowed");
}

TEST_CASE("a new column does not capture a string in double quotes") {
  const std::string sql = R"(CREATE TABLE t(x, stored AS (x || "y") STORED); CREATE INDEX joined ON t(x || "y");
    CREATE INDEX part ON t(x) WHERE x != "y"; CREATE VIEW v AS SELECT "y" FROM t; INSERT INTO t VALUES (1), (2))";
  const std::string origin = GENERATE("adopted", "old entry", "new entry");
  database one{origin == "adopted" ? sql : ""};
  if (origin != "adopted") REQUIRE(one.apply({origin == "old entry" ? sql : stamped(sql)}) == texts{"ok "});
  CHECK(one.run("ALTER TABLE t ADD y; DELETE FROM t WHERE x = 1; SELECT * FROM t, v") == "ok 2|2y|NULL|y;");
  CHECK(connection{one.folder.file("data")}.run("PRAGMA integrity_check") == "ok;");
}

TEST_CASE("an index on nothing but a string in double quotes must be dropped before ALTER TABLE") {
  database one{R"(CREATE TABLE t(x); CREATE INDEX i ON t("y"); INSERT INTO t VALUES (1))"};
  CHECK(one.run("ALTER TABLE t ADD y; DELETE FROM t WHERE x = 1").starts_with("refused error in index i"));
  CHECK(one.run("DROP INDEX i; ALTER TABLE t ADD y; DELETE FROM t WHERE x = 1") == "ok ");
}

TEST_CASE("a transaction that exceeds a limit is refused, and leaves nothing behind") {
  std::string wide = "SELECT 0";
  for (int i = 0; i < 1000; ++i) wide += ", zeroblob(1e7) || " + std::to_string(i);
  const std::vector<std::pair<std::string, std::string>> cases{
      {"SELECT count(*) FROM " + numbers(), "too many steps"},
      {"INSERT INTO t SELECT zeroblob(1e5) FROM " + numbers(), "too much data"},
      {"INSERT INTO keyed SELECT n, zeroblob(1e5) FROM " + numbers(), "too much data"},
      {"INSERT INTO sqlite_sequence SELECT n, zeroblob(1e5) FROM " + numbers(), "too much data"},
      {"UPDATE t SET x = zeroblob(1e7)", "too much data"},
      {"SELECT hex(zeroblob(1e5)) FROM " + numbers(), "too much data"},
      {"SELECT zeroblob(1e5) FROM " + numbers() + " ORDER BY -n", "too much temporary data"},
      {"CREATE INDEX i ON t(zeroblob(1e6) || x)", "too much temporary data"},
      {"SELECT json_group_array(hex(zeroblob(1e4))) FROM " + numbers(), "too much memory"},
      {wide, "too much memory"},
      {"SELECT zeroblob(9e8)", "string or blob too big"},
  };
  database one{
      "CREATE TABLE t(x); CREATE TABLE keyed(k PRIMARY KEY, v) WITHOUT ROWID;"
      "CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t SELECT n FROM " +
      numbers("1000")};
  for (const auto& [sql, reason] : cases) {
    CAPTURE(sql.substr(0, 80));
    CHECK(one.run("INSERT INTO t VALUES (1); " + sql) == "refused " + reason);
    CHECK(one.run("SELECT sum(x) FROM t") == "ok 500500;");
  }
  CHECK_THROWS_WITH(one.machine.query(wide), "too much memory");
  CHECK(one.run("INSERT INTO t VALUES (zeroblob(16e6)); SELECT length(x) FROM t WHERE rowid > 1000") == "ok 16000000;");
}

TEST_CASE("a trial refuses what only its indexes or small blocks of memory make too large") {
  database one;
  REQUIRE(one.run("CREATE TABLE t(x); CREATE INDEX i ON t(zeroblob(8000000 + x))") == "ok ");
  CHECK_THROWS_WITH(one.machine.try_out(stamped("INSERT INTO t SELECT n FROM " + numbers("1000"))),
                    "too much disk space");
  CHECK(std::filesystem::file_size(one.folder.file("data-wal")) == 0);

  std::string row = "SELECT 0";
  for (int i = 0; i < 1500; ++i) row += ", zeroblob(1e5) || " + std::to_string(i);
  const std::string small_blocks = row + " WHERE 1 UNION ALL " + row;
  CHECK_THROWS_WITH(one.machine.try_out(stamped(small_blocks)), "too much memory");
  CHECK_THROWS_WITH(one.machine.query(small_blocks), "too much memory");
}

TEST_CASE("a trial stores nothing") {
  database one;
  REQUIRE(one.run("CREATE TABLE t(x); INSERT INTO t VALUES (1)") == "ok ");
  const std::string marker = connection{one.folder.file("data")}.run("SELECT * FROM _log");
  one.machine.try_out(stamped("INSERT INTO t VALUES (2)"));
  CHECK(connection{one.folder.file("data")}.run("SELECT * FROM _log") == marker);
  CHECK(one.run("SELECT * FROM t") == "ok 1;");
}

TEST_CASE("the limits count the same in databases with equal rows and different pages") {
  const std::string rows =
      std::string{shop} + "; INSERT INTO orders(note) SELECT 'tea ' || hex(n) FROM " + numbers("5000");
  const std::string sql =
      "INSERT INTO orders(note) SELECT note || ' milk' FROM orders; ALTER TABLE orders ADD more;"
      "INSERT INTO notes(notes) VALUES ('optimize'); ANALYZE; DROP TABLE tags; CREATE INDEX i ON orders(note);"
      "SELECT length(zeroblob(2e5) || note) FROM notes('milk') ORDER BY rank LIMIT 50";
  const auto counts = [&](const std::string& before, const std::string& after) {
    const support::scratch_directory folder;
    connection{folder.file("data")}.run(before + ";" + rows + ";" + after);
    user_connection writer{folder.file("data"), SQLITE_OPEN_READWRITE};
    writer.run("BEGIN; SELECT * FROM _log");
    const table_names none;
    writer.run_limited(stamped(sql), authorize_entry, &none);
    std::int64_t memory = 0;
    writer.for_each_row("SELECT zeroblob(3e5) || 1", [&](sqlite3_stmt*) { memory = running.memory; });
    writer.run("COMMIT");
    return std::array{running.steps, running.row_bytes, memory};
  };
  const auto plain = counts("CREATE TABLE _log(applied)", "");
  CHECK(std::ranges::min(plain) > 0);
  CHECK(plain == counts("CREATE TABLE _log(applied, history TEXT DEFAULT ''); CREATE TABLE gap AS SELECT zeroblob(1e6)",
                        "DROP TABLE gap"));
}

TEST_CASE("a lack of memory never becomes the result of an entry") {
  database one{shop};
  const std::string sql = "INSERT INTO orders(note) VALUES ('tea'); SELECT length(hex(zeroblob(4e6)))";
  sqlite3_hard_heap_limit64(4 << 20);
  CHECK_THROWS_WITH(one.run(sql), Catch::Contains("out of memory"));
  sqlite3_hard_heap_limit64(0);
  sqlite3_soft_heap_limit64(0);
  REQUIRE(one.adapted->recover_after_exception());
  CHECK(one.run(sql + "; SELECT count(*) FROM orders") == "ok 8000000;1;");
}

TEST_CASE("a failed read or write never becomes the result of an entry") {
  const auto [call, error] = GENERATE(std::pair{"pwrite", ENOSPC}, std::pair{"pread", EIO});
  database one;
  REQUIRE(one.run(std::string{shop} + "; INSERT INTO customers(id) VALUES (1); ANALYZE") == "ok ");
  // The blob exceeds SQLite's cache, so that the statement writes, and not only the COMMIT.
  const std::string sql =
      "INSERT INTO orders(customer, note) VALUES (1, 'tea'); SELECT count(*) > 0 FROM notes('tea');"
      "REPLACE INTO customers(id, name) VALUES (2, zeroblob(3e6))";
  int exceptions = 0;
  for (int successes = 0; successes < 30; ++successes) {
    CAPTURE(call, successes);
    REQUIRE(one.adapted->recover_after_exception());
    const disk_fault fault{call, error, successes};
    try {
      const std::string result = one.run(sql);
      CHECK(result == "ok 1;");
    } catch (const std::exception&) {
      CHECK(disk_fault::has_happened());
      ++exceptions;
    }
  }
  CHECK(exceptions > 0);
}

TEST_CASE("a damaged page never becomes the result of an entry") {
  const std::string table = GENERATE("orders", "notes_config", "notes_data");
  const std::string sql = GENERATE("INSERT INTO orders(note) VALUES ('tea')", "SELECT * FROM notes('tea'), orders",
                                   "CREATE VIEW v AS SELECT * FROM notes('tea'); SELECT * FROM v, orders");
  CAPTURE(table, sql);
  database one;
  REQUIRE(one.run(std::string{shop} + "; INSERT INTO orders(note) VALUES ('tea')") == "ok ");
  const long page = std::stol(one.machine.query("SELECT rootpage FROM sqlite_master WHERE name = '" + table + "'"));
  one.machine.close();
  std::fstream{one.folder.file("data")}.seekp((page - 1) * 4096).write("damage", 6);
  REQUIRE(one.adapted->recover_after_exception());
  CHECK_THROWS(one.run(sql));
}

TEST_CASE("an old entry gets the result that released versions gave it") {
  const std::vector<std::pair<std::string, std::string>> released{
      {schema, "ok "},
      {"INSERT INTO child VALUES (8, 9)", "ok "},
      {"INSERT INTO timed DEFAULT VALUES", "refused not deterministic"},
      {"INSERT INTO t VALUES (date('2001-09-09'))", "refused not deterministic"},
      {"INSERT INTO t VALUES (coalesce(1, date('now'))); UPDATE timed SET x = date(x)", "ok "},
      {"CREATE INDEX i ON timed(date(x))", "refused non-deterministic functions prohibited in index expressions"},
      {"ANALYZE", "refused not authorized"},
      {"CREATE TABLE c(x REFERENCES t(x) ON DELETE CASCADE); INSERT INTO c VALUES (1); DELETE FROM t", "ok "},
      {"SELECT count(*) FROM c", "ok 1;"},
  };
  texts entries, expected;
  for (const auto& [sql, result] : released) {
    entries.insert(entries.end(), {sql, stamped("SELECT date('now')")});
    expected.insert(expected.end(), {result, "ok 2001-09-09;"});
  }
  CHECK(database().apply(entries) == expected);
  CHECK(database().apply({"CREATE VIRTUAL TABLE f USING fts5(x); SELECT * FROM f('a')"}).at(0).starts_with("refused "));
}

TEST_CASE("an entry that repairs old violations of a foreign key excuses no later one") {
  database one;
  one.apply({schema, "INSERT INTO child(later) VALUES (7), (7)"});
  // The result of the first entry depends on the version of SQLite.
  const texts results = one.apply({stamped("INSERT INTO child(later) VALUES (7); INSERT INTO t VALUES (7)"),
                                   stamped("INSERT INTO child(later) VALUES (8)")});
  CHECK(results.at(1) == "refused FOREIGN KEY constraint failed");
}

TEST_CASE("a foreign key to the table of the marker does not stop the machine") {
  CHECK(database().apply({stamped("CREATE TABLE c(x REFERENCES _log)")}) == texts{"ok "});
}

TEST_CASE("changed statistics take effect with the next entry, as after a restart") {
  const texts entries{stamped("CREATE TABLE t(a, b); CREATE INDEX by_a ON t(a); CREATE INDEX by_b ON t(b);"
                              "INSERT INTO t VALUES (1, 2), (2, 1); ANALYZE"),
                      stamped("UPDATE sqlite_stat1 SET stat = iif(idx = 'by_a', '9999 9999', '9999 1')"),
                      stamped("SELECT a FROM t WHERE a IN (1, 2) AND b IN (1, 2)"),
                      stamped("UPDATE sqlite_stat1 SET stat = iif(idx = 'by_a', '9999 1', '9999 9999')"),
                      stamped("SELECT a FROM t WHERE a IN (1, 2) AND b IN (1, 2)")};
  CHECK(database().apply(entries) == texts{"ok ", "ok ", "ok 2;1;", "ok ", "ok 1;2;"});
}

TEST_CASE("the time zone of the host does not matter") {
  setenv("TZ", "EAST-9", 1);
  tzset();
  CHECK(database().run("SELECT time('now', 'localtime'), time('12:00', 'utc')") == "ok 01:46:40|12:00:00;");
}

TEST_CASE("the digest covers the schema, rowids, values and types") {
  std::set<std::uint64_t> digests;
  const texts changes{
      "",
      "CREATE INDEX i ON t(a)",
      "CREATE VIEW v AS SELECT * FROM missing",
      "UPDATE t SET rowid = 5 WHERE a = 1",
      "UPDATE t SET b = iif(a = 1, 'y', 'x')",
      "UPDATE t SET a = '1' WHERE a = 1",
      "UPDATE t SET b = CAST(b AS BLOB)",
      "UPDATE t SET b = b || char(0) || 'hidden'",
      "UPDATE t SET b = NULL",
      "UPDATE t SET b = ''",
      "UPDATE t SET b = 0.3",
      "UPDATE t SET b = 0.1 + 0.2",
      "INSERT INTO w VALUES (1)",
      "INSERT INTO f VALUES ('only in the index')",
      "INSERT INTO f VALUES ('other words in index')",
  };
  for (const std::string& change : changes)
    digests.insert(
        digest_after("CREATE TABLE t(a, b); INSERT INTO t VALUES (1, 'x'), (2, 'y');"
                     "CREATE TABLE w(a PRIMARY KEY) WITHOUT ROWID;"
                     "CREATE VIRTUAL TABLE f USING fts5(a, content = '');" +
                     change));
  CHECK(digests.size() == changes.size());
}

TEST_CASE("no table makes the digest fail") {
  std::string wide = "CREATE TABLE wide(c1";
  for (int i = 2; i <= 2000; ++i) wide += ", c" + std::to_string(i);
  CHECK(digest_after(wide + "); INSERT INTO wide(c2000) VALUES (1)") !=
        digest_after(wide + "); INSERT INTO wide(c2000) VALUES (2)"));
  CHECK_NOTHROW(digest_after(R"(CREATE TABLE "a""b'c"("d""e"); CREATE TABLE pragma_table_xinfo(x))"));
  CHECK_NOTHROW(digest_after("CREATE TABLE t(a); INSERT INTO t VALUES ('{'); ALTER TABLE t ADD b AS (json(a))"));
  CHECK_NOTHROW(digest_after("CREATE VIRTUAL TABLE f USING fts5(a, content = missing)"));
}

TEST_CASE("the digest omits the marker, and the entries that arrive while it runs") {
  const std::string sql = "CREATE TABLE t(a); INSERT INTO t VALUES (1), (2), (3)";
  database one;
  one.apply({stamped(sql), stamped("nonsense")});
  counting_context context;
  context.on_resume = [&] { one.run("DELETE FROM t"); };
  CHECK(one.digest(context) == digest_after(sql));
  CHECK(one.machine.query("SELECT count(*) FROM t") == "0;");
  CHECK(context.reports >= 3);
}

TEST_CASE("a query cannot write past the log") {
  const support::scratch_directory folder;
  sqlite_machine machine{folder.file("data")};
  REQUIRE(as_state_machine(machine)->sync());
  CHECK_THROWS_WITH(machine.query("SELECT 1; CREATE TABLE t(x)"), "attempt to write a readonly database");
}

TEST_CASE("a database from before replication has data, and opening it changes nothing") {
  const support::scratch_directory folder;
  connection{folder.file("old")}.run(schema);
  const auto written = std::filesystem::last_write_time(folder.file("old"));
  CHECK(sqlite_machine{folder.file("old")}.open().has_data);
  CHECK(std::filesystem::last_write_time(folder.file("old")) == written);
  CHECK_FALSE(sqlite_machine{folder.file("new")}.open().has_data);
}

TEST_CASE("a database of an older version of the example keeps its index and its history") {
  const support::scratch_directory folder;
  connection{folder.file("0.3")}.run("CREATE TABLE _log AS SELECT 5 AS applied");
  connection{folder.file("0.4")}.run("CREATE TABLE _log AS SELECT 5 AS applied, '1-7-5-5-0' AS history");
  CHECK(sqlite_machine{folder.file("0.3")}.open().marker == make_marker(5));
  CHECK(sqlite_machine{folder.file("0.4")}.open().marker == make_marker(5, "1-7-5-5-0"));
  for (const char* version : {"0.3", "0.4"}) {
    as_state_machine(*std::make_unique<sqlite_machine>(folder.file(version)))->store_history_id("1-7-6-6-5");
    CHECK(sqlite_machine{folder.file(version)}.open().marker == make_marker(5, "1-7-6-6-5"));
  }
}
