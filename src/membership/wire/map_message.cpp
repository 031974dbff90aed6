#include "membership/wire/map_message.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "membership/wire/message.hpp"

namespace artillery::membership {

namespace {

constexpr std::size_t map_head_size_min = 19;
constexpr std::size_t map_entry_size_min = 4;

constexpr unsigned map_flag_sums = 1;
constexpr unsigned map_flag_expiries = 2;
constexpr unsigned map_flag_receipt = 4;
constexpr unsigned map_flag_refusal = 8;
constexpr unsigned map_flags_all = 15;

std::uint8_t map_flags_of(const map_message& message) noexcept {
  return static_cast<std::uint8_t>(
      (message.sums.empty() ? 0 : map_flag_sums) | (message.has_expiries ? map_flag_expiries : 0) |
      (message.is_receipt ? map_flag_receipt : 0) | (message.refused == 0 ? 0 : map_flag_refusal));
}

std::uint64_t take_version_count(detail::reader& in, const map_head& of) noexcept {
  const std::uint64_t count = in.take_varint();
  if (count > of.stamp.version) in.fail();
  return count;
}

void put_map_head(detail::writer& out, const map_head& head) {
  out.put(head.owner).put(head.stamp.boot).put_varint(head.stamp.version);
  out.put_varint(head.generation ^ head.stamp.boot).put_varint(head.weight);
}

map_head take_map_head(detail::reader& in) noexcept {
  map_head head;
  head.owner = in.take<std::uint64_t>();
  head.stamp.boot = in.take<std::uint64_t>();
  head.stamp.version = in.take_varint();
  head.generation = in.take_varint() ^ head.stamp.boot;
  head.weight = in.take_varint();
  return head;
}

map_entry take_map_entry(detail::reader& in) {
  map_entry entry;
  entry.key = bytes::copy(in.take_sized(map_key_size_max));
  entry.version = in.take_varint();
  const std::uint64_t size = in.take_varint();
  if (entry.key.empty() || size > map_value_size_max + 1) in.fail();
  if (size > 0) entry.value = bytes::copy(in.take_raw(static_cast<std::size_t>(size - 1)));
  return entry;
}

}  // namespace

std::size_t encoded_size_max(const map_entry& entry) noexcept {
  return map_entry_overhead_max + entry.key.size() + (entry.value ? entry.value->size() : 0);
}

std::size_t encoded_size_max(const map_delta& delta) noexcept {
  std::size_t size = map_delta_overhead_max;
  for (const map_entry& each : delta.entries) size += encoded_size_max(each);
  return size;
}

void put_map_delta(detail::writer& out, const map_delta& delta) {
  put_map_head(out, delta.head);
  out.put_varint(delta.from).put_varint(delta.collected).put(delta.checksum).put_varint(delta.entries.size());
  for (const map_entry& each : delta.entries) {
    out.put_sized(each.key.view()).put_varint(each.version).put_varint(each.value ? each.value->size() + 1 : 0);
    if (each.value) out.put_raw(each.value->view());
  }
}

map_delta take_map_delta(detail::reader& in) {
  map_delta delta{take_map_head(in)};
  delta.from = in.take_varint();
  delta.collected = in.take_varint();
  delta.checksum = in.take<std::uint64_t>();
  if (std::max(delta.from, delta.collected) > delta.head.stamp.version) in.fail();
  const std::size_t count = in.take_count(map_keys_max + map_tombstones_limit, map_entry_size_min);
  delta.entries.reserve(count);
  while (delta.entries.size() < count && !in.failed()) {
    map_entry next = take_map_entry(in);
    const bool is_sorted = delta.entries.empty() || delta.entries.back().key < next.key;
    if (!is_sorted || next.version <= delta.from || next.version > delta.head.stamp.version) in.fail();
    delta.entries.push_back(std::move(next));
  }
  return delta;
}

void shift_expiries(map_delta& delta, duration by) noexcept {
  for (map_entry& each : delta.entries) {
    if (each.expires()) each.expiry += by;
  }
}

void put_map_expiries(detail::writer& out, const map_delta& delta) {
  for (const map_entry& each : delta.entries) {
    const duration left = std::clamp(each.expiry.time_since_epoch(), duration{}, map_ttl_max);
    const auto left_ms = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
    out.put_varint(each.expires() ? left_ms + 1 : 0);
  }
}

void take_map_expiries(detail::reader& in, map_delta& into) noexcept {
  using std::chrono::milliseconds;
  for (map_entry& each : into.entries) {
    const std::uint64_t coded = in.take_varint();
    if (coded == 0) continue;
    if (!each.value || std::cmp_greater(coded - 1, map_ttl_max / milliseconds{1})) return in.fail();
    each.expiry = time_point{milliseconds{static_cast<milliseconds::rep>(coded - 1)}};
  }
}

void put_map_message(detail::writer& out, const map_message& message) {
  out.put(message.sender).put(map_flags_of(message));
  for (const std::uint32_t sum : message.sums) out.put(sum);
  for (const auto* heads : {&message.offers, &message.requests}) {
    out.put_varint(heads->size());
    for (const map_head& each : *heads) put_map_head(out, each);
  }
  out.put_varint(message.deltas.size());
  for (const map_delta& each : message.deltas) put_map_delta(out, each);
  for (const map_head& each : message.offers) out.put_varint(each.absent_ms);
  for (const map_delta& each : message.deltas) out.put_varint(each.head.absent_ms);
  if (message.refused != 0) out.put(message.refused);
  if (!message.has_expiries) return;
  for (const map_head& each : message.offers) out.put_varint(each.untimed);
  for (const map_delta& each : message.deltas)
    put_map_expiries(out.put_varint(each.head.untimed).put_varint(each.head.since_boot), each);
}

map_message take_map_message(detail::reader& in) {
  map_message message{in.take<std::uint64_t>()};
  const unsigned flags = in.take<std::uint8_t>();
  if (flags > map_flags_all) in.fail();
  message.has_expiries = (flags & map_flag_expiries) != 0;
  message.is_receipt = (flags & map_flag_receipt) != 0;
  message.sums.resize((flags & map_flag_sums) != 0 ? view_bucket_count : 0);
  for (std::uint32_t& sum : message.sums) sum = in.take<std::uint32_t>();
  message.offers.resize(in.take_count(map_offers_max, map_head_size_min));
  for (map_head& each : message.offers) each = take_map_head(in);
  message.requests.resize(in.take_count(map_requests_max, map_head_size_min));
  for (map_head& each : message.requests) each = take_map_head(in);
  message.deltas.resize(in.take_count(map_requests_max, map_head_size_min));
  for (map_delta& each : message.deltas) each = take_map_delta(in);
  for (map_head& each : message.offers) each.absent_ms = in.take_varint();
  for (map_delta& each : message.deltas) each.head.absent_ms = in.take_varint();
  if ((flags & map_flag_refusal) != 0) message.refused = in.take<std::uint64_t>();
  if (!message.has_expiries) return message;
  for (map_head& each : message.offers) each.untimed = take_version_count(in, each);
  for (map_delta& each : message.deltas) {
    each.head.untimed = take_version_count(in, each.head);
    each.head.since_boot = take_version_count(in, each.head);
    take_map_expiries(in, each);
  }
  return message;
}

}  // namespace artillery::membership
