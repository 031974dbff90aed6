// A state machine whose entries are RocksDB write batches, and whose snapshots are checkpoints.
#pragma once

#include <artillery/replication/state_machine.hpp>
#include <atomic>
#include <shared_mutex>

#include "database.hpp"

namespace example {

namespace replication = artillery::replication;

/// Throws `std::invalid_argument` for the two keys in which the state machine stores its index and its history id.
void check_key(std::string_view key);

struct machine_options {
  bool adopts = false;      ///< expects an existing database; otherwise, one of another program is refused
  bool has_digests = true;  ///< each digest reads the whole database
};

class rocksdb_machine final : public replication::state_machine {
public:
  /// Opens or creates the database. If it refuses the database, it throws, and changes no file.
  explicit rocksdb_machine(const std::filesystem::path& path, machine_options options = {});

  /// Reads the local copy, on any thread. After a barrier, the read is linearizable.
  [[nodiscard]] std::optional<std::string> get(std::string_view key) const;
  /// Any thread may call this, too.
  std::uint64_t last_applied() override { return applied_; }

  void apply(std::span<const replication::committed_entry> entries, std::vector<artillery::bytes>& results) override;
  bool sync() override;
  void write_snapshot(replication::snapshot_writer& out) override;
  void load_snapshot(std::uint64_t index, replication::snapshot_reader& in) override;
  std::optional<std::uint64_t> compute_digest(replication::digest_context& context) override;
  std::optional<std::string> stored_history_id() override;
  void store_history_id(const std::string& id) override;
  bool recover_after_exception() override;

private:
  void check_existing_data() const;
  void reopen(bool switches_to_staged);
  [[nodiscard]] rocksdb::DB& db() const;
  /// Like `check`, and remembers damage.
  void check_intact(const rocksdb::Status& status);

  database_folder folder_;
  machine_options options_;
  /// Keeps `get` out during `reopen`. The log itself never overlaps a load or a recovery with another call.
  mutable std::shared_mutex reopening_;
  std::unique_ptr<rocksdb::DB> db_;  ///< null after `reopen` has failed
  std::uint64_t readable_from_ = 0;  ///< highest index before a `reopen`, which an earlier barrier may have promised
  std::atomic<std::uint64_t> applied_ = 0;
  std::atomic<bool> is_damaged_ = false;
};

}  // namespace example
