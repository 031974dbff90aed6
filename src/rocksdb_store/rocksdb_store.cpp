#include "artillery/rocksdb_store.hpp"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdarg>
#include <cstdint>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "base/threads.hpp"
#include "replication/model/object_walk.hpp"
#include "rocksdb_store/background_jobs.hpp"
#include "rocksdb_store/empty_ranges.hpp"
#include "rocksdb_store/full_compaction.hpp"
#include "rocksdb_store/io/replaceable_engine.hpp"
#include "rocksdb_store/object_tally.hpp"
#include "rocksdb_store/unlisted_tables.hpp"

namespace artillery {
namespace {

using namespace replication;

/// First byte of the key of each object. The key of `newest` sorts before them.
constexpr char object_prefix = 'o';
constexpr char object_prefix_end = 'p';
constexpr std::string_view newest_key = "newest";
/// Larger values are not copied out of the cache.
constexpr std::size_t copied_size_max = 4096;
/// A scan visits this many deletion markers in a row before it consults `empty_ranges`.
constexpr std::uint64_t markers_max = 32;
/// RocksDB limits a compaction to about 25 files of 64 MiB.
constexpr std::uint64_t compaction_bytes_max = std::uint64_t{2} << 30U;
constexpr std::size_t compaction_threads_max = 256;

/// A sector that cannot be read counts, too.
bool is_damage(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return status.IsCorruption() ||
         (text.starts_with("IO error: While pread") && text.ends_with(std::generic_category().message(EIO)));
}

void check(const rocksdb::Status& status) {
  if (status.ok()) return;
  std::error_code code = std::make_error_code(std::errc::io_error);
  if (is_disk_full(status)) code = std::make_error_code(std::errc::no_space_on_device);
  if (is_damage(status)) code = errc::damaged_data;
  std::string text = "RocksDB: " + status.ToString();
  if (text.ends_with(std::generic_category().message(EMFILE))) {
    code = std::make_error_code(std::errc::too_many_files_open);
    text = "this process is out of file descriptors: raise its limit (ulimit -n). " + text;
  }
  throw std::system_error{code, text};
}

rocksdb::Slice slice_of(bytes_view view) noexcept {
  return {reinterpret_cast<const char*>(view.data()), view.size()};
}

std::string key_of(std::string_view key) {
  return object_prefix + std::string{key};
}

/// Takes the place of RocksDB's text log. That would end the process when the disk is full: some builds of RocksDB
/// check with `assert` that nothing is logged after a failed write to the log.
class no_text_log final : public rocksdb::Logger {
public:
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, std::va_list /*arguments*/) override {}
};

/// Index and filters are read in small pieces through the cache, so that neither they nor the number of open files
/// grow with the data.
rocksdb::Options options_for(const rocksdb_options& chosen, std::shared_ptr<background_jobs> listener) {
  constexpr int filter_bits_per_key = 10;
  constexpr long open_files_max = 100'000;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(chosen.cache_bytes);
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(filter_bits_per_key));
  table.partition_filters = true;
  table.cache_index_and_filter_blocks = true;
  rocksdb::Options open;
  open.create_if_missing = true;
  open.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  open.listeners.push_back(std::move(listener));
  // The engine itself stops writes and waits for flushes: see `background_jobs`.
  constexpr int never = 1'000'000;
  open.max_write_buffer_number = never;
  open.level0_stop_writes_trigger = never;
  open.hard_pending_compaction_bytes_limit = 0;
  open.avoid_flush_during_shutdown = true;
  open.allow_fallocate = false;  // it would take up to 70 MiB for a small file
  // The other half of this process's descriptors is for sockets, and for files of its own.
  if (const long descriptors = ::sysconf(_SC_OPEN_MAX); descriptors > 0)
    open.max_open_files = static_cast<int>(std::min(descriptors / 2, open_files_max));
  if (chosen.open_files_max != 0)
    open.max_open_files = static_cast<int>(std::min<std::size_t>(chosen.open_files_max, open_files_max));
  // Each shard of the cache of open files has an equal part of them. Small parts would overflow while others are empty.
  constexpr unsigned files_per_shard_min = 256;
  const auto shard_bits = std::bit_width(static_cast<unsigned>(open.max_open_files) / files_per_shard_min / 2);
  open.table_cache_numshardbits = std::min(open.table_cache_numshardbits, static_cast<int>(shard_bits));
  open.write_buffer_size = chosen.write_buffer_bytes;
  open.info_log = std::make_shared<no_text_log>();
  return open;
}

/// Whether another process or object has locked the database.
bool is_locked(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return text.starts_with("IO error: While lock file") || text.starts_with("IO error: lock hold by current process");
}

/// RocksDB looks for such files when deletions are enabled again. Older versions have a parameter `force`.
template <class Database>
void delete_unused_files(Database& db) {
  if (!db.DisableFileDeletions().ok()) return;
  if constexpr (requires { db.EnableFileDeletions(false); }) {
    db.EnableFileDeletions(false).PermitUncheckedError();
  } else {
    db.EnableFileDeletions().PermitUncheckedError();
  }
}

/// RocksDB returns a `unique_ptr` in newer versions, and a plain pointer in older ones.
template <class Database>
rocksdb::Status open_database(const rocksdb::Options& options, const std::string& path,
                              std::unique_ptr<Database>& opened) {
  if constexpr (requires { Database::Open(options, path, &opened); }) {
    return Database::Open(options, path, &opened);
  } else {
    Database* plain = nullptr;
    rocksdb::Status status = Database::Open(options, path, &plain);
    opened.reset(plain);
    return status;
  }
}

/// Like `open_database`, but changes no file.
template <class Database>
rocksdb::Status open_database_to_read(const rocksdb::Options& options, const std::string& path,
                                      std::unique_ptr<Database>& opened) {
  if constexpr (requires { Database::OpenForReadOnly(options, path, &opened); }) {
    return Database::OpenForReadOnly(options, path, &opened);
  } else {
    Database* plain = nullptr;
    rocksdb::Status status = Database::OpenForReadOnly(options, path, &plain);
    opened.reset(plain);
    return status;
  }
}

/// RocksDB lets all users read its files, so the directory must keep them out. Earlier releases left it open. Errors
/// are ignored: RocksDB reports a directory that cannot be used, and some file systems have no modes.
void make_private_directory(const std::string& path) {
  if (::mkdir(path.c_str(), S_IRWXU) == 0) return;
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0 || !S_ISDIR(about.st_mode)) return;
  const bool is_shared = (about.st_mode & S_ISVTX) != 0;  // such as /tmp
  if (!is_shared) static_cast<void>(::chmod(path.c_str(), about.st_mode & (S_ISGID | S_IRWXU)));
}

/// Reads the objects of a range from one snapshot. Its cost does not depend on the erased keys outside the range, nor
/// on those that an earlier scan has passed.
class range_reader {
public:
  range_reader(rocksdb::DB& db, empty_ranges& known, key_order order)
      : db_{db}, order_{order}, known_{known}, snapshot_{&db} {}

  [[nodiscard]] std::vector<object> read(key_range rest, std::size_t bytes_max) && {
    while (!read_until_markers(rest, bytes_max, markers_max)) {
      if (!found_.empty()) rest = beyond(rest, found_.back().key, order_);
      if (!read_behind_markers(rest)) {
        known_.found_empty(rest, state());
        break;
      }
      const bytes& next = found_.back().key;
      known_.found_empty(beyond(rest, next, ascends() ? key_order::descending : key_order::ascending), state());
      rest = beyond(rest, next, order_);
      if (size_ > bytes_max) break;
    }
    return std::move(found_);
  }

private:
  [[nodiscard]] bool ascends() const noexcept { return order_ == key_order::ascending; }
  [[nodiscard]] std::uint64_t state() { return snapshot_.snapshot()->GetSequenceNumber(); }

  /// Adds objects until the range ends, or all found ones exceed `bytes_max`. Returns false if it stops earlier, at
  /// more than `skipped_max` markers in a row (0: no limit).
  bool read_until_markers(const key_range& range, std::size_t bytes_max, std::uint64_t skipped_max) {
    if (is_empty(range)) return true;
    const std::string from = key_of(range.from().text());
    const std::string to = range.to().empty() ? std::string(1, object_prefix_end) : key_of(range.to().text());
    const rocksdb::Slice lower{from};
    const rocksdb::Slice upper{to};
    rocksdb::ReadOptions options;
    options.snapshot = snapshot_.snapshot();
    options.iterate_lower_bound = &lower;
    options.iterate_upper_bound = &upper;
    options.max_skippable_internal_keys = skipped_max;
    const std::unique_ptr<rocksdb::Iterator> at{db_.NewIterator(options)};
    for (ascends() ? at->SeekToFirst() : at->SeekToLast(); at->Valid(); ascends() ? at->Next() : at->Prev()) {
      found_.push_back({bytes{at->key().ToStringView().substr(1)}, from_row(bytes{at->value().ToStringView()})});
      size_ += found_.back().key.size() + found_.back().newest.value->size();
      if (size_ > bytes_max) break;
    }
    if (skipped_max != 0 && at->status().IsIncomplete()) return false;
    check(at->status());
    return true;
  }

  /// Adds the first object of the range, and looks only between the known empty ranges. Returns false if there is none.
  bool read_behind_markers(key_range rest) {
    const std::size_t before = found_.size();
    while (!is_empty(rest)) {
      const std::optional<key_range> gap = known_.first_in(rest, order_, state());
      if (!gap) {
        read_until_markers(rest, 0, 0);
        break;
      }
      // An empty `from` or `to` stands for no bound, so nothing lies on that side of the gap.
      std::optional<key_range> below;
      std::optional<key_range> above;
      if (!gap->from().empty()) below.emplace(rest.from(), gap->from());
      if (!gap->to().empty()) above.emplace(gap->to(), rest.to());
      const std::optional<key_range>& first = ascends() ? below : above;
      const std::optional<key_range>& second = ascends() ? above : below;
      if (first) read_until_markers(*first, 0, 0);
      if (found_.size() != before || !second) break;
      rest = *second;
    }
    return found_.size() != before;
  }

  rocksdb::DB& db_;
  key_order order_;
  empty_ranges::scanning known_;  // before the snapshot
  rocksdb::ManagedSnapshot snapshot_;
  std::vector<object> found_;
  std::size_t size_ = 0;
};

std::uint64_t property_of(rocksdb::DB& db, const std::string& name) {
  std::uint64_t value = 0;
  db.GetIntProperty(name, &value);
  return value;
}

std::uint64_t payload_of(const rocksdb::Slice& key, const rocksdb::Slice& row) noexcept {
  return key.size() - 1 + row.size() - std::min(row.size(), row_end{}.size());
}

/// Counts the objects if an earlier release has written the last batch. In a large database, the first objects stand
/// for the rest.
object_tally read_tally(rocksdb::DB& db) {
  if (std::string row; db.Get({}, newest_key, &row).ok()) {
    if (const auto found = object_tally::decode(from_row(bytes{row}).value.value_or(bytes{}))) return *found;
  }
  constexpr std::uint64_t counted_max = std::uint64_t{256} << 20U;
  const std::uint64_t files = property_of(db, rocksdb::DB::Properties::kLiveSstFilesSize);
  const rocksdb::Slice first{&object_prefix, 1};
  object_tally tally;
  const std::unique_ptr<rocksdb::Iterator> at{db.NewIterator({})};
  for (at->Seek(first); at->Valid() && tally.live() < counted_max; at->Next())
    tally.add(payload_of(at->key(), at->value()));
  if (at->Valid()) {
    const rocksdb::Range counted{first, at->key()};
    std::uint64_t size = 0;
    if (db.GetApproximateSizes(&counted, 1, &size).ok() && size != 0) {
      constexpr std::uint64_t steps = 1024;
      const std::uint64_t factor = files * steps / size;
      tally = {tally.objects * factor / steps, tally.payload * factor / steps};
    }
  }
  tally.replaced = files - std::min(files, tally.live());
  return tally;
}

class rocksdb_engine final : public engine {
public:
  enum class access : std::uint8_t { read, write };

  rocksdb_engine(const rocksdb_options& options, access wanted)
      : compactions_max_{std::clamp<std::size_t>(options.compactions_max, 1, compaction_threads_max)} {
    rocksdb::Options open = options_for(options, jobs_);
    open.create_if_missing = wanted == access::write;
    if (wanted == access::write) make_private_directory(options.path);
    std::unique_ptr<rocksdb::DB> opened;
    rocksdb::Status status;
    detail::with_blocked_signals([&] {  // RocksDB starts its threads here
      open.env->IncBackgroundThreadsIfNeeded(static_cast<int>(compactions_max_), rocksdb::Env::HIGH);
      status = wanted == access::write ? open_database(open, options.path, opened)
                                       : open_database_to_read(open, options.path, opened);
    });
    if (is_locked(status)) throw std::system_error{errc::directory_in_use, "RocksDB: " + status.ToString()};
    check(status);
    db_ = std::move(opened);
    tables_ = db_->GetOptions().table_factory;
    unlogged_.disableWAL = true;
    tally_ = read_tally(*db_);
    if (wanted == access::write) fit_compactions();
    if (struct stat about{}; ::stat(options.path.c_str(), &about) == 0) device_ = about.st_dev;
  }

  rocksdb_engine(const rocksdb_engine&) = delete;
  rocksdb_engine& operator=(const rocksdb_engine&) = delete;
  ~rocksdb_engine() override {
    try {
      if (is_unsynced_) rocksdb_engine::sync();
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): the replica's log has these batches
    }
    if (compaction_.is_running()) rocksdb::CancelAllBackgroundWork(db_.get(), false);  // it may wait for a flush
  }

  [[nodiscard]] stored fetch(std::string_view key) const override {
    const auto row = std::make_shared<rocksdb::PinnableSlice>();
    const rocksdb::Status status = get(key_of(key), *row);
    if (status.IsNotFound()) return {};
    check(status);
    const bytes_view view = as_bytes({row->data(), row->size()});
    if (row->size() <= copied_size_max) return from_row(bytes::copy(view));
    return from_row(bytes::over(view, [tables = tables_, row] { row->Reset(); }));
  }

  [[nodiscard]] std::vector<object> read_range(std::string_view from, std::size_t bytes_max) const override {
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> at{db_->NewIterator(options)};
    std::vector<object> found;
    std::size_t size = 0;
    for (at->Seek(key_of(from)); at->Valid() && size <= bytes_max; at->Next()) {
      std::string_view key = at->key().ToStringView();
      if (key.front() != object_prefix) break;
      key.remove_prefix(1);
      found.push_back({bytes{key}, from_row(bytes{at->value().ToStringView()})});
      size += key.size() + found.back().newest.value->size();
    }
    check(at->status());
    return found;
  }

  [[nodiscard]] std::vector<object> read_forwards(const key_range& range, std::size_t bytes_max) const override {
    return range_reader{*db_, empty_, key_order::ascending}.read(range, bytes_max);
  }

  [[nodiscard]] std::vector<object> read_backwards(const key_range& range, std::size_t bytes_max) const override {
    return range_reader{*db_, empty_, key_order::descending}.read(range, bytes_max);
  }

  [[nodiscard]] std::size_t size() const override { return static_cast<std::size_t>(tally().objects); }

  [[nodiscard]] version last_applied() const override {
    rocksdb::PinnableSlice row;
    const rocksdb::Status status = get(newest_key, row);
    if (status.IsNotFound()) return {};
    check(status);
    return from_row(bytes{row.ToString()}).version;
  }

  void write(std::span<const object> changes, const version& newest) override {
    rocksdb::WriteBatch batch;
    std::vector<bytes> with_values;
    for (const object& each : changes) {
      const std::array key{rocksdb::Slice{&object_prefix, 1}, slice_of(each.key)};
      const rocksdb::SliceParts keys{key.data(), 2};
      if (!each.newest.value) {
        check(batch.Delete(keys));
        continue;
      }
      with_values.push_back(each.key);
      const row_end end = row_end_of(each.newest);
      const std::array row{slice_of(*each.newest.value), slice_of(end)};
      check(batch.Put(keys, {row.data(), 2}));
    }
    const object_tally before = tally();
    const object_tally after = tally_after(changes, before);
    const bytes counted = bytes::copy(after.encode());
    check(batch.Put(newest_key,
                    slice_of(counted).ToString() + slice_of(row_end_of({.version = newest, .value = {}})).ToString()));
    const empty_ranges::writing announced{empty_, std::move(with_values)};
    put(batch);
    const std::lock_guard guard{mutex_};  // a full compaction may have ended meanwhile
    tally_ = {after.objects, after.payload, tally_.replaced + after.replaced - before.replaced};
  }

  /// Without a log, a batch is durable once it is in a table.
  void sync() override {
    fit_compactions();
    rocksdb::FlushOptions options;
    options.allow_write_stall = true;  // otherwise this would wait for compactions, also if they lack space
    options.wait = false;
    // A job reports its error before RocksDB records it. A flush that is requested in between would never run.
    while (!jobs_->error().ok() && property_of(*db_, rocksdb::DB::Properties::kNumRunningFlushes) != 0) jobs_->pause();
    jobs_->clear_error();
    needs_flush_ = true;
    check(db_->Resume());
    check(db_->Flush(options));
    while (property_of(*db_, rocksdb::DB::Properties::kNumImmutableMemTable) != 0) check(jobs_->wait());
    needs_flush_ = false;
    is_unsynced_ = false;
  }

  /// Frees the disk space at once, since there may be too little for the next objects beside the old ones. Files go
  /// only when the disk has the end of what was in them.
  void clear() override {
    const rocksdb::Slice begin{&object_prefix, 1};
    const rocksdb::Slice end{&object_prefix_end, 1};
    rocksdb::WriteBatch batch;
    check(batch.DeleteRange(begin, end));
    check(batch.Delete(newest_key));
    put(batch);
    {
      const std::lock_guard guard{mutex_};
      tally_ = {};
    }
    sync();
    compaction_.cancel();
    check(rocksdb::DeleteFilesInRange(db_.get(), db_->DefaultColumnFamily(), &begin, &end));
    check(db_->CompactRange({}, &begin, &end));
    // A background job deletes the tables that it has replaced only after it has reported its end.
    check(db_->PauseBackgroundWork());
    check(db_->ContinueBackgroundWork());
  }

  [[nodiscard]] std::optional<engine_space> report_space() const noexcept override {
    using names = rocksdb::DB::Properties;
    const object_tally known = tally();
    const std::uint64_t files = property_of(*db_, names::kLiveSstFilesSize);
    const std::uint64_t unwritten = property_of(*db_, names::kCurSizeAllMemTables);
    const bool is_compacting = compaction_.is_running() || property_of(*db_, names::kNumRunningCompactions) != 0;
    return engine_space{.device = device_,
                        .objects = known.payload,
                        .files = files,
                        .unwritten = unwritten,
                        .garbage = known.garbage_in(files + unwritten),
                        .compaction = std::min({files + unwritten, known.live(), compaction_bytes_max}),
                        .compacted = is_compacting ? jobs_->compacted() : 0,
                        .is_compacting = is_compacting};
  }

  void reclaim_space() override {
    compaction_.start(*db_, [this, freed = tally().replaced] {
      const std::lock_guard guard{mutex_};
      tally_.replaced -= std::min(tally_.replaced, freed);
    });
  }

private:
  /// A lookup keeps a compaction from deleting the tables that it has replaced. Unlike an iterator, it then leaves them
  /// to the next flush, which a full disk prevents.
  [[nodiscard]] rocksdb::Status get(const rocksdb::Slice& key, rocksdb::PinnableSlice& row) const {
    const std::uint64_t before = jobs_->compactions();
    rocksdb::Status status = db_->Get({}, db_->DefaultColumnFamily(), key, &row);
    if (jobs_->compactions() != before) delete_unused_files(*db_);
    return status;
  }

  [[nodiscard]] object_tally tally() const {
    const std::lock_guard guard{mutex_};
    return tally_;
  }

  /// An unreadable object counts as absent, so that a write can replace it.
  [[nodiscard]] object_tally tally_after(std::span<const object> changes, object_tally counted) const {
    for (const object& each : changes) {
      const std::string key = key_of(each.key.text());
      rocksdb::PinnableSlice row;
      if (get(key, row).ok()) counted.remove(payload_of(key, row));
      if (each.newest.value) counted.add(each.key.size() + each.newest.value->size());
    }
    return counted;
  }

  /// These are RocksDB's default limits.
  [[nodiscard]] bool is_backlogged() const {
    constexpr int level_0_files_max = 36;
    std::string files = "0";
    db_->GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &files);
    return property_of(*db_, rocksdb::DB::Properties::kNumImmutableMemTable) >= 2 ||
           std::stoi(files) >= level_0_files_max;
  }

  void put(rocksdb::WriteBatch& batch) {
    if (needs_flush_ || is_disk_full(jobs_->error())) sync();  // RocksDB does not retry a flush
    is_unsynced_ = true;
    while (is_backlogged()) {
      check(jobs_->wait());
      check(jobs_->take_compaction_error());
    }
    check(db_->Write(unlogged_, &batch));
  }

  /// The replicas keep room on their disk for one compaction. So more run only while each has twice the room it needs.
  void fit_compactions() const {
    if (compactions_max_ == 1) return;
    struct statvfs disk{};
    const std::uint64_t free = ::statvfs(db_->GetName().c_str(), &disk) == 0 ? disk.f_bavail * disk.f_frsize : 0;
    const auto threads =
        static_cast<int>(std::clamp<std::uint64_t>(free / (2 * compaction_bytes_max), 1, compactions_max_));
    if (threads == db_->GetEnv()->GetBackgroundThreads(rocksdb::Env::LOW)) return;
    detail::with_blocked_signals([&] { db_->GetEnv()->SetBackgroundThreads(threads, rocksdb::Env::LOW); });
  }

  const std::size_t compactions_max_;
  const std::shared_ptr<background_jobs> jobs_ = std::make_shared<background_jobs>();
  std::shared_ptr<rocksdb::DB> db_;
  std::shared_ptr<rocksdb::TableFactory> tables_;  // owns the cache; shared with the values that use it
  mutable empty_ranges empty_;
  rocksdb::WriteOptions unlogged_;
  bool needs_flush_ = false;  // the last one has failed
  bool is_unsynced_ = false;
  std::uint64_t device_ = 0;
  mutable std::mutex mutex_;
  object_tally tally_;          // guarded by the mutex
  full_compaction compaction_;  // last, since its thread uses the other members
};

/// Whether a table with a later batch is missing from the manifest. Either that was cut short, or a crash has ended a
/// flush. If the database is in use or cannot be read, opening it reports that.
bool has_later_unlisted_table(const rocksdb_options& options) {
  rocksdb::Options open = options_for(options, std::make_shared<background_jobs>());
  open.create_if_missing = false;
  rocksdb::FileLock* lock = nullptr;
  if (!open.env->LockFile(options.path + "/LOCK", &lock).ok()) return false;
  open.env->UnlockFile(lock).PermitUncheckedError();
  std::unique_ptr<rocksdb::DB> db;
  if (!open_database_to_read(open, options.path, db).ok()) return false;
  std::string row;
  const std::uint64_t listed = db->Get({}, newest_key, &row).ok() ? from_row(bytes{row}).version.seq : 0;
  return std::ranges::any_of(read_unlisted_tables(*db, newest_key),
                             [listed](const std::string& each) { return from_row(bytes{each}).version.seq > listed; });
}

std::shared_ptr<engine> open_even_if_damaged(const rocksdb_options& options) {
  const auto open = [options](rocksdb_engine::access wanted) {
    return std::make_shared<rocksdb_engine>(options, wanted);
  };
  return make_replaceable(options.path, std::bind_front(open, rocksdb_engine::access::write),
                          std::bind_front(open, rocksdb_engine::access::read),
                          std::bind_front(has_later_unlisted_table, options));
}

}  // namespace

std::shared_ptr<engine> open_rocksdb(const rocksdb_options& options) {
  auto opened = open_even_if_damaged(options);
  static_cast<void>(opened->size());  // throws if the database could not be opened
  return opened;
}

std::shared_ptr<const engine> open_rocksdb_to_read(const rocksdb_options& options) {
  return std::make_shared<rocksdb_engine>(options, rocksdb_engine::access::read);
}

rocksdb_store::rocksdb_store(const rocksdb_options& options) : engine_store{open_even_if_damaged(options)} {}

}  // namespace artillery
