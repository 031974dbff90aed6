// Connections to SQLite on which a transaction has the same outcome at each node, for sqlite.cpp. They give it the time
// of its entry, refuse SQL that depends on the node, and limit its size. This file does not use artillery.
#pragma once

#define SQLITE_ENABLE_PREUPDATE_HOOK  // SQLite must be built with it, as in Debian and conda-forge
#include <sqlite3.h>

#include <algorithm>
#include <bit>
#include <bitset>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>

// An entry is SQL. A leading comment holds its time, in milliseconds since 1970. Version 0.5 and earlier omit it.
constexpr std::string_view time_prefix = "/* entry time: ";

inline std::string make_entry(const std::string& sql,
                              std::chrono::system_clock::time_point now = std::chrono::system_clock::now()) {
  const auto time = now.time_since_epoch() / std::chrono::milliseconds{1};
  return std::string{time_prefix} + std::to_string(time) + " */ " + sql;
}

// Limits of a transaction or query. They count only what is equal at all nodes, which pages and seconds are not.
constexpr std::int64_t max_steps = 100'000'000;  // of SQLite's virtual machine
constexpr std::int64_t max_bytes = 256 << 20;    // each for memory, for a temporary file, and for rows
constexpr int max_value_bytes = 16 << 20;
// Indexes and small blocks of memory cannot be counted equally. Only a trial limits them, since it runs at one node.
constexpr std::int64_t max_trial_disk_bytes = 1 << 30;

using table_names = std::set<std::string, std::less<>>;

/// The transaction or query that this thread runs. SQLite's callbacks use it.
struct transaction_state {
  /// Refuses the transaction unless the condition holds. The first reason counts.
  bool require(bool condition, const char* reason) {
    if (!condition && is_limited && refusal == nullptr) refusal = reason;
    return condition || !is_limited;
  }
  bool add_row_bytes(std::int64_t size) { return require((row_bytes += size) <= max_bytes, "too much data"); }

  bool is_limited = false;
  std::optional<std::int64_t> trial_disk_bytes{};  // that files may still grow by; only a trial has it
  std::uint64_t time = 0;
  const table_names* tables_with_highest_rowid = nullptr;
  std::int64_t steps = 0, memory = 0, row_bytes = 0;
  const char* refusal = nullptr;
  int local_error = SQLITE_OK;               // of this node's disk or memory
  std::bitset<64> actions{};                 // that the authorizer has seen in this statement
  bool updates_schema = false;               // whether the last action is an UPDATE of sqlite_master
  int marker_page = 0;                       // the root of _log
  std::set<std::string> checked_programs{};  // of this statement
};
inline thread_local transaction_state running;

/// Allocates for SQLite, with the size in front of the block. Small blocks include the cache: only a trial counts them.
struct limited_heap {
  static std::int64_t* header(void* block) { return block ? static_cast<std::int64_t*>(block) - 1 : nullptr; }
  static int size_of(void* block) { return block ? static_cast<int>(*header(block)) : 0; }
  static int counted(int size) { return size < (128 << 10) && !running.trial_disk_bytes ? 0 : size; }
  static void* resize(void* block, int size) {
    const std::int64_t memory = running.memory + counted(size) - counted(size_of(block));
    if (!running.require(memory <= max_bytes, "too much memory")) return nullptr;
    auto* const start = static_cast<std::int64_t*>(std::realloc(header(block), static_cast<std::size_t>(size) + 8));
    if (start == nullptr) {
      running.local_error = SQLITE_NOMEM;
      return nullptr;
    }
    running.memory = memory;
    *start = size;
    return start + 1;
  }
  static void release(void* block) {
    running.memory -= counted(size_of(block));
    std::free(header(block));
  }
};

/// Limits the growth of a file, and records failed reads and writes. A result code does not always show those: for
/// example, SQLITE_FULL stands for both a full disk and an exhausted AUTOINCREMENT.
struct watched_file : sqlite3_io_methods {
  watched_file(const sqlite3_io_methods* base, bool limited)
      : sqlite3_io_methods{*base}, real{base}, is_limited{limited} {
    xRead = [](sqlite3_file* file, auto... rest) { return record(of(file).real->xRead(file, rest...)); };
    xWrite = [](sqlite3_file* file, const void* data, int size, sqlite3_int64 offset) {
      running.require(!of(file).is_limited || offset + size <= max_bytes, "too much temporary data");
      if (sqlite3_int64 end = 0; running.trial_disk_bytes && of(file).real->xFileSize(file, &end) == SQLITE_OK) {
        *running.trial_disk_bytes -= std::max(offset + size - end, 0LL);
        if (!running.require(*running.trial_disk_bytes >= 0, "too much disk space")) return SQLITE_FULL;
      }
      return record(of(file).real->xWrite(file, data, size, offset));
    };
  }
  static const watched_file& of(sqlite3_file* file) { return static_cast<const watched_file&>(*file->pMethods); }
  static int record(int code) {
    if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) running.local_error = code;
    return code;
  }
  const sqlite3_io_methods* real;
  bool is_limited;
};

/// Gives SQLite the heap and the files above, and a clock that shows the time of the running transaction.
inline void set_up_sqlite() {
  sqlite3_mem_methods heap{};
  sqlite3_config(SQLITE_CONFIG_GETMALLOC, &heap);
  heap.xMalloc = [](int size) { return limited_heap::resize(nullptr, size); };
  heap.xRealloc = limited_heap::resize;
  heap.xFree = limited_heap::release;
  heap.xSize = limited_heap::size_of;
  if (sqlite3_config(SQLITE_CONFIG_MALLOC, &heap) != SQLITE_OK) throw std::logic_error{"SQLite is already in use"};

  static sqlite3_vfs* const real = sqlite3_vfs_find(nullptr);
  static sqlite3_vfs vfs = *real;
  vfs.zName = "replicated";
  vfs.xCurrentTimeInt64 = [](sqlite3_vfs*, sqlite3_int64* now) {
    constexpr std::uint64_t unix_epoch = 210'866'760'000'000;  // as a Julian day, in milliseconds
    *now = std::bit_cast<sqlite3_int64>(unix_epoch + running.time);
    return SQLITE_OK;
  };
  vfs.xOpen = [](sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* granted) {
    static std::mutex mutex;
    static std::map<std::pair<const sqlite3_io_methods*, bool>, watched_file> watched;
    if (const int code = real->xOpen(real, name, file, flags, granted); code != SQLITE_OK) return code;
    const bool is_limited = name == nullptr && (flags & SQLITE_OPEN_SUBJOURNAL) == 0;  // a journal holds pages
    const std::lock_guard lock{mutex};
    file->pMethods = &watched.try_emplace({file->pMethods, is_limited}, file->pMethods, is_limited).first->second;
    return SQLITE_OK;
  };
  sqlite3_vfs_register(&vfs, 0);
}

inline bool is_among(const char* name, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&](const char* each) { return sqlite3_stricmp(name, each) == 0; });
}

/// Denies SQL that changes the connection or the marker. Entries of version 0.5 or earlier have only these rules.
inline int authorize_old(void*, int action, const char* first, const char* second, const char* database, const char*) {
  static const std::set denied{SQLITE_TRANSACTION, SQLITE_PRAGMA, SQLITE_ATTACH, SQLITE_CREATE_TEMP_TRIGGER};
  const bool is_temporary = action == SQLITE_INSERT && is_among(database, {"temp"});
  return denied.contains(action) || is_temporary || is_among("_log", {first, second}) ? SQLITE_DENY : SQLITE_OK;
}

/// Also denies SQL whose result depends on the node, and allows FTS5 and ANALYZE.
inline int authorize_query(void*, int action, const char* first, const char* second, const char* database,
                           const char*) {
  // FTS5 asks whether another connection has written. Within a transaction, it needs no answer.
  if (action == SQLITE_PRAGMA && is_among(first, {"data_version"})) return SQLITE_IGNORE;
  if (action == SQLITE_ANALYZE && is_among(first, {"_log"})) return SQLITE_IGNORE;
  if (action == SQLITE_FUNCTION && is_among(second, {"sqlite_offset", "fts3_tokenizer"})) return SQLITE_DENY;
  return authorize_old(nullptr, action, first, second, database, nullptr);
}

constexpr const char* reads_pages = "only a query may read rootpage or sql of sqlite_master";

/// Also denies SQL that would store different data at each node.
inline int authorize_entry(void*, int action, const char* first, const char* second, const char* database,
                           const char*) {
  // Page numbers and the definition of _log differ between nodes. Only SQLite may read them, to change the schema.
  const bool is_schema = is_among(first, {"sqlite_master"});
  if (action == SQLITE_READ && is_schema && is_among(second, {"rootpage", "sql"}))
    running.require(running.updates_schema || running.actions[SQLITE_ALTER_TABLE], reads_pages);
  running.updates_schema = action == SQLITE_UPDATE && is_schema;
  running.actions[static_cast<std::size_t>(action)] = true;
  // ADD COLUMN tests a new constraint with this pragma.
  if (action == SQLITE_PRAGMA && running.actions[SQLITE_ALTER_TABLE] && is_among(first, {"quick_check"}))
    return SQLITE_OK;
  // After the highest rowid, SQLite draws random ones. Only old entries and adopted databases can bring it.
  if (action == SQLITE_INSERT || action == SQLITE_ALTER_TABLE)
    running.require(!running.tables_with_highest_rowid->contains(action == SQLITE_INSERT ? first : second),
                    "the table has rowid 9223372036854775807: change or delete that row first");
  return running.refusal ? SQLITE_DENY : authorize_query(nullptr, action, first, second, database, nullptr);
}

/// The authorizer does not see the columns that USING and NATURAL compare. So this finds those reads in the program of
/// each statement that starts, also within a full-text index.
inline int check_program(unsigned, void* db, void* started, void*) {
  const std::string explain = std::string{"EXPLAIN "} + sqlite3_sql(static_cast<sqlite3_stmt*>(started));
  if (!running.actions[SQLITE_SELECT] || !running.checked_programs.insert(explain).second) return 0;
  sqlite3_stmt* step = nullptr;
  sqlite3_prepare_v2(static_cast<sqlite3*>(db), explain.c_str(), -1, &step, nullptr);
  std::map<int, int> page_of_cursor;
  bool changes_schema = false, reads_schema = false;
  for (bool has_step = true; has_step;) {
    has_step = sqlite3_step(step) == SQLITE_ROW;
    const auto number = [&](int column) { return sqlite3_column_int(step, column); };
    if (!has_step || number(0) == 0) {  // each trigger is a program of its own
      running.require(changes_schema || !reads_schema, reads_pages);
      changes_schema = reads_schema = false;
      page_of_cursor.clear();
      continue;
    }
    const auto* const opcode = reinterpret_cast<const char*>(sqlite3_column_text(step, 1));
    if (is_among(opcode, {"OpenWrite"}) && number(3) == 1) changes_schema = true;
    if (is_among(opcode, {"OpenRead"})) page_of_cursor[number(2)] = number(3);
    const int page = is_among(opcode, {"Column"}) ? page_of_cursor[number(2)] : 0;
    running.require(page != running.marker_page, "_log is reserved");
    if (page == 1 && number(3) >= 3) reads_schema = true;
  }
  return sqlite3_finalize(step);
}

inline void check_row(void*, sqlite3* db, int action, const char*, const char*, sqlite3_int64, sqlite3_int64 rowid) {
  if (action == SQLITE_DELETE) return;
  running.require(rowid != INT64_MAX, "rowid 9223372036854775807 is not allowed");
  sqlite3_value* value = nullptr;
  for (int i = 0; i < sqlite3_preupdate_count(db); ++i)
    if (sqlite3_preupdate_new(db, i, &value) == SQLITE_OK) running.add_row_bytes(sqlite3_value_bytes(value));
}

/// The SQL is at fault, so all nodes get this error.
struct refused : std::runtime_error {
  using runtime_error::runtime_error;
};

class connection {
public:
  using authorizer = decltype(&authorize_old);

  explicit connection(const std::string& path, int mode = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE) {
    static std::once_flag once;
    std::call_once(once, set_up_sqlite);
    running.local_error = SQLITE_OK;
    const int code = sqlite3_open_v2(path.c_str(), &db_, mode, "replicated");
    closes_.reset(db_);
    check(code);
    sqlite3_busy_timeout(db_, 10'000);
  }
  void for_each_row(const std::string& sql, const std::function<void(sqlite3_stmt*)>& visit, authorizer rules = {}) {
    running.local_error = SQLITE_OK;
    for (const char* rest = sql.c_str(); *rest != '\0';) {
      sqlite3_stmt* statement = nullptr;
      running.actions.reset();
      running.checked_programs.clear();
      sqlite3_set_authorizer(db_, rules, nullptr);
      check(sqlite3_prepare_v2(db_, rest, -1, &statement, &rest));
      if (statement == nullptr) continue;  // only a comment
      const std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> finalizes{statement, sqlite3_finalize};
      if (rules == authorize_entry) guard(statement);
      while (check(sqlite3_step(statement)) == SQLITE_ROW) visit(statement);
    }
  }
  /// Returns the rows as "a|b;c|d;".
  std::string run(const std::string& sql, authorizer rules = {}) {
    std::string rows;
    const auto add_row = [&](sqlite3_stmt* row) {
      for (int i = 0, count = sqlite3_column_count(row); i < count; ++i) {
        const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(row, i));
        if (running.add_row_bytes(text ? sqlite3_column_bytes(row, i) + 1 : 5))
          rows.append(text ? text : "NULL").append(i + 1 < count ? "|" : ";");
      }
    };
    for_each_row(sql, add_row, rules);
    return rows;
  }
  void copy_from(const connection& source) {
    sqlite3_backup* const copy = sqlite3_backup_init(db_, "main", source.db_, "main");
    const bool is_done = copy != nullptr && sqlite3_backup_step(copy, -1) == SQLITE_DONE;
    if (sqlite3_backup_finish(copy) != SQLITE_OK || !is_done) throw std::runtime_error{sqlite3_errmsg(db_)};
  }

protected:
  int check(int code) const {
    static const std::set bad_sql{SQLITE_ERROR, SQLITE_AUTH,   SQLITE_CONSTRAINT, SQLITE_MISMATCH, SQLITE_TOOBIG,
                                  SQLITE_FULL,  SQLITE_LOCKED, SQLITE_ABORT,      SQLITE_RANGE};
    if (running.local_error != SQLITE_OK) throw std::runtime_error{sqlite3_errstr(running.local_error)};
    if (running.refusal != nullptr) throw refused{running.refusal};
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return code;
    // FTS5 reports a wrong 'delete' as SQLITE_CORRUPT_VTAB.
    if (bad_sql.contains(code) || sqlite3_extended_errcode(db_) == SQLITE_CORRUPT_VTAB)
      throw refused{sqlite3_errmsg(db_)};
    throw std::runtime_error{sqlite3_errmsg(db_)};
  }

  sqlite3* db_ = nullptr;

private:
  /// Enforces the rules that need the whole statement.
  void guard(sqlite3_stmt* statement) {
    running.require(sqlite3_stmt_isexplain(statement) != 1, "EXPLAIN needs QUERY PLAN");  // it shows page numbers
    const bool copies_rows = running.actions[SQLITE_CREATE_TABLE] && running.actions[SQLITE_SELECT];
    running.require(!copies_rows, "CREATE TABLE AS is not allowed: use INSERT");  // `check_row` would miss the rows
    check(SQLITE_OK);                                                             // throws the refusal
    if (!running.actions[SQLITE_ALTER_TABLE]) return;
    // A new column would capture a "string" of that name in an index. Any RENAME turns those into 'strings'.
    run("ALTER TABLE _log RENAME applied TO applied");
    sqlite3_set_authorizer(db_, authorize_entry, nullptr);
  }

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> closes_{nullptr, sqlite3_close};
};

/// Runs the SQL of one entry or query. A connection remembers statistics, the state of full-text indexes and more. So
/// each entry gets a new one: its result is then the same at a node that has just restarted or loaded a snapshot.
class user_connection : public connection {
public:
  user_connection(const std::string& path, int mode) : connection{path, mode} {
    refuse_functions({"random", "randomblob", "changes", "total_changes", "last_insert_rowid"});
  }
  ~user_connection() { running = {}; }

  std::string run_limited(const std::string& entry, authorizer rules, const table_names* with_highest_rowid = {},
                          std::optional<std::int64_t> trial_disk_bytes = {}) {
    for (const int option : {SQLITE_DBCONFIG_ENABLE_FKEY, SQLITE_DBCONFIG_DEFENSIVE})
      check(sqlite3_db_config(db_, option, 1, nullptr));
    for (const char* name : {"dbstat", "sqlite_dbpage", "sqlite_stmt", "bytecode", "tables_used"})
      check(sqlite3_create_module(db_, name, nullptr, nullptr));  // removes it
    const int marker_page = std::stoi("0" + run("SELECT rootpage FROM sqlite_master WHERE name = '_log'"));
    if (rules == authorize_entry) sqlite3_trace_v2(db_, SQLITE_TRACE_STMT, check_program, db_);
    sqlite3_limit(db_, SQLITE_LIMIT_LENGTH, max_value_bytes);
    sqlite3_preupdate_hook(db_, check_row, nullptr);
    const auto must_stop = [](void*) -> int {
      running.require((running.steps += 100) <= max_steps, "too many steps");
      return running.refusal != nullptr || running.local_error != SQLITE_OK;
    };
    sqlite3_progress_handler(db_, 100, must_stop, nullptr);
    sqlite3_commit_hook(db_, must_stop, nullptr);  // FTS5 writes during COMMIT
    running = {.is_limited = true,
               .trial_disk_bytes = trial_disk_bytes,
               .tables_with_highest_rowid = with_highest_rowid,
               .marker_page = marker_page};
    std::from_chars(entry.data() + time_prefix.size(), entry.data() + entry.size(), running.time);
    return run(entry, rules);
  }
  /// Runs an entry of version 0.5 or earlier as those versions do.
  std::string run_old(const std::string& sql) {
    refuse_functions({"date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff", "current_date",
                      "current_time", "current_timestamp"});
    return run(sql, authorize_old);
  }

private:
  void refuse_functions(std::initializer_list<const char*> names) {
    const auto refuse = [](sqlite3_context* call, int, sqlite3_value**) {
      sqlite3_result_error(call, "not deterministic", -1);
    };
    for (const char* name : names)
      check(sqlite3_create_function(db_, name, -1, SQLITE_UTF8, nullptr, refuse, nullptr, nullptr));
  }
};
