#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// The disk space of an `engine`, in bytes. Estimates are enough.
struct engine_space {
  std::uint64_t device = 0;      ///< `st_dev` of its files. Their sizes count if the replica's log is on that device.
  std::uint64_t objects = 0;     ///< all keys and values, uncompressed; `store_bytes_max` limits this
  std::uint64_t files = 0;       ///< on disk, without `compacted`
  std::uint64_t unwritten = 0;   ///< by which the next `sync` enlarges the files
  std::uint64_t garbage = 0;     ///< the part of `files` and `unwritten` that `reclaim_space` would free
  std::uint64_t compaction = 0;  ///< temporary space that a compaction needs; the replica keeps it free
  std::uint64_t compacted = 0;   ///< the part of `compaction` that is in use now
  bool is_compacting = false;    ///< whether a compaction is in progress
};

/// A storage engine that keeps the objects of a replica on disk, such as LMDB or RocksDB. To connect your engine,
/// derive from this class, and pass it to the replica in an `engine_store`.
///
/// The engine holds committed objects only. The replica keeps newer versions in memory, and its log on disk
/// (`replica_options::directory`, which is required). So an engine needs no log of its own, and no sync for each write.
/// After a restart, the replica continues from `last_applied`, and adds what is missing from its log.
///
/// If the application uses lifetimes, sessions or large values, the engine also receives objects whose keys begin with
/// `reserved_prefix`. Keep them like all others.
///
/// Threads: the functions of the first group are called on any thread at any time, even during a call of the second
/// group. They must never return a partly written batch. The functions of the second group are called one at a time, on
/// a thread that the replica starts, or on `replica_options::copies_on`.
///
/// Exceptions: if a function of the second group throws, the replica tries again after a second if the disk is full
/// (`std::system_error` with `std::errc::no_space_on_device` or the system's `EDQUOT`). After any other exception, the
/// replica logs its text and ends with `errc::store_failed`. The rest of the chain continues. A read that throws fails
/// with `errc::store_failed`, or another replica answers it. Find out how your engine reports a full disk: LMDB often
/// reports an input/output error.
///
/// Damage: if stored data is corrupt or unreadable, throw `std::system_error` with `errc::damaged_data`. In a chain
/// whose view can change, the replica does not end then. It leaves the chain, and gets a new copy from an intact
/// replica. After damage at the start, it fills a new engine from its own log if that has all objects. A damaged
/// replica sends no copy to a new one.
class engine {
public:
  virtual ~engine() = default;

  /// @name First group: called on any thread, at any time
  /// @{

  /// Returns the object at `key`. If there is none, returns an empty `stored`. A value may use memory of the engine
  /// (`bytes::over`). Users may keep many values for any time, also after the object was changed and the engine was
  /// destroyed. If another node reads the object, the replica's other work waits for this call.
  [[nodiscard]] virtual stored fetch(std::string_view key) const = 0;
  /// Returns objects in ascending order of their keys, beginning with the first key that is not less than `from`. All
  /// objects are of the same moment. Stops when keys and values exceed `bytes_max`, but returns at least one object if
  /// there is any.
  [[nodiscard]] virtual std::vector<object> read_range(std::string_view from, std::size_t bytes_max) const = 0;
  /// Like `read_range`, but returns only objects of `range`. Scans call this function. The default calls `read_range`.
  /// Override it if keys behind the range cost time, as the deletion markers of an LSM tree do.
  [[nodiscard]] virtual std::vector<object> read_forwards(const key_range& range, std::size_t bytes_max) const;
  /// Like `read_range`, but returns objects of `range` in descending order, beginning with the last one. The default
  /// reads the whole range with `read_range`. Override this function to make reverse scans fast.
  [[nodiscard]] virtual std::vector<object> read_backwards(const key_range& range, std::size_t bytes_max) const;
  /// Checks whether the engine accepts `value` for `key`, as `store::admits` does.
  [[nodiscard]] virtual std::error_code admits(std::string_view /*key*/, const bytes& /*value*/) const { return {}; }
  /// Returns the number of objects. An estimate is enough.
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// @}

  /// @name Second group: called one at a time
  /// @{

  /// Returns `newest` of the last batch whose effects the engine has. Returns a version of none if it has no batch, or
  /// if `clear` was called since.
  [[nodiscard]] virtual version last_applied() const = 0;
  /// Writes a batch in one transaction: the new objects, in ascending order of their keys, and `newest`. An object
  /// without a value is to be erased. After a crash, the engine has the whole batch and all earlier ones, or nothing of
  /// this batch. The batch need not be durable yet.
  /// The same batch may come again, after a crash or after `sync` has failed. `changes` may be empty.
  /// While a replica receives all data anew, `newest` is none. Such batches are parts of a bulk load.
  virtual void write(std::span<const object> changes, const version& newest) = 0;
  /// Makes all batches durable. Called before the replica deletes an old part of its log: after about every 64 MiB
  /// of log, and more often when disk space is low.
  virtual void sync() = 0;
  /// Moves damaged files out of use, and continues as an empty engine. It must keep the files: they may be the last
  /// copy. Called after `errc::damaged_data`. The default returns false, for "not supported". A running replica then
  /// calls `clear`, and one that starts ends with an error.
  [[nodiscard]] virtual bool set_files_aside() { return false; }
  /// Removes all objects, and `newest`.
  virtual void clear() = 0;
  /// @}

  /// @name Optional: disk space
  /// @{

  /// Returns the space that the engine uses and needs, so that the replica refuses writes before the disk is full.
  /// Belongs to the first group, and must not wait for the disk. The default returns nothing.
  /// The replica also enforces `store_bytes_max` with it. A write counts only once it reaches the engine, so a burst
  /// can exceed that limit by the writes in flight plus `replica_config::backlog_bytes_max`.
  [[nodiscard]] virtual std::optional<engine_space> report_space() const noexcept { return std::nullopt; }
  /// Frees the space of erased and overwritten objects, preferably in the background. Belongs to the second group.
  /// Called after `sync` if space is short, and `report_space` shows enough garbage.
  virtual void reclaim_space() {}
  /// @}

protected:
  engine() = default;
  engine(const engine&) = default;
  engine& operator=(const engine&) = default;
};

/// Bytes that follow a value in the rows of an engine that maps keys to plain bytes: version and checksum.
using row_end = std::array<std::byte, 20>;
/// Returns the end of the row for `written`. The row is the value, followed by this end.
[[nodiscard]] row_end row_end_of(const stored& written) noexcept;
/// Returns the object in a row. The value shares the memory of `row`. Throws `std::system_error` with
/// `errc::damaged_data` if the row is too short.
[[nodiscard]] stored from_row(const bytes& row);

class engine_buffer;

/// Store that keeps its objects in an `engine`, for data larger than memory and for databases that replicate their own
/// data. Recently written objects stay in memory until the engine has them.
class engine_store : public store {
public:
  /// Shares the ownership of the engine. Nothing else may write to it.
  explicit engine_store(std::shared_ptr<engine> behind);
  engine_store(const engine_store&) = delete;
  engine_store& operator=(const engine_store&) = delete;
  /// Gives up its share of the engine.
  ~engine_store() override;

  [[nodiscard]] stored fetch(std::string_view key) const override;
  using store::fetch;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const override;
  [[nodiscard]] std::error_code admits(std::string_view key, const bytes& value) const override;
  void apply(std::string_view key, const stored& written) override;
  void commit(std::string_view key, std::uint64_t seq) override;
  void apply_committed(std::string_view key, const stored& written) override;
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override;
  [[nodiscard]] copied_range copy_range(std::size_t part, std::string_view from,
                                        std::uint64_t watermark) const override;
  void clear() override;
  [[nodiscard]] bool is_ordered() const override { return true; }
  [[nodiscard]] std::vector<object> scan(const key_range& range, key_order order, std::size_t count_max) const override;
  [[nodiscard]] std::size_t size() const override;

private:
  [[nodiscard]] engine_buffer* buffer() noexcept override { return buffer_.get(); }

  std::unique_ptr<engine_buffer> buffer_;
};

}  // namespace artillery::replication
