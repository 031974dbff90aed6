#include "replication/storage/backup_codec.hpp"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "replication/model/log_window.hpp"
#include "replication/model/reserved.hpp"
#include "replication/wire/frame_parts.hpp"
#include "replication/wire/message.hpp"
#include "replication/wire/record_limits.hpp"

namespace artillery::replication {

namespace {

constexpr std::string_view backup_magic = "artillery backup";
static_assert(backup_prefix_size == backup_magic.size() + sizeof(std::uint16_t) + sizeof(std::uint32_t));

bytes join(const std::vector<bytes_view>& pieces) {
  std::size_t size = 0;
  for (const bytes_view each : pieces) size += each.size();
  bytes_buffer all{size};
  std::byte* to = all.data();
  for (const bytes_view each : pieces) to = std::copy(each.begin(), each.end(), to);
  return std::move(all).freeze(size);
}

/// Returns a group whose content is not items.
bytes group_of(bytes_view content, std::uint64_t mark, std::uint64_t position) {
  std::vector<std::byte> header;
  detail::writer out{header};
  out.put(mark).put(position).put(std::uint64_t{content.size()});
  out.put(detail::crc32c(content, detail::crc32c(header)));
  return join({header, content});
}

}  // namespace

bytes encode_backup_header(const backup_header& header) {
  std::vector<std::byte> encoded;
  detail::writer out{encoded};
  out.put_raw(as_bytes(backup_magic))
      .put(header.has_log ? backup_format : backup_format_without_log)
      .put(std::uint32_t{0});
  out.put(header.chain).put(header.begun_at).put(header.mark).put_sized(header.cluster);
  const std::size_t size = encoded.size() + sizeof(std::uint32_t);
  out.patch_u32(backup_prefix_size - sizeof(std::uint32_t), static_cast<std::uint32_t>(size));
  out.put(detail::crc32c(encoded));
  return bytes::copy(encoded);
}

backup_prefix decode_backup_prefix(bytes_view prefix) noexcept {
  detail::reader in{prefix};
  const bytes_view magic = in.take_raw(backup_magic.size());
  const auto format = in.take<std::uint16_t>();
  const auto size = in.take<std::uint32_t>();
  if (as_text(magic) != backup_magic) return {segment_fault::not_a_segment, 0};
  if (!in.failed() && format > backup_format) return {segment_fault::newer_format, 0};
  if (in.failed() || format == 0 || size < backup_prefix_size || size > backup_header_size_max)
    return {segment_fault::damaged, 0};
  return {segment_fault::none, size};
}

std::optional<backup_header> decode_backup_header(bytes_view header) {
  if (header.size() < backup_prefix_size + sizeof(std::uint32_t)) return std::nullopt;
  const bytes_view covered = header.first(header.size() - sizeof(std::uint32_t));
  detail::reader in{covered.subspan(backup_prefix_size)};
  detail::reader at_end{header.subspan(covered.size())};
  backup_header found;
  found.has_log =
      detail::reader{covered.subspan(backup_magic.size())}.take<std::uint16_t>() > backup_format_without_log;
  found.chain = in.take<std::uint64_t>();
  found.begun_at = in.take<std::int64_t>();
  found.mark = in.take<std::uint64_t>();
  found.cluster = as_text(in.take_sized(backup_header_size_max));
  if (!in.complete() || at_end.take<std::uint32_t>() != detail::crc32c(covered)) return std::nullopt;
  return found;
}

std::optional<std::uint64_t> backup_items_size(bytes_view group_header, std::uint64_t mark,
                                               std::uint64_t position) noexcept {
  detail::reader in{group_header};
  const bool is_next = in.take<std::uint64_t>() == mark && in.take<std::uint64_t>() == position;
  const auto size = in.take<std::uint64_t>();
  return is_next && !in.failed() ? std::optional{size} : std::nullopt;
}

std::optional<backup_summary> decode_backup_summary(bytes_view items) noexcept {
  detail::reader in{items};
  backup_summary found;
  found.last = take_version(in);
  found.objects = in.take_varint();
  return in.complete() ? std::optional{found} : std::nullopt;
}

void window_finder::add(const kept_item& what) {
  if (const auto* next = std::get_if<kept_record>(&what)) {
    for (const object_effect& each : next->record.effects) note(each.key, each.value, next->record.seq);
  } else if (const auto* part = std::get_if<kept_part>(&what)) {
    for (const object& each : part->objects) {
      if (each.newest.value) note(each.key, *each.newest.value, each.newest.version.seq);
    }
  }
}

/// A part may have been copied before the records that precede it.
void window_finder::note(const bytes& key, const bytes& value, std::uint64_t seq) {
  const bool is_bounds = key.text() == window_bounds_key;
  if (!is_bounds && !is_reserved(key.text(), reserved_kind::epochs)) return;
  stored& known = is_bounds ? bounds_ : epoch_starts_;
  if (seq > known.version.seq) known = {.version = {0, seq}, .value = value.compact()};
}

machines::backup_window window_finder::window() const {
  return {decode_window_bounds(bounds_.value.value_or(bytes{})).value_or(machines::window_bounds{}),
          epoch_starts_.value.value_or(bytes{})};
}

backup_writer::backup_writer(const backup_header& header) : mark_{header.mark} {
  push(encode_backup_header(header));
}

void backup_writer::push(bytes piece) {
  waiting_ += piece.size();
  written_ += piece.size();
  pieces_.push_back(std::move(piece));
}

void backup_writer::seal() {
  if (group_.size() == group_header_size) return;
  push(join(group_.seal(mark_, position_++)));
  group_ = log_group{backup_group_size};
}

void backup_writer::add(const kept_item& what) {
  finder_.add(what);
  if (const auto* next = std::get_if<kept_record>(&what)) last_ = next->record.version();
  if (const auto* copy = std::get_if<kept_copy>(&what)) {
    last_ = copy->base;
    kept_copy for_any_release = *copy;
    for (session_row& each : for_any_release.sessions) drop_large_outcomes(effects_of_version_5_max, each);
    group_.add(for_any_release);
  } else {
    group_.add(what);
  }
  if (group_.size() > backup_group_size) seal();
}

void backup_writer::add_log_group(const bytes& content) {
  seal();
  push(group_of(content, mark_, position_++));
}

void backup_writer::end(std::uint64_t objects) {
  seal();
  std::vector<std::byte> summary;
  detail::writer out{summary};
  put_version(out, last_);
  out.put_varint(objects);
  push(group_of(summary, mark_, position_));
}

std::optional<bytes> backup_writer::take() {
  if (pieces_.empty()) return std::nullopt;
  bytes next = std::move(pieces_.front());
  pieces_.pop_front();
  waiting_ -= next.size();
  return next;
}

}  // namespace artillery::replication
