#pragma once

#include <algorithm>
#include <utility>

#include "base/codec/cursor.hpp"
#include "replication/wire/message.hpp"

// Common parts of the frames' bodies, for the files that encode and decode them.

namespace artillery::replication {

using detail::reader;
using detail::writer;

/// Begins a frame that is sent often. `size_max`: of the header after what this function writes.
inline detail::direct_writer begin_directly(frame& out, frame_kind kind, std::uint64_t epoch, std::size_t size_max) {
  out.clear();
  detail::direct_writer header{out.header, frame_header_size + size_max};
  header.put(static_cast<std::uint8_t>(kind)).put(0).put(0).put(0).put_u64(epoch);
  return header;
}

inline writer begin(frame& out, frame_kind kind, std::uint64_t epoch) {
  begin_directly(out, kind, epoch, 0);
  return writer{out.header};
}

inline reader body_of(bytes_view in) noexcept {
  reader body{in};
  static_cast<void>(body.take_raw(frame_header_size));
  return body;
}

inline void put_version(writer& out, const version& v) {
  out.put_varint(v.epoch).put_varint(v.seq);
}
inline void put_version(detail::direct_writer& out, const version& v) noexcept {
  out.put_varint(v.epoch).put_varint(v.seq);
}
inline version take_version(reader& in) noexcept {
  const std::uint64_t epoch = in.take_varint();
  const std::uint64_t seq = in.take_varint();
  return {epoch, seq};
}

inline reply_status take_status(reader& in) noexcept {
  const auto raw = in.take<std::uint8_t>();
  if (raw > reply_status_max) in.fail();
  return static_cast<reply_status>(raw);
}

inline constexpr std::size_t varint_size_max = 10;
/// Maximum size of the outcome of a plan, with room for later releases.
inline constexpr std::size_t outcome_size_limit = std::size_t{128} << 10U;

/// Copies a key and a small value into one block of memory.
inline void copy_both(bytes_view key, bytes_view value, bytes& key_out, bytes& value_out) {
  bytes_buffer both{key.size() + value.size()};
  std::copy(value.begin(), value.end(), std::copy(key.begin(), key.end(), both.data()));
  value_out = both.share(key.size(), value.size());
  key_out = std::move(both).freeze(key.size());
}

/// Returns `part`, which was read from the frame `whole`, as a slice of that frame.
inline bytes slice_of(const bytes& whole, bytes_view part) noexcept {
  return whole.slice(static_cast<std::size_t>(part.data() - whole.data()), part.size());
}

}  // namespace artillery::replication
