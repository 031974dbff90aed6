#include "rocksdb_machine.hpp"

#include <endian.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>
#include <mutex>
#include <stdexcept>

namespace example {
namespace {

using rocksdb::Slice;
using rocksdb::Status;

constexpr std::string_view index_key = "\xff/artillery/index";
constexpr std::string_view history_key = "\xff/artillery/history";

bool is_reserved(const Slice& key) {
  return key == index_key || key == history_key;
}

std::optional<std::string> read_row(rocksdb::DB& db, std::string_view key) {
  std::string value;
  const Status status = db.Get({}, key, &value);
  if (status.IsNotFound()) return std::nullopt;
  check(status);
  return value;
}

/// RocksDB verifies the checksum of each block that it reads.
void verify_rows(rocksdb::DB& db, replication::snapshot_reader& in) {
  const std::unique_ptr<rocksdb::Iterator> row{db.NewIterator({})};
  for (row->SeekToFirst(); row->Valid(); row->Next()) in.report_progress();
  check(row->status());
}

/// Collects entries in one batch. An invalid entry must not reach `DB::Write`, which would fail at every node.
struct batch_collector final : rocksdb::WriteBatch::Handler {
  /// Adds the whole entry, or nothing.
  bool add(std::string_view entry) {
    if (entry.empty()) return true;  // of an adoption, or of a transaction that has thrown
    all.SetSavePoint();
    const bool is_valid = rocksdb::WriteBatch{std::string{entry}}.Iterate(this).ok();
    check(is_valid ? all.PopSavePoint() : all.RollbackToSavePoint());
    return is_valid;
  }
  Status PutCF(std::uint32_t family, const Slice& key, const Slice& value) override {
    return family != 0 || is_reserved(key) ? Status::NotSupported() : all.Put(key, value);
  }
  Status DeleteCF(std::uint32_t family, const Slice& key) override {
    return family != 0 || is_reserved(key) ? Status::NotSupported() : all.Delete(key);
  }
  // The base class refuses all other changes, but would ignore these.
  Status SingleDeleteCF(std::uint32_t, const Slice&) override { return Status::NotSupported(); }
  Status MergeCF(std::uint32_t, const Slice&, const Slice&) override { return Status::NotSupported(); }

  rocksdb::WriteBatch all;
};

/// Hashes eight bytes per step. Unlike `std::hash`, it gives the same result on all platforms.
std::uint64_t add_to_hash(std::uint64_t hash, const Slice& data) {
  const auto mix = [&hash](std::uint64_t word) { hash = std::rotl((hash ^ word) * 0x9e3779b97f4a7c15, 29); };
  mix(data.size());
  std::size_t at = 0;
  for (std::uint64_t word = 0; at + sizeof word <= data.size(); at += sizeof word) {
    std::memcpy(&word, data.data() + at, sizeof word);
    mix(le64toh(word));
  }
  for (; at < data.size(); ++at) mix(static_cast<unsigned char>(data[at]));
  return hash;
}

}  // namespace

void check_key(std::string_view key) {
  if (is_reserved(key)) throw std::invalid_argument{"this key is reserved for the state machine: use another one"};
}

rocksdb_machine::rocksdb_machine(const std::filesystem::path& path, machine_options options)
    : folder_{path}, options_{options} {
  if (!folder_.is_empty())
    check_existing_data();
  else if (options.adopts)
    throw std::runtime_error{path.string() + " has no database to adopt: correct the path, or omit --adopt"};
  reopen(false);
}

/// To the log, a database without an index looks empty. So a snapshot of another node would replace it.
void rocksdb_machine::check_existing_data() const {
  const std::unique_ptr<rocksdb::DB> found = folder_.open_to_read();
  if (read_row(*found, index_key)) return;
  folder_.check_options();
  const std::unique_ptr<rocksdb::Iterator> row{found->NewIterator({})};
  row->SeekToFirst();
  while (row->Valid() && is_reserved(row->key())) row->Next();
  check(row->status());
  if (row->Valid() && !options_.adopts)
    throw std::runtime_error{folder_.path().string() + " has data that was never replicated. Start with --adopt to " +
                             "begin a new cluster with it, or move it away to join a cluster"};
}

std::optional<std::string> rocksdb_machine::get(std::string_view key) const {
  check_key(key);
  const std::shared_lock lock{reopening_};
  if (applied_ < readable_from_) throw std::runtime_error{"the database is recovering: retry, or use another node"};
  return read_row(db(), key);
}

void rocksdb_machine::apply(std::span<const replication::committed_entry> entries,
                            std::vector<artillery::bytes>& results) {
  batch_collector changes;
  for (const replication::committed_entry& entry : entries)
    results.emplace_back(changes.add(entry.data.text()) ? "" : "invalid write batch");
  check(changes.all.Put(index_key, std::to_string(entries.back().index)));
  check_intact(db().Write({}, &changes.all));  // no fsync: the log keeps the entries until `sync`
  applied_ = entries.back().index;
}

bool rocksdb_machine::sync() {
  check(db().SyncWAL());
  return true;
}

void rocksdb_machine::write_snapshot(replication::snapshot_writer& out) {
  rocksdb::Checkpoint* created = nullptr;
  check(rocksdb::Checkpoint::Create(&db(), &created));
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint{created};
  // This links the tables, and copies the short write-ahead log. A flush could have to wait for compactions.
  constexpr std::uint64_t never_flush = std::numeric_limits<std::uint64_t>::max();
  check(checkpoint->CreateCheckpoint(std::filesystem::absolute(out.folder()), never_flush));
}

void rocksdb_machine::load_snapshot(std::uint64_t index, replication::snapshot_reader& in) {
  std::unique_ptr<rocksdb::DB> staged = folder_.stage(in.folder(), [&] { in.report_progress(); });
  // The log's checksums miss damage from before the checkpoint. With no data to lose, the next digest is soon enough.
  if (applied_ != 0 || !options_.has_digests) verify_rows(*staged, in);
  check(staged->Put({}, index_key, std::to_string(index)));
  check(staged->Delete({}, history_key));  // it belongs to the node that made the checkpoint
  check(staged->SyncWAL());
  staged.reset();
  reopen(true);
  is_damaged_ = false;
}

std::optional<std::uint64_t> rocksdb_machine::compute_digest(replication::digest_context& context) {
  if (!options_.has_digests) return std::nullopt;
  rocksdb::ReadOptions scan;
  scan.fill_cache = false;
  scan.readahead_size = std::size_t{2} << 20U;
  const std::unique_ptr<rocksdb::Iterator> row{db().NewIterator(scan)};
  context.resume_applying();  // an iterator sees no later writes
  std::uint64_t hash = 1;
  for (row->SeekToFirst(); row->Valid(); row->Next()) {
    context.report_progress();
    if (!is_reserved(row->key())) hash = add_to_hash(add_to_hash(hash, row->key()), row->value());
  }
  check_intact(row->status());
  return hash;
}

std::optional<std::string> rocksdb_machine::stored_history_id() {
  return read_row(db(), history_key).value_or("");
}

void rocksdb_machine::store_history_id(const std::string& id) {
  check(db().Put({}, history_key, id));
}

bool rocksdb_machine::recover_after_exception() {
  if (is_damaged_) return false;  // the log fetches a snapshot
  reopen(false);                  // after an error such as a full disk, RocksDB refuses all writes until then
  return true;
}

void rocksdb_machine::reopen(bool switches_to_staged) {
  const std::unique_lock lock{reopening_};
  readable_from_ = std::max(readable_from_, applied_.load());
  db_.reset();
  if (switches_to_staged) folder_.switch_to_staged();
  std::unique_ptr<rocksdb::DB> opened = folder_.open();
  applied_ = std::stoull(read_row(*opened, index_key).value_or("0"));
  db_ = std::move(opened);
}

rocksdb::DB& rocksdb_machine::db() const {
  if (!db_) throw std::runtime_error{"the database is closed after an error: see `artillery status`"};
  return *db_;
}

void rocksdb_machine::check_intact(const Status& status) {
  if (status.IsCorruption()) is_damaged_ = true;
  check(status);
}

}  // namespace example
