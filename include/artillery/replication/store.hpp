#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// One version of an object, as a store keeps it.
struct stored {
  replication::version version;  ///< none if there is no such version
  std::optional<bytes> value;    ///< not set if the object is absent: never written, or erased by `version`
  std::uint32_t checksum = 0;    ///< CRC-32C checksum of the value, as computed by the client that wrote it
};

/// An object in a copy of a store.
struct object {
  bytes key;      ///< any bytes
  stored newest;  ///< the newest version that the copy includes
};

/// Objects of one part of a store, up to a limit.
struct copied_range {
  std::vector<object> objects;      ///< a piece of the part
  std::optional<std::string> rest;  ///< where the rest of the part begins; not set if this is its end
};

class engine_buffer;

/// Stores the objects of a replica. The default store is `memory_store`. To supply another store, derive from this
/// class.
///
/// A store that keeps its objects on disk should be an `engine` instead (artillery/replication/engine.hpp).
///
/// Only one replica can use a store at a time. The replica clears the store when it starts, and before it receives a
/// new copy of the data. After a restart, the replica gets the chain's data from the other replicas. If a store is
/// already in use, a second replica that receives it ends with `errc::invalid_configuration`.
///
/// Threads: the functions of the second group are called one at a time, but not always on the same thread. The
/// functions of the first group are called on any thread at any time, even during a call of the second group. The
/// functions of the first group must never return a partly changed object.
///
/// Versions: an object has at most one committed version, and any number of newer, uncommitted ("dirty") versions. The
/// versions of an object are applied in ascending order of `seq`.
/// If the copy for a new replica fails and starts again, its store may receive the same version twice.
///
/// Reserved keys: if the application uses lifetimes, sessions or large values, the store also receives objects whose
/// keys begin with `reserved_prefix`. Keep them like all others.
///
/// Exceptions: a function that throws should leave the object unchanged. The replica then checks the content of the
/// store, logs the exception with the key, and continues:
/// - A new write is rejected: it does not enter the log, and the object stays unchanged. The client retries the write
///   until its timeout, and then fails with `errc::timed_out`.
/// - A write that is already in the chain's log stays in the replica's memory, and is read from there. Every second,
///   the replica offers the write to the store again, until the store accepts it. A failed commit is handled in the
///   same way.
/// - If the writes kept in memory exceed `replica_config::backlog_bytes_max`, the replica accepts no more writes until
///   the store has accepted some. After `replica_config::failed_after`, the chain drops the replica, unless it is the
///   only one. The replica then clears its store and asks to join again.
/// - The chain also drops the replica if the writes of eight different keys fail in a row.
/// - A read fails with `errc::store_failed`, or another replica answers the read. `replica::try_read` returns
///   `inconclusive`.
/// An object that the store can never accept therefore costs memory at every replica. Reject such objects in `admits`.
/// If the store is full, throw an exception from `apply`.
class store {
public:
  virtual ~store() = default;

  /// @name First group: called on any thread, at any time
  /// @{

  /// Returns the newest version of `key`, committed or not. This function should need only one look-up.
  [[nodiscard]] virtual stored fetch(std::string_view key) const = 0;
  /// Fetches many keys into `into`, which is as long as `keys`. Each object must be consistent, but different objects
  /// may be read at different moments. Override this function if your store can prefetch memory.
  virtual void fetch(std::span<const std::string_view> keys, std::span<stored> into) const {
    for (std::size_t i = 0; i < keys.size(); ++i) into[i] = fetch(keys[i]);
  }
  /// Returns the newest version of `key` whose `seq` is at most `watermark`. If there is no such version, returns an
  /// absent object with a version of none. `watermark` is never below the last committed `seq`.
  [[nodiscard]] virtual stored fetch_at(std::string_view key, std::uint64_t watermark) const = 0;

  /// Checks whether the store accepts `value` for `key`. The head calls this function before a put enters the log. If
  /// the result is an error, the put is rejected. The client receives `errc::too_large` if that is the error, and
  /// `errc::invalid_argument` for any other error. The result must be the same at every replica. For example, it may
  /// depend on the size of the key, but not on the free space.
  [[nodiscard]] virtual std::error_code admits(std::string_view /*key*/, const bytes& /*value*/) const { return {}; }
  /// @}

  /// @name Second group: called one at a time
  /// @{

  /// Adds a version that is newer than all existing versions of `key`. The value may share its memory with other data,
  /// but that memory is not much larger than the value.
  virtual void apply(std::string_view key, const stored& written) = 0;
  /// Commits the version of `key` with this `seq`. Older versions are never requested again. If that version is an
  /// erase and the object has no newer version, the store removes the object.
  virtual void commit(std::string_view key, std::uint64_t seq) = 0;
  /// Calls `apply` and `commit`. The tail uses this function, because it commits each write on arrival. Override this
  /// function if your store can do both with one look-up.
  virtual void apply_committed(std::string_view key, const stored& written) {
    apply(key, written);
    commit(key, written.version.seq);
  }

  /// Returns the number of parts in which the store is copied for a new replica. Writes continue between the copies of
  /// two parts.
  [[nodiscard]] virtual std::size_t parts() const { return 1; }
  /// Returns whether each part can be copied within a few milliseconds. The replica calls this function once, at its
  /// start. If the result is true, the replica copies each part between two messages. If the result is false, the
  /// replica copies on another thread (`replica_options::copies_on`), and keeps new writes in its own memory during the
  /// copy.
  [[nodiscard]] virtual bool has_small_parts() const { return false; }
  /// Returns the objects of one part. For each object, the copy contains the newest version whose `seq` is at most
  /// `watermark`, if that version has a value. An object that exists during the whole copy must be in at least one
  /// part.
  [[nodiscard]] virtual std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const = 0;
  /// Returns the objects of one part, beginning at `from`, which is empty for the first call. Override this function if
  /// a whole part may be too large for memory. The default returns the whole part.
  [[nodiscard]] virtual copied_range copy_range(std::size_t part, std::string_view /*from*/,
                                                std::uint64_t watermark) const {
    return {copy_part(part, watermark), {}};
  }
  /// Removes all objects. Readers on other threads may see the objects for a short time, but the replica does not use
  /// these results.
  virtual void clear() = 0;

  /// Returns whether the store implements `scan`. The replica calls this function once, at its start. If the result is
  /// false, the replica keeps a sorted copy of all keys in its own memory, at about 100 bytes for each.
  [[nodiscard]] virtual bool is_ordered() const { return false; }
  /// Returns the first objects of `range` in this order, each with its newest version, committed or not. That includes
  /// objects whose newest version is an erase that is not committed. Returns at most `count_max` objects, and at least
  /// one if the range has any. This function may be called while `copy_range` runs on another thread.
  [[nodiscard]] virtual std::vector<object> scan(const key_range& /*range*/, key_order /*order*/,
                                                 std::size_t /*count_max*/) const {
    return {};
  }

  /// Returns the number of objects, committed or not. The number is an estimate while writes are in progress.
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// @}

protected:
  store() = default;
  store(const store&) = default;
  store& operator=(const store&) = default;

private:
  friend class store_claim;
  friend class engine_buffer;

  /// Returns what an `engine_store` consists of.
  [[nodiscard]] virtual engine_buffer* buffer() noexcept { return nullptr; }

  /// Records whether a replica uses the store. A copy of the store is a separate store, which no replica uses yet.
  struct mark {
    mark() = default;
    mark(const mark& /*other*/) noexcept {}
    mark& operator=(const mark& /*other*/) noexcept { return *this; }
    std::atomic<bool> is_set{false};
  };
  mark claimed_;
};

}  // namespace artillery::replication
