#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "artillery/replication/store.hpp"

namespace artillery::replication {

/// Default store of a replica. The store keeps all objects in memory, and loses them when the process ends.
///
/// An object needs memory for its key, its value and about 40 more bytes. Values of up to `inline_value_size_max`
/// bytes are copied next to their keys, into pages of up to 8 KiB. Such a value keeps its page alive once it is read:
/// call `bytes::compact` on one that you keep for long. Larger values are not copied: the store shares their memory.
/// Older versions of an object need memory only while they exist.
///
/// Thread safety: as described for `store`. Readers and the writer synchronise with spin locks, which are held only
/// briefly. The locks make no system call, unless the thread that holds a lock was preempted.
class memory_store final : public store {
public:
  /// Maximum size in bytes of a value that is copied next to its key. Copying a value of this size is cheaper than an
  /// allocation.
  static constexpr std::size_t inline_value_size_max = 1024;

  /// Hashes keys with a random secret, so that an attacker cannot choose keys that collide.
  memory_store();
  /// Hashes keys with the secret `hash_key`, for runs that must be reproducible.
  explicit memory_store(std::uint64_t hash_key);
  memory_store(const memory_store&) = delete;
  memory_store& operator=(const memory_store&) = delete;
  /// Frees the objects. Values that were read stay valid.
  ~memory_store() override;

  [[nodiscard]] stored fetch(std::string_view key) const override;
  /// Fetches many keys, and overlaps the memory accesses of up to 16 keys. `into` must be as long as `keys`.
  void fetch(std::span<const std::string_view> keys, std::span<stored> into) const override;
  [[nodiscard]] stored fetch_at(std::string_view key, std::uint64_t watermark) const override;

  [[nodiscard]] std::size_t parts() const override;
  [[nodiscard]] bool has_small_parts() const override { return true; }
  [[nodiscard]] std::vector<object> copy_part(std::size_t part, std::uint64_t watermark) const override;
  void clear() override;
  [[nodiscard]] bool is_ordered() const override { return true; }
  /// Call it only on the thread that writes.
  [[nodiscard]] std::vector<object> scan(const key_range& range, key_order order, std::size_t count_max) const override;

  void apply(std::string_view key, const stored& written) override;
  void commit(std::string_view key, std::uint64_t seq) override;
  void apply_committed(std::string_view key, const stored& written) override;

  [[nodiscard]] std::size_t size() const noexcept override;
  /// Returns the bytes of all keys and values, including versions that are not committed yet. May be called on any
  /// thread.
  [[nodiscard]] std::size_t bytes_held() const noexcept;
  /// Sets the number of bytes, as `bytes_held` counts them, above which `admits` refuses objects (0: no limit). The
  /// store calls `changed` when it first refuses an object, and when a tenth of the limit is free again. `changed` must
  /// not throw, nor use the store. Call this function before the store is used.
  void limit(std::size_t bytes_max, std::function<void(bool is_full)> changed = {});
  [[nodiscard]] std::error_code admits(std::string_view key, const bytes& value) const override;

private:
  friend class direct_store;

  struct table;
  std::unique_ptr<table> table_;
};

}  // namespace artillery::replication
