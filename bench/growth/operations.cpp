#include "growth/operations.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <chrono>
#include <deque>
#include <stdexcept>
#include <string>

#include "artillery/node/backup.hpp"
#include "random_values.hpp"

namespace bench::growth {
namespace {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;
using done = trial::done;

/// The largest transaction that a node with the default configuration accepts.
constexpr struct {
  std::size_t operations = transaction::operations_max;
  std::size_t bytes = transaction::bytes_max;
} largest_transaction;

bytes key_of(std::size_t index) {
  return "key/" + std::to_string(100'000'000 + index);
}
bytes value_of(std::size_t size = 100) {
  return bytes{::bench::random_value(size)};
}
key_range all_keys() {
  return key_range::prefix("key/");
}
void expect(bool holds, const char* what) {
  if (!holds) throw std::runtime_error{what};
}

void transact(trial& on, std::size_t count, const std::function<transaction(std::size_t)>& make,
              std::size_t at_once = 32) {
  const write_options patient{1min};
  on.repeat(
      count,
      [&](std::size_t i, const done& then) { on.node().async_transact(make(i), patient, dropping_result(then)); },
      at_once);
}

// --- objects ---

void put_objects(trial& on, std::size_t count) {
  on.repeat(count, [&](std::size_t i, const done& then) {
    on.node().async_put(key_of(i), value_of(), dropping_result(then));
  });
}

/// Writes objects without counting the time.
void prepare(trial& on, std::size_t count) {
  constexpr std::size_t batch = 100;
  const auto make = [](std::size_t i) {
    transaction many;
    for (std::size_t j = 0; j < batch; ++j) many.put(key_of(i * batch + j), value_of());
    return many;
  };
  transact(on, count / batch, make, 2);
  on.restart_clock();
}

void read_objects(trial& on, std::size_t count) {
  prepare(on, count);
  on.repeat(count,
            [&](std::size_t i, const done& then) { on.node().async_read(key_of(i), strong, dropping_result(then)); });
}

void erase_objects(trial& on, std::size_t count) {
  prepare(on, count);
  on.repeat(count, [&](std::size_t i, const done& then) { on.node().async_erase(key_of(i), dropping_result(then)); });
}

void add_to_one_key(trial& on, std::size_t count) {
  transact(on, count, [](std::size_t) { return transaction{}.add("counter", 1); });
}

void append_to_one_key(trial& on, std::size_t count) {
  transact(on, count, [](std::size_t) { return transaction{}.append("log", value_of()); });
}

void read_several(trial& on, std::size_t count) {
  prepare(on, count);
  std::vector<bytes> keys;
  for (std::size_t i = 0; i < count; ++i) keys.push_back(key_of(i));
  on.repeat(100, [&](std::size_t, const done& then) { on.node().async_read(keys, strong, dropping_result(then)); }, 1);
}

// --- transactions and commands ---

/// Enough for a time that can be measured.
constexpr std::size_t transaction_rounds = 100'000 / largest_transaction.operations;

void write_transactions(trial& on, std::size_t operations, const lifetime& lasts) {
  transaction many;
  for (std::size_t i = 0; i < operations; ++i) many.put(key_of(i), value_of(), lasts);
  transact(on, transaction_rounds, [&](std::size_t) { return many; }, 1);
}

void test_conditions(trial& on, std::size_t conditions) {
  transaction many;
  for (std::size_t i = 0; i < conditions; ++i) many.if_absent(key_of(i));
  transact(on, 100'000 / transaction::conditions_max, [&](std::size_t) { return many; }, 1);
}

void write_large_transactions(trial& on, std::size_t size) {
  constexpr std::size_t values = 32;
  transaction large;
  for (std::size_t i = 0; i < values; ++i) large.put(key_of(i), value_of(size / values - key_of(i).size()));
  transact(on, 10, [&](std::size_t) { return large; }, 1);
}

void run_commands(trial& on, std::size_t objects) {
  const auto execute = [&](std::size_t, const done& then) {
    on.node().async_execute("fill", std::to_string(objects), write_options{1min}, dropping_result(then));
  };
  on.repeat(transaction_rounds, execute, 1);
}

// --- ranges ---

objects_result scan_page(trial& on, const scan_options& page) {
  return on.call<objects_result>([&](auto then) { on.node().async_scan(all_keys(), strong, page, then); });
}

void scan_objects(trial& on, std::size_t count) {
  prepare(on, count);
  for (const bool is_reverse : {false, true}) {
    scan_options page;
    page.limit(100).reverse(is_reverse);
    do page.cursor(scan_page(on, page).cursor);
    while (!page.cursor().empty());
  }
}

void count_objects(trial& on, std::size_t count) {
  prepare(on, count);
  on.repeat(5,
            [&](std::size_t, const done& then) { on.node().async_count(all_keys(), strong, dropping_result(then)); });
}

void erase_range(trial& on, std::size_t count) {
  prepare(on, count);
  const auto result = on.call<erase_result>([&](auto then) { on.node().async_erase_range(all_keys(), then); });
  expect(result.erased == count, "objects are left");
}

/// Takes the first objects again and again. Each scan begins among the erased keys.
void empty_queue(trial& on, std::size_t count) {
  prepare(on, count);
  constexpr std::size_t batch = 20;
  for (std::size_t left = count; left != 0; left -= batch) {
    const objects_result first = scan_page(on, scan_options{}.limit(batch));
    transact(on, 1, [&](std::size_t) {
      transaction taking;
      for (const entry& each : first.objects) taking.erase(each.key);
      return taking;
    });
  }
}

// --- watches ---

/// Watches that each wait for one change.
class waiting_watchers {
public:
  waiting_watchers(trial& on, std::size_t count, const std::function<bytes(std::size_t)>& key) {
    const version now = on.call<write_result>([&](auto then) { on.node().async_put("start", "", then); }).version;
    for (std::size_t i = 0; i < count; ++i) {
      watches_.push_back(on.node().watch(key_range::only(key(i)), now));
      watches_.back().async_next([this](std::error_code, const change_batch&) { ++ended; });
      if (i % 100 == 99) on.call<read_result>([&](auto then) { on.node().async_read("start", strong, then); });
    }
    on.run_until([&] { return on.metric("replication.watches") == count; });
  }
  void cancel() { watches_.clear(); }

  std::size_t ended = 0;

private:
  std::vector<watch> watches_;
};

void write_beside_idle_watches(trial& on, std::size_t count) {
  waiting_watchers idle{on, count, [](std::size_t i) { return bytes{"idle/" + std::to_string(i)}; }};
  put_objects(on, count);
  idle.cancel();
  on.run_until([&] { return idle.ended == count; });
}

void wake_each_watch(trial& on, std::size_t count) {
  waiting_watchers waiting{on, count, key_of};
  put_objects(on, count);
  on.run_until([&] { return waiting.ended == count; });
}

void wake_watches_of_one_key(trial& on, std::size_t count) {
  waiting_watchers waiting{on, count, [](std::size_t) { return key_of(0); }};
  put_objects(on, 1);
  on.run_until([&] { return waiting.ended == count; });
}

void catch_up_watch(trial& on, std::size_t count) {
  auto behind = on.call<watch>([&](auto then) { on.node().async_watch(all_keys(), then); });
  prepare(on, count);
  for (std::size_t seen = 0; seen < count;)
    seen += on.call<change_batch>([&](auto then) { behind.async_next(then); }).changes.size();
}

// --- lifetimes, sessions and locks ---

void expire_objects(trial& on, std::size_t count) {
  transact(on, count, [](std::size_t i) { return transaction{}.put(key_of(i), value_of(), expires_after(50ms)); });
  on.run_until([&, last = key_of(count - 1)] { return on.node().try_read(last.text()).absent(); });
}

std::vector<client_session> open_sessions(trial& on, std::size_t count) {
  std::vector<client_session> sessions(count);
  on.repeat(count, [&](std::size_t i, const done& then) {
    on.node().async_open_session(session_options{1h}, [&sessions, i, then](std::error_code error, client_session made) {
      sessions[i] = std::move(made);
      then(error);
    });
  });
  return sessions;
}

void open_and_close_sessions(trial& on, std::size_t count) {
  std::vector<client_session> sessions = open_sessions(on, count);
  on.repeat(count, [&](std::size_t i, const done& then) { sessions[i].async_close(then); });
}

void end_objects_with_session(trial& on, std::size_t count) {
  std::vector<client_session> sessions = open_sessions(on, 1);
  transact(on, count, [&](std::size_t i) { return transaction{}.put(key_of(i), value_of(), ends_with(sessions[0])); });
  sessions.clear();
  on.run_until([&, last = key_of(count - 1)] { return on.node().try_read(last.text()).absent(); });
}

void take_free_locks(trial& on, std::size_t count) {
  const std::vector<client_session> sessions = open_sessions(on, 1);
  on.repeat(count, [&](std::size_t i, const done& then) {
    on.node().async_lock(key_of(i), "", sessions[0], dropping_result(then));
  });
}

/// All begin to wait at once. Each releases the lock as soon as it has it.
void pass_lock_on(trial& on, std::size_t count) {
  std::vector<client_session> sessions = open_sessions(on, count);
  const auto wait = [&](std::size_t i, const done& then) {
    on.node().async_lock("lock", "", sessions[i], [&sessions, i, then](std::error_code error, const version&) {
      error ? then(error) : sessions[i].async_close(then);
    });
  };
  on.repeat(count, wait, count);
}

/// The waiters give up from the first one on, so each wakes the next.
void cancel_waiters(trial& on, std::size_t count) {
  const std::vector<client_session> sessions = open_sessions(on, count + 1);
  on.call<version>([&](auto then) { on.node().async_lock("lock", "", sessions[count], then); });
  std::deque<asio::cancellation_signal> signals(count);
  std::size_t ended = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const auto then = [&ended](std::error_code, const version&) { ++ended; };
    on.node().async_lock("lock", "", sessions[i], asio::bind_cancellation_slot(signals[i].slot(), then));
    put_objects(on, 1);
  }
  for (std::size_t i = 0; i < count; ++i) {
    signals[i].emit(asio::cancellation_type::terminal);
    put_objects(on, 1);
  }
  on.run_until([&] { return ended == count; });
}

// --- large values and backups ---

void stream_large_value(trial& on, std::size_t size) {
  const bytes part = value_of(std::size_t{1} << 16U);
  auto to = on.call<upload>([&](auto then) { on.node().async_put_stream("large", size, then); });
  on.repeat(size / part.size(), [&](std::size_t, const done& then) { to.async_write(part, then); }, 1);
  on.call<transaction_result>([&](auto then) { to.async_finish(then); });
  auto from = on.call<download>([&](auto then) { on.node().async_get_stream("large", then); });
  for (std::size_t got = 0; got < size;) got += on.call<bytes>([&](auto then) { from.async_read(then); }).size();
}

void back_up_and_restore(trial& on, std::size_t count) {
  prepare(on, count);
  const std::string file = on.directory() + "/backup";
  on.call<backup_info>([&](auto then) { on.node().async_back_up(file, then); });
  const backup_result restored = restore_backup(file, on.directory() + "/restored");
  expect(!restored.error, restored.explanation.c_str());
}

}  // namespace

std::vector<operation> all_operations() {
  const std::size_t operations = largest_transaction.operations / 10;
  return {
      {"puts", 3'000, put_objects},
      {"puts on disk", 1'000, put_objects, storage::disk},
      {"reads", 5'000, read_objects},
      {"erases", 3'000, erase_objects},
      {"adds to one key", 3'000, add_to_one_key},
      {"appends to one key", 1'000, append_to_one_key},
      {"appends to one key on disk", 300, append_to_one_key, storage::disk},
      {"keys in one read", 400, read_several},
      {"operations in a transaction", operations, [](trial& on, std::size_t n) { write_transactions(on, n, {}); }},
      {"expiring objects in a transaction", operations,
       [](trial& on, std::size_t n) { write_transactions(on, n, expires_after(1h)); }},
      {"conditions in a transaction", transaction::conditions_max / 10, test_conditions},
      {"bytes in a transaction", largest_transaction.bytes / 10, write_large_transactions},
      {"objects that a command writes", operations, run_commands},
      {"objects of a scan", 10'000, scan_objects},
      {"objects of a count", 10'000, count_objects},
      {"objects of an erased range", 10'000, erase_range},
      {"objects of a queue", 5'000, empty_queue},
#ifdef ARTILLERY_BENCH_ROCKSDB
      {"objects of a queue in RocksDB", 2'000, empty_queue, storage::rocksdb},
      {"objects of an erased range in RocksDB", 5'000, erase_range, storage::rocksdb},
#endif
      {"idle watches, and as many writes", 2'000, write_beside_idle_watches},
      {"watches of a key each", 2'000, wake_each_watch},
      {"watches of one key", 2'000, wake_watches_of_one_key},
      {"changes that a watch catches up on", 5'000, catch_up_watch},
      {"expiring objects", 3'000, expire_objects},
      {"sessions", 1'000, open_and_close_sessions},
      {"objects of one session", 2'000, end_objects_with_session},
      {"free locks", 1'000, take_free_locks},
      {"waiters for a lock", 100, pass_lock_on},
      {"waiters that give up", 100, cancel_waiters},
      {"bytes of a large value", std::size_t{8} << 20U, stream_large_value},
      {"objects of a backup and its restore", 10'000, back_up_and_restore},
  };
}

}  // namespace bench::growth
