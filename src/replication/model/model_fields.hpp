#pragma once

#include <cstdint>

#include "artillery/replication/key_range.hpp"
#include "artillery/replication/transaction.hpp"
#include "replication/wire/frame_parts.hpp"

// Fields that requests, queries and reserved objects have in common.

namespace artillery::replication {

/// The end of a range may be the key after the longest one.
inline constexpr std::size_t bound_size_max = key_size_max + 1;

inline void put_time(writer& out, duration time) {
  out.put_varint(static_cast<std::uint64_t>(time.count()));
}
inline duration take_time(reader& in) noexcept {
  const std::uint64_t count = in.take_varint();
  if (count <= static_cast<std::uint64_t>((2 * lifetime::time_max).count()))
    return duration{static_cast<duration::rep>(count)};
  in.fail();
  return {};
}

inline void put_session_id(writer& out, session_id session) {
  out.put_varint(static_cast<std::uint64_t>(session));
}
inline session_id take_session_id(reader& in) noexcept {
  return session_id{in.take_varint()};
}

/// Zigzag encoding: small negative numbers are short, too.
inline std::uint64_t zigzag(std::int64_t number) noexcept {
  const auto bits = static_cast<std::uint64_t>(number);
  return number < 0 ? ~(bits << 1U) : bits << 1U;
}
inline void put_signed(writer& out, std::int64_t number) {
  out.put_varint(zigzag(number));
}
inline std::int64_t take_signed(reader& in) noexcept {
  const std::uint64_t bits = in.take_varint();
  return static_cast<std::int64_t>((bits & 1U) != 0 ? ~(bits >> 1U) : bits >> 1U);
}

inline void put_range(writer& out, const key_range& range) {
  out.put_sized(range.from().view()).put_sized(range.to().view());
}
inline key_range take_range(reader& in) {
  bytes from = bytes::copy(in.take_sized(bound_size_max));
  return {std::move(from), bytes::copy(in.take_sized(bound_size_max))};
}

/// Reads an enumerator, of which `last` is the highest.
template <class Enum>
Enum take_enum(reader& in, Enum last) noexcept {
  const auto raw = in.take<std::uint8_t>();
  if (raw <= static_cast<std::uint8_t>(last)) return static_cast<Enum>(raw);
  in.fail();
  return Enum{};
}

/// Reads a sized field as a slice of `whole`, which contains what `in` reads.
inline bytes take_slice(reader& in, const bytes& whole, std::size_t size_max) noexcept {
  const bytes_view part = in.take_sized(size_max);
  return part.empty() ? bytes{} : slice_of(whole, part);
}

}  // namespace artillery::replication
