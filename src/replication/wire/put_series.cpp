#include "replication/wire/put_series.hpp"

#include <cstdint>
#include <vector>

#include "replication/wire/frame_parts.hpp"

namespace artillery::replication {
namespace {

/// A resize plan begins with the same byte, but is too short to be a series (docs/internals/wire-format.md).
constexpr std::uint8_t series_kind = 10;

std::size_t take_series_start(reader& in) noexcept {
  constexpr std::size_t put_size_min = 3;
  return in.take<std::uint8_t>() == series_kind ? in.take_count(series_puts_max, put_size_min) : 0;
}

}  // namespace

bytes encode_series(std::span<const key_value> puts) {
  std::size_t count = 0;
  std::size_t size = 0;
  for (const key_value& each : puts) {
    const std::size_t more = each.key.size() + each.value.size();
    if (count == series_puts_max || (count > 0 && size + more > series_bytes_max)) break;
    ++count;
    size += more;
  }
  std::vector<std::byte> text;
  detail::direct_writer out{text, 1 + (1 + 2 * count) * varint_size_max + size};
  out.put(series_kind).put_varint(count);
  for (const key_value& each : puts.first(count)) {
    out.put_varint(each.key.size()).put_raw(as_bytes(each.key));
    out.put_varint(each.value.size()).put_raw(as_bytes(each.value));
  }
  out.finish();
  return bytes::copy(text);
}

bytes first_of_series(bytes_view plan, std::size_t count) {
  series_reader all = series_reader::open(plan).value();
  std::vector<key_value> first(count);
  for (key_value& each : first) each = all.take();
  return encode_series(first);
}

std::size_t puts_of_series(bytes_view plan) noexcept {
  reader in{plan};
  return take_series_start(in);
}

std::optional<series_reader> series_reader::open(bytes_view plan) noexcept {
  reader in{plan};
  const std::size_t count = take_series_start(in);
  series_reader trial{in};
  for (std::size_t i = 0; i < count; ++i) {
    if (trial.take().key.empty()) return std::nullopt;
  }
  if (count == 0 || !trial.rest_.complete()) return std::nullopt;
  return series_reader{in};
}

key_value series_reader::take() noexcept {
  const bytes_view key = rest_.take_sized(key_size_max);
  const bytes_view value = rest_.take_sized(value_size_limit);
  return {as_text(key), as_text(value)};
}

}  // namespace artillery::replication
