#include "replication/model/reserved.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "artillery/replication/view.hpp"
#include "base/codec/crc32c.hpp"
#include "replication/model/model_fields.hpp"

namespace artillery::replication {
namespace {

constexpr std::string_view large_value_magic =
    "\xff\xff"
    "artillery:large";

/// The highest byte comes first, so that the keys are in the order of the numbers.
std::string sortable(std::uint64_t number) {
  std::string text(sizeof number, '\0');
  for (std::size_t i = text.size(); i-- > 0; number >>= 8U) text[i] = static_cast<char>(number & 0xffU);
  return text;
}

std::uint64_t from_sortable(std::string_view text) noexcept {
  std::uint64_t number = 0;
  for (const char each : text.substr(0, sizeof number)) number = number << 8U | static_cast<unsigned char>(each);
  return number;
}

template <class Write>
bytes row_of(const Write& write) {
  std::vector<std::byte> row;
  row.reserve(64);
  writer out{row};
  write(out);
  return bytes::copy(row);
}

}  // namespace

bytes reserved_key(reserved_kind kind, std::string_view rest) {
  const std::size_t size = reserved_prefix.size() + 1 + rest.size();
  bytes_buffer key{size};
  std::byte* const kind_at = std::copy_n(as_bytes(reserved_prefix).data(), reserved_prefix.size(), key.data());
  *kind_at = static_cast<std::byte>(kind);
  std::copy_n(as_bytes(rest).data(), rest.size(), kind_at + 1);
  return std::move(key).freeze(size);
}

bytes session_key(session_id session) {
  return reserved_key(reserved_kind::session, sortable(static_cast<std::uint64_t>(session)));
}

bytes piece_key(session_id upload, std::uint64_t index) {
  return reserved_key(reserved_kind::piece, sortable(static_cast<std::uint64_t>(upload)) + sortable(index));
}

bytes batch_key(std::uint64_t first) {
  return reserved_key(reserved_kind::batch, sortable(first));
}

session_id session_of_key(std::string_view key) noexcept {
  if (key.size() != reserved_prefix.size() + 1 + sizeof(session_id)) return session_id::none;
  return session_id{from_sortable(key.substr(reserved_prefix.size() + 1))};
}

/// The key of a lock may have the maximum length, so its size and checksum stand for most of a long one.
key_range lock_queue_of(std::string_view lock) {
  constexpr std::size_t kept_max = 200;
  std::string start{lock_queue_prefix};
  start.append(sortable(std::uint64_t{lock.size()} << 32U | detail::crc32c(as_bytes(lock))));
  return key_range::prefix(start.append(lock.substr(0, kept_max)));
}

bytes lock_entry_key(const key_range& queue, std::uint64_t ticket, session_id session) {
  return std::string{queue.from().text()} + sortable(ticket) + sortable(static_cast<std::uint64_t>(session));
}

std::uint64_t ticket_of(const key_range& queue, std::string_view key) noexcept {
  return from_sortable(key.substr(std::min(queue.from().size(), key.size())));
}

bytes encode_row(const object_terms& row) {
  return row_of([&](writer& out) {
    put_time(out, row.deadline);
    put_session_id(out, row.session);
    put_session_id(out, row.pieces);
  });
}

object terms_object(std::string_view key, const version& of, duration deadline) {
  object made{reserved_key(reserved_kind::terms, key), {of, std::nullopt, 0}};
  if (deadline == duration{0}) return made;
  made.newest.value = encode_row(object_terms{.deadline = deadline});
  made.newest.checksum = detail::crc32c(*made.newest.value);
  return made;
}

std::optional<object_terms> decode_object_terms(bytes_view in) noexcept {
  reader body{in};
  object_terms row;
  row.deadline = take_time(body);
  row.session = take_session_id(body);
  row.pieces = take_session_id(body);
  return body.failed() ? std::nullopt : std::optional{row};
}

bytes encode_row(const session_terms& row) {
  return row_of([&](writer& out) {
    put_time(out, row.deadline);
    put_time(out, row.time_to_live);
    out.put(row.member).put_varint(row.piece_size).put_varint(row.pieces);
  });
}

std::optional<session_terms> decode_session_terms(bytes_view in) noexcept {
  reader body{in};
  session_terms row;
  row.deadline = take_time(body);
  row.time_to_live = take_time(body);
  row.member = body.take_node_id();
  row.piece_size = body.take_varint();
  row.pieces = body.take_varint();
  return body.failed() || row.time_to_live > lifetime::time_max ? std::nullopt : std::optional{row};
}

bytes encode_row(const clock_reading& row) {
  return row_of([&](writer& out) { put_time(out.put_varint(row.keeper), row.time); });
}

std::optional<clock_reading> decode_clock_reading(bytes_view in) noexcept {
  reader body{in};
  clock_reading row;
  row.keeper = body.take_varint();
  row.time = take_time(body);
  return body.failed() || row.time > lifetime::time_max ? std::nullopt : std::optional{row};
}

bytes encode_row(const chain_size& row) {
  return row_of([&](writer& out) {
    out.put_varint(row.serial).put_varint(row.replicas).put(static_cast<std::uint8_t>(row.is_trimmed));
    out.put_varint(row.keep.size());
    for (const node_id& each : row.keep) out.put(each);
  });
}

std::optional<chain_size> decode_chain_size(bytes_view in) {
  reader body{in};
  chain_size row;
  row.serial = body.take_varint();
  const std::uint64_t replicas = body.take_varint();
  if (row.serial == 0 || replicas == 0 || replicas > view_replicas_max) return std::nullopt;
  row.replicas = static_cast<std::size_t>(replicas);
  row.is_trimmed = body.take<bool>();
  row.keep.resize(body.take_count(row.replicas, sizeof(node_id)));
  for (node_id& each : row.keep) each = body.take_node_id();
  return body.failed() ? std::nullopt : std::optional{std::move(row)};
}

bytes encode_row(const large_value& row) {
  return row_of([&](writer& out) {
    put_session_id(out.put_raw(as_bytes(large_value_magic)), row.upload);
    out.put_varint(row.size).put_varint(row.piece_size);
  });
}

std::optional<large_value> decode_large_value(bytes_view in) noexcept {
  if (!as_text(in).starts_with(large_value_magic)) return std::nullopt;
  reader body{in.subspan(large_value_magic.size())};
  large_value row;
  row.upload = take_session_id(body);
  row.size = body.take_varint();
  row.piece_size = body.take_varint();
  return body.complete() && row.piece_size != 0 ? std::optional{row} : std::nullopt;
}

}  // namespace artillery::replication
