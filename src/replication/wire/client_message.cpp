// The requests of clients, and the replies to them.
#include "replication/wire/frame_parts.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {
namespace {

constexpr std::uint8_t flag_found = 1;
constexpr std::uint8_t flag_local = 2;
constexpr std::uint8_t flag_uncommitted = 4;
constexpr std::uint8_t level_mask = 3;
constexpr std::uint8_t after_committed = 4;
constexpr std::uint8_t after_seen = 8;
constexpr std::uint8_t flag_applied = 1;
constexpr std::uint8_t flag_session = 2;
constexpr std::uint8_t flag_outcome = 4;
constexpr std::uint8_t flag_number = 8;
constexpr std::uint8_t acked_by_head = 0x80;

}  // namespace

void encode(frame& out, std::uint64_t epoch, const read_request& message) {
  constexpr std::size_t size_max = 1 + 6 * varint_size_max;
  detail::direct_writer header = begin_directly(out, message.is_query ? frame_kind::query : frame_kind::read, epoch,
                                                size_max + message.key.size());
  const version& committed = message.after.committed();
  const version& seen = message.after.seen();
  const unsigned after = (committed.is_none() ? 0U : after_committed) | (seen.is_none() ? 0U : after_seen);
  header.put_varint(message.request)
      .put(static_cast<std::uint8_t>(static_cast<unsigned>(message.level.what()) | after));
  if (!committed.is_none()) put_version(header, committed);
  if (!seen.is_none()) put_version(header, seen);
  if (message.level.what() == consistency::kind::bounded_time) {
    header.put_varint(static_cast<std::uint64_t>(message.level.staleness().count()));
  } else if (message.level.what() == consistency::kind::bounded_records) {
    header.put_varint(message.level.records());
  }
  header.put_raw(message.key).finish();
}

std::optional<read_request> decode_read_request(bytes_view in) noexcept {
  reader body = body_of(in);
  read_request result;
  result.request = body.take_varint();
  const auto level = body.take<std::uint8_t>();
  const version committed = (level & after_committed) != 0 ? take_version(body) : version{};
  const version seen = (level & after_seen) != 0 ? take_version(body) : version{};
  result.after = {committed, seen};
  if (level > (level_mask | after_committed | after_seen)) body.fail();
  switch (level & level_mask) {
    case static_cast<std::uint8_t>(consistency::kind::strong): break;
    case static_cast<std::uint8_t>(consistency::kind::bounded_time): {
      const std::uint64_t staleness = body.take_varint();
      if (staleness > static_cast<std::uint64_t>(consistency::staleness_max.count())) {
        body.fail();
        break;
      }
      result.level = consistency::bounded_time(duration{static_cast<duration::rep>(staleness)});
      break;
    }
    case static_cast<std::uint8_t>(consistency::kind::bounded_records):
      result.level = consistency::bounded_records(body.take_varint());
      break;
    default: result.level = eventual;
  }
  result.key = body.rest();
  if (body.failed() || result.key.empty()) return std::nullopt;
  result.is_query = in.front() == static_cast<std::byte>(frame_kind::query);
  if (!result.is_query && result.key.size() > key_size_max) return std::nullopt;
  return result;
}

void encode(frame& out, std::uint64_t epoch, const read_reply& message) {
  constexpr std::size_t size_max = 2 + 5 * varint_size_max + sizeof(std::uint32_t);
  detail::direct_writer header = begin_directly(out, frame_kind::read_reply, epoch, size_max);
  const unsigned flags = (message.result.found() ? flag_found : 0U) | (message.result.local ? flag_local : 0U) |
                         (message.result.committed ? 0U : flag_uncommitted);
  header.put_varint(message.request).put(static_cast<std::uint8_t>(message.status));
  header.put(static_cast<std::uint8_t>(flags));
  put_version(header, message.result.as_of);
  if (message.result.found()) {
    put_version(header, message.result.version);
    header.put_u32(message.checksum);
    out.body.push_back(*message.result.value);
  }
  header.finish();
}

std::optional<read_reply> decode_read_reply(const bytes& in) {
  reader body = body_of(in);
  read_reply result;
  result.request = body.take_varint();
  result.status = take_status(body);
  const auto flags = body.take<std::uint8_t>();
  if (flags > (flag_found | flag_local | flag_uncommitted)) body.fail();
  result.result.local = (flags & flag_local) != 0;
  result.result.committed = (flags & flag_uncommitted) == 0;
  result.result.as_of = take_version(body);
  if ((flags & flag_found) != 0) {
    result.result.version = take_version(body);
    result.checksum = body.take<std::uint32_t>();
    if (!body.failed()) result.result.value = slice_of(in, body.take_raw(body.left())).compact();
  }
  if (!body.complete()) return std::nullopt;
  return result;
}

void encode(frame& out, std::uint64_t epoch, const write_request& message) {
  constexpr std::size_t size_max = 2 + 7 * varint_size_max + sizeof(std::uint32_t);
  // A small value is copied, so that the frame is one piece for the socket.
  const bytes_view copied = message.value.size() <= inline_value_max ? message.value.view() : bytes_view{};
  detail::direct_writer header =
      begin_directly(out, frame_kind::write, epoch, size_max + message.key.size() + copied.size());
  const unsigned kind = static_cast<unsigned>(message.what) | (message.is_acked_by_head ? acked_by_head : 0U);
  header.put_varint(message.request).put(static_cast<std::uint8_t>(kind)).put_varint(message.session);
  if (message.what == write_request::kind::open_session || message.what == write_request::kind::close_session)
    return header.finish();
  header.put_varint(message.number).put_varint(message.number - message.lowest);
  if (message.what != write_request::kind::plan) {
    header.put(static_cast<std::uint8_t>(message.when.what()));
    if (message.when.what() == condition::kind::if_version) put_version(header, message.when.expected());
    header.put_varint(message.key.size()).put_raw(message.key);
  }
  if (message.what == write_request::kind::erase) return header.finish();
  header.put_u32(message.checksum).put_raw(copied).finish();
  if (copied.size() != message.value.size()) out.body.push_back(message.value);
}

std::optional<write_request> decode_write_request(const bytes& in) {
  reader body = body_of(in);
  write_request result;
  result.request = body.take_varint();
  const auto bits = body.take<std::uint8_t>();
  const auto kind = static_cast<std::uint8_t>(bits & ~acked_by_head);
  if (kind > static_cast<std::uint8_t>(write_request::kind::plan)) body.fail();
  result.is_acked_by_head = bits != kind;
  result.what = static_cast<write_request::kind>(kind);
  result.session = body.take_varint();
  if (result.what == write_request::kind::open_session || result.what == write_request::kind::close_session) {
    if (!body.complete()) return std::nullopt;
    return result;
  }
  result.number = body.take_varint();
  const std::uint64_t below = body.take_varint();
  if (below > result.number) body.fail();
  result.lowest = result.number - below;
  if (result.what == write_request::kind::plan) {
    result.checksum = body.take<std::uint32_t>();
    if (body.failed() || body.left() == 0) return std::nullopt;
    result.value = slice_of(in, body.rest());
    return result;
  }
  switch (body.take<std::uint8_t>()) {
    case static_cast<std::uint8_t>(condition::kind::always): break;
    case static_cast<std::uint8_t>(condition::kind::if_absent): result.when = condition::absent(); break;
    case static_cast<std::uint8_t>(condition::kind::if_version): result.when = condition::is(take_version(body)); break;
    default: body.fail();
  }
  const bytes_view key = body.take_sized(key_size_max);
  if (key.empty()) return std::nullopt;
  bytes_view value;
  if (result.what == write_request::kind::put) {
    result.checksum = body.take<std::uint32_t>();
    value = body.take_raw(body.left());
  }
  if (!body.complete()) return std::nullopt;
  if (value.size() > inline_value_max) {
    result.key = bytes::copy(key);
    result.value = slice_of(in, value).compact();
  } else {
    copy_both(key, value, result.key, result.value);
  }
  return result;
}

void encode(frame& out, std::uint64_t epoch, const write_reply& message) {
  constexpr std::size_t size_max = 2 + 4 * varint_size_max + sizeof(std::uint64_t);
  detail::direct_writer header = begin_directly(out, frame_kind::write_reply, epoch, size_max + message.outcome.size());
  header.put_varint(message.request).put(static_cast<std::uint8_t>(message.status));
  const unsigned flags = (message.result.applied ? flag_applied : 0U) | (message.session != 0 ? flag_session : 0U) |
                         (message.outcome.empty() ? 0U : flag_outcome) | (message.number != 0 ? flag_number : 0U);
  header.put(static_cast<std::uint8_t>(flags));
  put_version(header, message.result.version);
  if (message.session != 0) header.put_u64(message.session);
  if (message.number != 0) header.put_varint(message.number);
  header.put_raw(message.outcome).finish();
}

std::optional<write_reply> decode_write_reply(bytes_view in) {
  reader body = body_of(in);
  write_reply result;
  result.request = body.take_varint();
  result.status = take_status(body);
  const auto flags = body.take<std::uint8_t>();
  if (flags > (flag_applied | flag_session | flag_outcome | flag_number)) body.fail();
  result.result.applied = (flags & flag_applied) != 0;
  result.result.version = take_version(body);
  if ((flags & flag_session) != 0) {
    result.session = body.take<std::uint64_t>();
    if (result.session == 0) body.fail();
  }
  if ((flags & flag_number) != 0) {
    result.number = body.take_varint();
    if (result.number == 0) body.fail();
  }
  if ((flags & flag_outcome) != 0) {
    if (body.left() == 0 || body.left() > outcome_size_limit) return std::nullopt;
    result.outcome = bytes::copy(body.take_raw(body.left()));
  }
  if (!body.complete()) return std::nullopt;
  return result;
}

void encode(frame& out, std::uint64_t epoch, const listen_request& message) {
  begin(out, frame_kind::listen, epoch).put(message.session);
}

std::optional<listen_request> decode_listen(bytes_view in) noexcept {
  reader body = body_of(in);
  const listen_request result{body.take<std::uint64_t>()};
  if (!body.complete() || result.session == 0) return std::nullopt;
  return result;
}

}  // namespace artillery::replication
