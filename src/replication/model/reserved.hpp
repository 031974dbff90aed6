#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/figures.hpp"
#include "artillery/replication/key_range.hpp"
#include "artillery/replication/store.hpp"
#include "artillery/replication/transaction.hpp"

// The objects under `reserved_prefix` (docs/internals/storage-format.md, "Reserved keys"). They are ordinary
// objects, so every store, disk, backup and older replica keeps them. Their times are those of the chain's clock: see
// `chain_clock`.

namespace artillery::replication {

/// The byte after the prefix.
enum class reserved_kind : char {
  batch = 'b',
  clock = 'c',
  epochs = 'e',
  terms = 'k',
  size = 'n',
  piece = 'p',
  session = 's',
  window = 'w'
};

[[nodiscard]] inline bool is_reserved(std::string_view key) noexcept {
  return key.starts_with(reserved_prefix);
}
[[nodiscard]] inline bool is_reserved(std::string_view key, reserved_kind kind) noexcept {
  return key.size() > reserved_prefix.size() && key[reserved_prefix.size()] == static_cast<char>(kind) &&
         is_reserved(key);
}
[[nodiscard]] inline bool is_terms_key(std::string_view key) noexcept {
  return is_reserved(key, reserved_kind::terms);
}
/// The key of the chain's `chain_size`.
inline constexpr std::string_view chain_size_key =
    "\xff\xff"
    "artillery/n";
/// Returns the prefix, the kind, and `rest`.
[[nodiscard]] bytes reserved_key(reserved_kind kind, std::string_view rest = {});
[[nodiscard]] bytes session_key(session_id session);
[[nodiscard]] bytes piece_key(session_id upload, std::uint64_t index);
/// Returns the key of the batch of the replicated log that begins with this entry.
[[nodiscard]] bytes batch_key(std::uint64_t first);
/// Returns the session of a key that `session_key` made, otherwise none.
[[nodiscard]] session_id session_of_key(std::string_view key) noexcept;

/// Prefix of the entries in the queues of locks (`lock_waiter`). They are not reserved, since clients write them, also
/// at older heads. They follow the reserved keys directly, so a walk passes over both at once.
inline constexpr std::string_view lock_queue_prefix =
    "\xff\xff"
    "artillery0";
/// Whether scans and watches of this range show entries of these queues. Only ranges within the prefix do.
[[nodiscard]] inline bool shows_lock_queues(const key_range& range) noexcept {
  return range.from().text().starts_with(lock_queue_prefix) && range.to().text().starts_with(lock_queue_prefix);
}
/// Returns the range of the entries that wait for this lock.
[[nodiscard]] key_range lock_queue_of(std::string_view lock);
[[nodiscard]] bytes lock_entry_key(const key_range& queue, std::uint64_t ticket, session_id session);
/// `key` must be in the range of the queue.
[[nodiscard]] std::uint64_t ticket_of(const key_range& queue, std::string_view key) noexcept;

/// What ends an object, and what ends with it. The terms hold only while they have the version of their object: a head
/// of an older release overwrites objects, but not their terms.
struct object_terms {
  duration deadline{};  ///< 0: none
  session_id session = session_id::none;
  session_id pieces = session_id::none;  ///< the upload of its large value

  [[nodiscard]] bool is_endless() const noexcept { return deadline == duration{0} && session == session_id::none; }
  [[nodiscard]] bool is_none() const noexcept { return is_endless() && pieces == session_id::none; }
};

/// A client's session, or the pieces of a large value.
struct session_terms {
  duration deadline{};      ///< 0: none, for the pieces of a value that is in use
  duration time_to_live{};  ///< 0: it cannot be renewed, and takes no more objects
  node_id member{};
  std::uint64_t piece_size = 0;  ///< 0: it is no upload
  std::uint64_t pieces = 0;      ///< all pieces have lower indexes
};

struct clock_reading {
  std::uint64_t keeper = 0;  ///< epoch in which the head that wrote this became the head
  duration time{};
};

/// The value of an object that stands for a large value.
struct large_value {
  session_id upload = session_id::none;
  std::uint64_t size = 0;
  std::uint64_t piece_size = 0;
};

[[nodiscard]] bytes encode_row(const object_terms& row);
[[nodiscard]] bytes encode_row(const session_terms& row);
[[nodiscard]] bytes encode_row(const clock_reading& row);
[[nodiscard]] bytes encode_row(const large_value& row);
[[nodiscard]] bytes encode_row(const chain_size& row);
/// Returns the terms of this version of an object, which consist only of a deadline. With 0, they have no value.
[[nodiscard]] object terms_object(std::string_view key, const version& of, duration deadline);
// Later releases may append fields to the first four.
[[nodiscard]] std::optional<chain_size> decode_chain_size(bytes_view in);
[[nodiscard]] std::optional<object_terms> decode_object_terms(bytes_view in) noexcept;
[[nodiscard]] std::optional<session_terms> decode_session_terms(bytes_view in) noexcept;
[[nodiscard]] std::optional<clock_reading> decode_clock_reading(bytes_view in) noexcept;
[[nodiscard]] std::optional<large_value> decode_large_value(bytes_view in) noexcept;

/// Whether a full disk or engine refuses writes of this key. Sessions, the clock and the log's bounds do not count:
/// erasing, holding a lock and trimming need them.
[[nodiscard]] inline bool is_data(std::string_view key) noexcept {
  return !is_reserved(key) || is_reserved(key, reserved_kind::piece) || is_reserved(key, reserved_kind::batch);
}

}  // namespace artillery::replication
