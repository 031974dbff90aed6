#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "artillery/replication/engine.hpp"

namespace artillery {

/// Options of a `rocksdb_store`.
struct rocksdb_options {
  /// Directory of the database. It is created if its parent exists. Each replica needs its own. Do not use the
  /// directory of the replica or the node itself. Opening it removes the rights of all users but its owner.
  std::string path;
  /// Memory for parts of files that were read recently, also for their index.
  std::size_t cache_bytes = std::size_t{64} << 20U;
  /// Size of one buffer for what was written recently. RocksDB needs up to three times as much.
  std::size_t write_buffer_bytes = std::size_t{64} << 20U;
  /// Number of files that stay open, at least 20. With 0 (default), it is half of the process's limit (`ulimit -n`).
  /// Set it if a process has several stores.
  std::size_t open_files_max = 0;
  /// Number of compactions that all stores of the process may run at a time, and likewise of flushes. Each store runs
  /// one at most, so give them all the smaller of their number and that of the cores. Fewer run unless the disk
  /// has 4 GiB free for each. With more than 1, the store sets the threads of RocksDB's default environment.
  std::size_t compactions_max = 1;
};

/// Store of a replica that keeps its objects in RocksDB, for data larger than memory. Pass it to a `replica` with
/// `replica_options::directory`, or to a node (`node_config::objects`).
///
/// RocksDB writes no log of its own here, since the replica has one.
///
/// If the database is damaged, the replica moves its files to a folder `damaged-<number>` in `path`, and gets a new
/// copy. A truncated `MANIFEST` counts as damage only if the replica's log lacks the missing writes. No table is
/// deleted in that case.
class rocksdb_store final : public replication::engine_store {
public:
  /// Opens the database. Throws `std::system_error`: with `errc::directory_in_use` if another process or object uses
  /// it, or with an error of the system. The replica handles damage when it starts.
  explicit rocksdb_store(const rocksdb_options& options);
};

/// Returns the engine of a `rocksdb_store`, for `replication::check_engine` or an `engine` of your own around it.
/// Throws like the constructor of `rocksdb_store`, and also with `errc::damaged_data`.
[[nodiscard]] std::shared_ptr<replication::engine> open_rocksdb(const rocksdb_options& options);

/// Opens an existing database for `back_up_directory`, also after a crash. It changes no file, and takes no lock, so no
/// replica may use the database meanwhile. Throws like `open_rocksdb`.
[[nodiscard]] std::shared_ptr<const replication::engine> open_rocksdb_to_read(const rocksdb_options& options);

}  // namespace artillery
