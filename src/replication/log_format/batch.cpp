#include "replication/log_format/batch.hpp"

#include <algorithm>
#include <utility>

#include "artillery/replication/log_types.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::replication::machines {

namespace {

constexpr std::size_t batch_checksum_size = 4;
constexpr std::size_t batch_header_size = batch_checksum_size + 6 * sizeof(std::uint64_t);

/// Returns 0 if they are malformed.
std::uint64_t count_packed(bytes_view packed) noexcept {
  detail::reader in{packed};
  std::uint64_t count = 0;
  for (; in.left() > 0 && count < batch_entries_max; ++count) static_cast<void>(in.take_sized(entry_size_max));
  return in.complete() ? count : 0;
}

}  // namespace

bool batch::continues(const position& end) const noexcept {
  const std::uint64_t epoch = end.index == previous.index ? previous.epoch : last.epoch;
  return holds(end.index + 1) && (end.log == 0 || end.log == last.log) && (end.epoch == 0 || end.epoch == epoch);
}

std::vector<committed_entry> batch::entries_from(std::uint64_t index) const {
  std::vector<committed_entry> entries;
  entries.reserve(static_cast<std::size_t>(last.index - previous.index));
  detail::reader in{encoded.view().subspan(batch_header_size)};
  for (std::uint64_t next = first(); in.left() > 0; ++next) {
    const std::size_t size = in.take_sized(entry_size_max).size();
    if (next >= index) entries.push_back({next, encoded.slice(encoded.size() - in.left() - size, size)});
  }
  return entries;
}

bytes pack_entries(std::span<const bytes> entries) {
  constexpr std::size_t length_size_max = 5;
  std::size_t size_max = 0;
  for (const bytes& each : entries) size_max += length_size_max + each.size();
  bytes_buffer packed{size_max};
  std::byte* end = packed.data();
  std::vector<std::byte> length;
  for (const bytes& each : entries) {
    length.clear();
    detail::writer{length}.put_varint(each.size());
    end = std::ranges::copy(each.view(), std::ranges::copy(length, end).out).out;
  }
  return packed.share(0, static_cast<std::size_t>(end - packed.data()));
}

std::optional<batch> make_batch(const position& previous, std::uint64_t epoch, const batch_origin& origin,
                                bytes_view packed) {
  const std::uint64_t count = count_packed(packed);
  if (count == 0) return std::nullopt;
  std::vector<std::byte> header;
  header.reserve(batch_header_size);
  detail::writer out{header};
  out.put(std::uint32_t{0}).put(previous.log).put(previous.epoch).put(previous.index).put(epoch);
  out.put(origin.submitter).put(origin.number);
  out.patch_u32(0, detail::crc32c(packed, detail::crc32c(bytes_view{header}.subspan(batch_checksum_size))));
  bytes_buffer encoded{header.size() + packed.size()};
  std::ranges::copy(packed, std::ranges::copy(header, encoded.data()).out);
  return batch{previous, {previous.log, epoch, previous.index + count}, origin, encoded.share(0, encoded.capacity())};
}

std::optional<batch> decode_batch(bytes encoded) {
  detail::reader in{encoded};
  const auto checksum = in.take<std::uint32_t>();
  if (checksum != detail::crc32c(in.rest())) return std::nullopt;
  return parse_batch(std::move(encoded));
}

std::optional<batch> parse_batch(bytes encoded) {
  detail::reader in{encoded};
  static_cast<void>(in.take_raw(batch_checksum_size));
  batch found;
  for (std::uint64_t* field : {&found.previous.log, &found.previous.epoch, &found.previous.index, &found.last.epoch,
                               &found.origin.submitter, &found.origin.number})
    *field = in.take<std::uint64_t>();
  found.last.log = found.previous.log;
  found.last.index = found.previous.index + count_packed(in.rest());
  if (found.last.index <= found.previous.index) return std::nullopt;
  found.encoded = std::move(encoded);
  return found;
}

}  // namespace artillery::replication::machines
