#include "replication/wire/message.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/codec/archive.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "base/codec/wire.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/reserved.hpp"
#include "replication/model/short_deadlines.hpp"
#include "replication/wire/frame_parts.hpp"

namespace artillery::replication {

// --- views: sent rarely, and encoded through the archive ---

namespace {

constexpr std::uint8_t lease_mode_max = 2;
constexpr std::uint8_t read_mode_max = 1;

/// The storage mode is encoded as one more node that is kept out. No node has such an id. Commit 27cdf93 refuses views
/// with fields that it does not know, but keeps unknown nodes in this list.
constexpr std::uint64_t storage_mark = 0x6b65'7074'206f'6e20;

void add_storage(view& v) {
  if (v.storage != storage_mode::memory) v.kept_out.push_back({storage_mark, static_cast<std::uint64_t>(v.storage)});
}

void take_storage(view& v) {
  const auto is_mode = [](const node_id& each) { return each.high == storage_mark; };
  const auto found = std::find_if(v.kept_out.begin(), v.kept_out.end(), is_mode);
  if (found == v.kept_out.end()) return;
  if (found->low > static_cast<std::uint64_t>(storage_mode::disk)) throw detail::archive_error{"unknown storage mode"};
  if (std::any_of(found + 1, v.kept_out.end(), is_mode)) throw detail::archive_error{"several storage modes"};
  v.storage = static_cast<storage_mode>(found->low);
  v.kept_out.erase(found);
}

template <class Archive>
void fields(Archive& archive, view& v) {
  add_storage(v);
  archive(v.chain, v.epoch);
  for (auto* members : {&v.replicas, &v.learners, &v.voters}) {
    auto count = static_cast<std::uint8_t>(members->size());
    archive(count);
    if (count > view_replicas_max) throw detail::archive_error{"too many replicas"};
    members->resize(count);
    for (member& m : *members) archive(m.id.node, m.id.incarnation, m.at);
  }
  auto count = static_cast<std::uint8_t>(v.readers.size());
  archive(count);
  if (count > view_replicas_max) throw detail::archive_error{"too many readers"};
  v.readers.resize(count);
  for (replica_id& id : v.readers) archive(id.node, id.incarnation);
  auto kept_out = static_cast<std::uint8_t>(v.kept_out.size());
  archive(kept_out);
  if (kept_out > view_replicas_max) throw detail::archive_error{"too many nodes kept out"};
  v.kept_out.resize(kept_out);
  for (node_id& id : v.kept_out) archive(id);
  auto lease = static_cast<std::int64_t>(v.lease.count());
  auto leases = static_cast<std::uint8_t>(v.leases);
  auto reads = static_cast<std::uint8_t>(v.reads);
  archive(lease, v.drift_ppm, leases, reads);
  if (leases > lease_mode_max || reads > read_mode_max || lease < 0) throw detail::archive_error{"unknown mode"};
  v.lease = duration{lease};
  v.leases = static_cast<lease_mode>(leases);
  v.reads = static_cast<read_mode>(reads);
  take_storage(v);
}

/// A view as a message body. It holds the view by value, because one function both reads and writes it.
struct view_body {
  view v;
  template <class Archive>
  void serialize(Archive& archive) {
    fields(archive, v);
  }
};

constexpr std::uint8_t record_is_applied = 1;
constexpr std::uint8_t record_has_outcome = 2;
constexpr unsigned effect_has_deadline = 32;
constexpr unsigned effect_is_suffix = 64;

void put_handshake_start(writer& out, frame_kind kind, std::uint32_t cluster, std::uint8_t newest) {
  detail::put_handshake(out, {detail::module::replication, static_cast<std::uint8_t>(kind), 0}, cluster, newest);
}

bool take_handshake_start(reader& in, frame_kind kind, std::uint32_t cluster, std::uint8_t& spoken,
                          std::error_code& error) noexcept {
  detail::wire_prefix prefix;
  error = detail::take_handshake(in, detail::module::replication, cluster, prefix, spoken, stream_version);
  if (!error && prefix.kind != static_cast<std::uint8_t>(kind)) error = errc::malformed;
  return !error;
}

void put_branches(writer& out, const std::vector<branch_point>& points) {
  out.put_varint(points.size());
  for (const branch_point& each : points) {
    out.put_varint(each.epoch);
    put_version(out, each.base);
    out.put(each.is_new_history);
    out.put_varint(each.stamp);
  }
}

std::vector<branch_point> take_branches(reader& in) {
  constexpr std::size_t point_size_min = 5;
  std::vector<branch_point> points(in.take_count(branch_points_max, point_size_min));
  std::uint64_t before = 0;
  for (branch_point& each : points) {
    each.epoch = in.take_varint();
    each.base = take_version(in);
    each.is_new_history = in.take<bool>();
    each.stamp = in.take_varint();
    if (std::exchange(before, each.epoch) >= each.epoch) in.fail();
  }
  return points;
}

}  // namespace

std::error_code to_error(reply_status status) noexcept {
  switch (status) {
    case reply_status::ok: return {};
    case reply_status::stale_epoch: return errc::stale_epoch;
    case reply_status::not_serving: return errc::not_serving;
    case reply_status::not_head: return errc::not_head;
    case reply_status::busy: return errc::busy;
    case reply_status::unknown_session: return errc::unknown_session;
    case reply_status::too_large: return errc::too_large;
    case reply_status::invalid: return errc::invalid_argument;
    case reply_status::token_void: return errc::token_void;
    case reply_status::unsettled: return errc::outcome_unknown;
    case reply_status::full: return errc::store_full;
    case reply_status::disk_full: return errc::disk_full;
  }
  return errc::malformed;
}

// --- handshakes ---

void encode(frame& out, std::uint32_t cluster, const hello& message) {
  out.clear();
  writer header{out.header};
  put_handshake_start(header, frame_kind::hello, cluster, message.speaks);
  header.put(static_cast<std::uint8_t>(message.role)).put(message.chain).put(message.epoch);
  header.put(message.from.node).put(message.from.incarnation);
  if (message.role == link_role::learner) header.put(message.at).put(message.former);
}

std::optional<hello> decode_hello(bytes_view in, std::uint32_t cluster, std::error_code& error) {
  reader body{in};
  hello result;
  if (!take_handshake_start(body, frame_kind::hello, cluster, result.speaks, error)) return std::nullopt;
  const auto role = body.take<std::uint8_t>();
  if (role > static_cast<std::uint8_t>(link_role::restarted)) body.fail();
  result.role = static_cast<link_role>(role);
  result.chain = body.take<std::uint64_t>();
  result.epoch = body.take<std::uint64_t>();
  result.from.node = body.take_node_id();
  result.from.incarnation = body.take<std::uint64_t>();
  if (result.role == link_role::learner) {
    result.at = body.take_endpoint();
    result.former = body.take<std::uint64_t>();
  }
  if (body.complete()) return result;
  error = errc::malformed;
  return std::nullopt;
}

void encode(frame& out, std::uint32_t cluster, const welcome& message) {
  out.clear();
  writer header{out.header};
  put_handshake_start(header, frame_kind::welcome, cluster, message.speaks);
  header.put(static_cast<std::uint8_t>(message.status)).put(message.chain).put(message.epoch);
  header.put(message.from.node).put(message.from.incarnation);
  header.put(message.last.epoch).put(message.last.seq).put(message.commit);
  if (message.branches) put_branches(header, *message.branches);
  if (message.branches && message.space)
    header.put_varint(message.space->data_bytes).put(static_cast<std::uint8_t>(message.space->level));
}

std::optional<welcome> decode_welcome(bytes_view in, std::uint32_t cluster, std::error_code& error) {
  reader body{in};
  welcome result;
  if (!take_handshake_start(body, frame_kind::welcome, cluster, result.speaks, error)) return std::nullopt;
  result.status = take_status(body);
  result.chain = body.take<std::uint64_t>();
  result.epoch = body.take<std::uint64_t>();
  result.from.node = body.take_node_id();
  result.from.incarnation = body.take<std::uint64_t>();
  result.last.epoch = body.take<std::uint64_t>();
  result.last.seq = body.take<std::uint64_t>();
  result.commit = body.take<std::uint64_t>();
  if (!body.complete() && result.speaks >= stream_version_with_branches) result.branches = take_branches(body);
  if (!body.complete() && result.branches) {
    const std::uint64_t data_bytes = body.take_varint();
    const auto level = static_cast<disk_level>(body.take<std::uint8_t>());
    if (level > disk_level::tight) body.fail();
    result.space = space_demand{data_bytes, level};
  }
  if (body.complete()) return result;
  error = errc::malformed;
  return std::nullopt;
}

void add_cluster_name(frame& welcome, std::string_view name) {
  writer{welcome.header}.put_sized(as_bytes(name));
}

std::string cluster_name_of(bytes_view welcome) {
  constexpr std::size_t before_it = 76;
  constexpr std::size_t name_size_max = 255;
  reader body{welcome};
  static_cast<void>(body.take_raw(before_it));
  return std::string{as_text(body.take_sized(name_size_max))};
}

std::uint32_t cluster_of(bytes_view first_frame) noexcept {
  constexpr std::size_t before_it = detail::wire_prefix_size + 1;  // and the key id
  reader body{first_frame};
  static_cast<void>(body.take_raw(before_it));
  return body.take<std::uint32_t>();
}

std::optional<frame_header> decode_header(bytes_view in) noexcept {
  reader header{in};
  frame_header result;
  const auto kind = header.take<std::uint8_t>();
  result.flags = header.take<std::uint8_t>();
  result.channel = header.take<std::uint16_t>();
  result.epoch = header.take<std::uint64_t>();
  if (header.failed() || result.channel != 0 || kind < static_cast<std::uint8_t>(frame_kind::append) ||
      kind > frame_kind_max) {
    return std::nullopt;
  }
  result.kind = static_cast<frame_kind>(kind);
  return result;
}

// --- calls between nodes ---

void encode(frame& out, std::uint64_t epoch, const call_message& message) {
  writer header = begin(out, frame_kind::call, epoch);
  header.put(static_cast<std::uint8_t>(message.status)).put(detail::crc32c(message.payload));
  if (message.payload.size() > inline_value_max) return out.body.push_back(message.payload);
  header.put_raw(message.payload.view());
}

std::optional<call_message> decode_call(const bytes& in) {
  reader body = body_of(in);
  const reply_status status = take_status(body);
  const auto checksum = body.take<std::uint32_t>();
  if (body.failed() || body.left() > call_size_max || detail::crc32c(body.rest()) != checksum) return std::nullopt;
  return call_message{status, slice_of(in, body.rest()).compact()};
}

// --- down and up the chain ---

namespace {

void put_record_fields(frame& out, std::uint64_t epoch, const record& next, bool knows_plans) {
  const bool has_outcome = knows_plans && !next.outcome.empty();
  constexpr std::size_t fields_size_max = 2 + 8 * varint_size_max;
  constexpr std::size_t effect_fields_size_max = 1 + sizeof(std::uint32_t) + 4 * varint_size_max;
  std::size_t size_max = fields_size_max + next.outcome.size();
  for (const object_effect& effect : next.effects) {
    size_max += effect_fields_size_max + effect.key.size() + std::min(effect.value.size(), inline_value_max);
  }
  detail::direct_writer fields{out.header, size_max};
  const unsigned flags = (next.result.applied ? record_is_applied : 0U) | (has_outcome ? record_has_outcome : 0U);
  fields.put(static_cast<std::uint8_t>(next.what)).put(static_cast<std::uint8_t>(flags));
  fields.put_varint(epoch - next.epoch);
  fields.put_varint(next.session).put_varint(next.number).put_varint(next.number - next.lowest);
  if (!next.result.applied) fields.put_varint(next.result.version.epoch).put_varint(next.result.version.seq);
  if (has_outcome) fields.put_varint(next.outcome.size()).put_raw(next.outcome);
  fields.put_varint(next.effects.size());
  for (const object_effect& effect : next.effects) {
    const unsigned tag =
        effect.tag() | (effect.deadline ? effect_has_deadline : 0U) | (effect.is_suffix ? effect_is_suffix : 0U);
    fields.put(static_cast<std::uint8_t>(knows_plans ? tag : static_cast<unsigned>(effect.what)));
    fields.put_varint(effect.key.size()).put_raw(effect.key);
    if (effect.what == object_effect::kind::erase) continue;
    if (effect.deadline) fields.put_varint(static_cast<std::uint64_t>(effect.deadline->count()));
    if (effect.is_suffix) fields.put_varint(effect.kept);
    fields.put_u32(effect.checksum).put_varint(effect.value.size());
    if (effect.value.size() <= inline_value_max) {
      fields.put_raw(effect.value);
    } else {
      out.body.push_back(effect.value);
    }
  }
  fields.finish();
}

}  // namespace

void encode_record(frame& out, std::uint64_t epoch, const record& next, std::uint8_t speaks) {
  const bool knows_plans = speaks >= stream_version_with_plans;
  if (knows_plans && epoch == next.epoch && !next.encoded.empty()) {
    writer{out.header}.put_raw(next.encoded);
    return;
  }
  if (!knows_plans && has_short_deadlines(next)) return put_record_fields(out, epoch, in_long_form(next), false);
  put_record_fields(out, epoch, next, knows_plans);
}

append_encoder::append_encoder(frame& out, std::uint64_t epoch, std::uint64_t first_seq, std::uint8_t speaks)
    : out_{out}, epoch_{epoch}, speaks_{speaks} {
  constexpr std::size_t size = sizeof(std::uint64_t) + sizeof(std::uint32_t);
  begin_directly(out, frame_kind::append, epoch, size).put_u64(first_seq).put_u32(0).finish();
}

void append_encoder::add(const record& next) {
  encode_record(out_, epoch_, next, speaks_);
  size_ += next.weight();
  ++count_;
}

void append_encoder::finish(std::uint8_t flags) {
  out_.header[1] = std::byte{flags};
  writer{out_.header}.patch_u32(frame_header_size + sizeof(std::uint64_t), count_);
}

namespace {

/// A large value. Its place in the frame is known only after all headers are read.
struct trailing_value {
  std::size_t record;
  std::size_t effect;
  std::size_t size;
};

/// What the decoder of records knows besides their bytes.
struct record_source {
  const bytes& whole;  ///< contains what the reader reads
  std::size_t value_size_max = 0;
  bool shares_memory = false;  ///< small keys and values are slices of `whole`
};

/// Returns the size of a value that follows all headers of the frame, or 0.
std::size_t take_effect(reader& body, const record_source& from, object_effect& effect) {
  const unsigned tag = body.take<std::uint8_t>();
  if (!effect.set_tag(tag & ~(effect_has_deadline | effect_is_suffix))) body.fail();
  const bytes_view key = body.take_sized(key_size_max);
  if (key.empty()) body.fail();
  if ((tag & effect_has_deadline) != 0) {
    if (key.size() > expiring_key_size_max || is_reserved(as_text(key))) body.fail();
    effect.deadline = effect.what == object_effect::kind::put ? take_time(body) : duration{0};
  }
  if ((tag & effect_is_suffix) != 0) {
    const std::uint64_t kept = body.take_varint();
    if (effect.what != object_effect::kind::put || kept == 0 || kept > value_size_limit) body.fail();
    effect.kept = static_cast<std::uint32_t>(kept);
    effect.is_suffix = true;
  }
  bytes_view value;
  std::size_t trails = 0;
  if (effect.what == object_effect::kind::put && !body.failed()) {
    effect.checksum = body.take<std::uint32_t>();
    const std::uint64_t size = body.take_varint();
    if (size > from.value_size_max) {
      body.fail();
    } else if (size <= inline_value_max) {
      value = body.take_raw(static_cast<std::size_t>(size));
    } else {
      trails = static_cast<std::size_t>(size);
    }
  }
  if (body.failed()) return 0;
  if (from.shares_memory) {
    effect.key = slice_of(from.whole, key);
    if (!value.empty()) effect.value = slice_of(from.whole, value);
  } else {
    copy_both(key, value, effect.key, effect.value);
  }
  return trails;
}

/// `outcome`: that of an earlier record. Most outcomes are equal, and then share their memory.
void take_record(reader& body, std::uint64_t frame_epoch, bytes& outcome, record& next) {
  const auto kind = body.take<std::uint8_t>();
  if (kind > static_cast<std::uint8_t>(record::kind::close_session)) body.fail();
  next.what = static_cast<record::kind>(kind);
  const auto flags = body.take<std::uint8_t>();
  const std::uint64_t epochs_ago = body.take_varint();
  if (epochs_ago >= frame_epoch || flags > (record_is_applied | record_has_outcome))
    body.fail();  // epochs count from 1
  next.epoch = frame_epoch - epochs_ago;
  next.session = body.take_varint();
  next.number = body.take_varint();
  const std::uint64_t below = body.take_varint();
  if (below > next.number) body.fail();
  next.lowest = next.number - below;
  next.result.applied = (flags & record_is_applied) != 0;
  next.result.version = next.result.applied ? next.version() : take_version(body);
  if ((flags & record_has_outcome) == 0) return;
  const bytes_view own = body.take_sized(outcome_size_limit);
  if (as_text(own) != outcome.text()) outcome = bytes::copy(own);
  next.outcome = outcome;
}

std::optional<std::vector<record>> take_records(reader& body, const record_source& from, const version& first,
                                                std::uint32_t count, std::vector<record> memory) {
  constexpr std::size_t effect_size_min = 3;
  std::vector<record> records = std::move(memory);
  records.clear();
  records.reserve(count);
  std::vector<trailing_value> trailing;
  bytes outcome;
  for (std::uint32_t i = 0; i < count && !body.failed(); ++i) {
    record& next = records.emplace_back();
    next.seq = first.seq + i;
    const bytes_view start = body.rest();
    bool is_final = from.shares_memory;
    take_record(body, first.epoch, outcome, next);
    const std::size_t effects = body.take_count(effects_max, effect_size_min);
    next.effects.reserve(effects);
    for (std::size_t k = 0; k < effects && !body.failed(); ++k) {
      object_effect& effect = next.effects.emplace_back();
      const std::size_t trails = take_effect(body, from, effect);
      if (trails > 0) trailing.push_back({i, k, trails});
      is_final = is_final && trails == 0 && !effect.is_suffix && !effect.deadline;
    }
    if (is_final && next.epoch == first.epoch && !body.failed())
      next.encoded = slice_of(from.whole, start.first(start.size() - body.left()));
    if (effects > effects_max / 2 && effects_in_long_form(next) > effects_max) body.fail();
  }
  for (const trailing_value& value : trailing) {
    const bytes_view raw = body.take_raw(value.size);
    if (body.failed()) return std::nullopt;
    records[value.record].effects[value.effect].value = slice_of(from.whole, raw).compact();
  }
  if (!body.complete()) return std::nullopt;
  return records;
}

}  // namespace

std::optional<std::vector<record>> decode_append(const bytes& in, std::size_t value_size_max,
                                                 std::vector<record> memory, bool shares_memory) {
  constexpr std::size_t record_size_min = 7;
  const auto header = decode_header(in);
  if (!header) return std::nullopt;
  reader body = body_of(in);
  const auto first = body.take<std::uint64_t>();
  const auto count = body.take<std::uint32_t>();
  if (body.failed() || first == 0 || count == 0 || count > append_records_max ||
      count > body.left() / record_size_min) {
    return std::nullopt;
  }
  return take_records(body, {in, value_size_max, shares_memory}, {header->epoch, first}, count, std::move(memory));
}

std::vector<record> decode_records(const frame& encoded, const version& first, std::uint32_t count) {
  std::vector<std::byte> all = encoded.header;
  for (const bytes& value : encoded.body) writer{all}.put_raw(value);
  const bytes whole = bytes::copy(all);
  reader body{whole};
  auto records = take_records(body, {whole, static_cast<std::size_t>(-1)}, first, count, {});
  ARTILLERY_INVARIANT(records.has_value());
  return *std::move(records);
}

/// A flag in the header, where older releases ignore it.
constexpr std::byte flag_head_told{1};

void encode(frame& out, std::uint64_t epoch, const watermark_ack& message) {
  begin(out, frame_kind::ack, epoch).put(message.watermark).put(message.tail_opened);
  if (message.is_head_told) out.header[1] = flag_head_told;
}

std::optional<watermark_ack> decode_ack(bytes_view in) noexcept {
  reader body = body_of(in);
  watermark_ack result;
  result.watermark = body.take<std::uint64_t>();
  result.tail_opened = body.take<bool>();
  if (!body.complete()) return std::nullopt;
  result.is_head_told = (in[1] & flag_head_told) != std::byte{0};
  return result;
}

void encode(frame& out, std::uint64_t epoch, const watermark_query& message) {
  begin(out, frame_kind::watermark_query, epoch).put(message.question);
}

std::optional<watermark_query> decode_watermark_query(bytes_view in) noexcept {
  reader body = body_of(in);
  const watermark_query result{body.take<std::uint64_t>()};
  if (!body.complete()) return std::nullopt;
  return result;
}

void encode(frame& out, std::uint64_t epoch, const watermark_reply& message) {
  writer header = begin(out, frame_kind::watermark_reply, epoch);
  header.put(message.question).put(static_cast<std::uint8_t>(message.status)).put(message.watermark);
}

std::optional<watermark_reply> decode_watermark_reply(bytes_view in) noexcept {
  reader body = body_of(in);
  watermark_reply result;
  result.question = body.take<std::uint64_t>();
  result.status = take_status(body);
  result.watermark = body.take<std::uint64_t>();
  if (!body.complete()) return std::nullopt;
  return result;
}

void encode_durable(frame& out, std::uint64_t epoch, std::uint64_t seq) {
  begin(out, frame_kind::durable, epoch).put(seq);
}

std::optional<std::uint64_t> decode_durable(bytes_view in) noexcept {
  reader body = body_of(in);
  const auto seq = body.take<std::uint64_t>();
  if (!body.complete()) return std::nullopt;
  return seq;
}

void encode(frame& out, std::uint64_t epoch, const probe_reply& message) {
  begin(out, frame_kind::probe_reply, epoch).put(message.unwritten);
}

std::optional<probe_reply> decode_probe_reply(bytes_view in) noexcept {
  reader body = body_of(in);
  const probe_reply message{body.take<std::uint64_t>()};
  if (!body.complete()) return std::nullopt;
  return message;
}

void encode_padded(frame& out, frame_kind kind, std::uint64_t epoch, std::size_t padding) {
  begin(out, kind, epoch);
  out.header.resize(out.header.size() + padding);
}

std::size_t padding_of(bytes_view in) {
  return std::min(body_of(in).left(), packet_padding);
}

void encode_bare(frame& out, frame_kind kind, std::uint64_t epoch) {
  begin(out, kind, epoch);
}

void encode_view(frame& out, std::uint64_t epoch, const view& message) {
  begin(out, frame_kind::view_reply, epoch);
  encode_view_body(out.header, message);
}

void encode_view_body(std::vector<std::byte>& out, const view& message) {
  detail::encode(view_body{message}, out);
}

std::optional<view> decode_view_body(bytes_view in) {
  auto body = detail::decode<view_body>(in);
  if (!body) return std::nullopt;
  return std::move(body->v);
}

std::optional<view> decode_view(bytes_view in) {
  if (in.size() < frame_header_size) return std::nullopt;
  return decode_view_body(in.subspan(frame_header_size));
}

}  // namespace artillery::replication
