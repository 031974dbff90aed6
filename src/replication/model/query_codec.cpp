#include <algorithm>
#include <array>

#include "base/codec/crc32c.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/query.hpp"

namespace artillery::replication {
namespace {

/// The position in this list, from 1 on, is the code on the wire.
constexpr std::array query_errors{errc::too_large, errc::invalid_cursor, errc::compacted, errc::future_version,
                                  errc::too_many_watches};

constexpr std::size_t changes_per_reply_max = 1U << 16U;
constexpr std::uint8_t page_descends = 1;
constexpr std::uint8_t page_lacks_values = 2;
constexpr std::uint8_t item_has_value = 1;
constexpr std::uint8_t item_expires = 2;
constexpr std::uint8_t item_has_session = 4;
constexpr unsigned change_kind_shift = 2;

/// Writes the values of a reply. Large ones follow the headers, and are not copied.
class value_writer {
public:
  value_writer(frame& out, const std::vector<std::uint32_t>& checksums) noexcept : out_{out}, checksums_{checksums} {}

  void put(const bytes& value) {
    writer header{out_.header};
    header.put(next_ < checksums_.size() ? checksums_[next_] : detail::crc32c(value)).put_varint(value.size());
    ++next_;
    if (value.size() > inline_value_max) return out_.body.push_back(value);
    header.put_raw(value.view());
  }

private:
  frame& out_;
  const std::vector<std::uint32_t>& checksums_;
  std::size_t next_ = 0;
};

/// Reads them again. The places that it is given must not move until `finish`.
class value_reader {
public:
  value_reader(reader& in, const bytes& whole) noexcept : in_{in}, whole_{whole} {}

  void take(std::optional<bytes>& into) {
    const value next{&into, in_.take<std::uint32_t>(), in_.take_varint()};
    if (next.size > inline_value_max) return trailing_.push_back(next);
    fill(next);
  }
  void finish() {
    for (const value& each : trailing_) fill(each);
  }

private:
  struct value {
    std::optional<bytes>* into;
    std::uint32_t checksum;
    std::uint64_t size;
  };

  void fill(const value& next) {
    if (next.size > in_.left()) return in_.fail();
    const bytes_view raw = in_.take_raw(static_cast<std::size_t>(next.size));
    if (detail::crc32c(raw) != next.checksum) return in_.fail();
    *next.into = raw.empty() ? bytes{} : slice_of(whole_, raw);
  }

  reader& in_;
  const bytes& whole_;
  std::vector<value> trailing_;
};

void put_entry(writer& out, value_writer& values, const entry& each) {
  const unsigned flags = (each.value ? item_has_value : 0U) | (each.expires_in ? item_expires : 0U) |
                         (each.session != session_id::none ? item_has_session : 0U);
  out.put(static_cast<std::uint8_t>(flags)).put_sized(each.key.view());
  if (each.expires_in) put_time(out, *each.expires_in);
  if (each.session != session_id::none) put_session_id(out, each.session);
  if (!each.value) return;
  put_version(out, each.version);
  values.put(*each.value);
}

void take_entry(reader& in, const bytes& whole, value_reader& values, entry& into) {
  const auto flags = in.take<std::uint8_t>();
  if (flags > (item_has_value | item_expires | item_has_session)) in.fail();
  into.key = take_slice(in, whole, key_size_max);
  if ((flags & item_expires) != 0) into.expires_in = take_time(in);
  if ((flags & item_has_session) != 0) into.session = take_session_id(in);
  if ((flags & item_has_value) == 0) return;
  into.version = take_version(in);
  values.take(into.value);
}

void put_change(writer& out, value_writer& values, const change& each) {
  const unsigned flags = (each.value ? item_has_value : 0U) | (each.is_endless ? 0U : item_expires) |
                         static_cast<unsigned>(each.what) << change_kind_shift;
  out.put(static_cast<std::uint8_t>(flags)).put_sized(each.key.view());
  put_version(out, each.version);
  put_version(out, each.former);
  if (each.value) values.put(*each.value);
}

void take_change(reader& in, const bytes& whole, value_reader& values, change& into) {
  const unsigned flags = in.take<std::uint8_t>();
  if (flags >> change_kind_shift > static_cast<unsigned>(change::kind::expire)) return in.fail();
  into.what = static_cast<change::kind>(flags >> change_kind_shift);
  into.is_endless = (flags & item_expires) == 0;
  into.key = take_slice(in, whole, key_size_max);
  into.version = take_version(in);
  into.former = take_version(in);
  if ((flags & item_has_value) != 0) values.take(into.value);
}

/// These fields have a fixed size, so that they can be replaced in an encoded reply.
void put_address(writer& out, std::uint64_t request, const continuation& part) {
  out.put(request).put(part.after).put(part.goes_on);
}

}  // namespace

std::size_t query_result::weight() const noexcept {
  constexpr std::size_t overhead = 32;
  std::size_t sum = overhead;
  if (found.objects.empty()) sum += 4 * overhead * static_cast<std::size_t>(count);  // for the work of counting
  for (const entry& each : found.objects) sum += overhead + each.key.size() + (each.value ? each.value->size() : 0);
  for (const change& each : changes) sum += overhead + each.key.size() + (each.value ? each.value->size() : 0);
  return sum;
}

bytes encode_query(const query& asked) {
  std::vector<std::byte> text;
  text.reserve(128);
  writer out{text};
  out.put(static_cast<std::uint8_t>(asked.what));
  if (asked.what == query::kind::objects) {
    out.put_varint(asked.keys.size());
    for (const bytes& each : asked.keys) out.put_sized(each.view());
    return bytes::copy(text);
  }
  if (asked.what == query::kind::log_window) {
    const auto& [own, from, bytes_max] = asked.of_log;
    out.put_varint(own.log).put_varint(own.epoch).put_varint(own.index).put_varint(from).put_varint(bytes_max);
    return bytes::copy(text);
  }
  put_range(out, asked.range);
  if (asked.what == query::kind::changes) {
    put_version(out, asked.after);
    out.put_varint(asked.window);
    return bytes::copy(text);
  }
  const unsigned flags = (asked.page.order() == key_order::descending ? page_descends : 0U) |
                         (asked.page.has_values() ? 0U : page_lacks_values);
  out.put(static_cast<std::uint8_t>(flags)).put_varint(asked.page.limit()).put_sized(asked.page.cursor().view());
  return bytes::copy(text);
}

std::optional<query> decode_query(bytes_view in) {
  reader body{in};
  query asked{.what = take_enum(body, query::kind::log_window)};
  if (asked.what == query::kind::objects) {
    asked.keys.resize(body.take_count(keys_per_read_max, 2));
    for (bytes& each : asked.keys) each = bytes::copy(body.take_sized(key_size_max));
  } else if (asked.what == query::kind::log_window) {
    asked.of_log.own = {body.take_varint(), body.take_varint(), body.take_varint()};
    asked.of_log.from = body.take_varint();
    asked.of_log.bytes_max = static_cast<std::size_t>(body.take_varint());
  } else {
    asked.range = take_range(body);
  }
  if (asked.what == query::kind::changes) {
    asked.after = take_version(body);
    asked.window = static_cast<std::size_t>(body.take_varint());
  }
  if (asked.what == query::kind::scan || asked.what == query::kind::count) {
    const auto flags = body.take<std::uint8_t>();
    if (flags > (page_descends | page_lacks_values)) body.fail();
    asked.page.reverse((flags & page_descends) != 0).keys_only((flags & page_lacks_values) != 0);
    asked.page.limit(static_cast<std::size_t>(body.take_varint()));
    asked.page.cursor(bytes::copy(body.take_sized(cursor_size_max)));
  }
  if (!body.complete() || check_query(asked)) return std::nullopt;
  return asked;
}

void encode_query_reply(frame& out, std::uint64_t epoch, std::uint64_t request, const query_result& result) {
  writer header = begin(out, frame_kind::query_reply, epoch);
  const auto* const code =
      std::find_if(query_errors.begin(), query_errors.end(), [&](errc each) { return result.refusal == each; });
  put_address(header, request, result.part);
  header.put(static_cast<std::uint8_t>(code == query_errors.end() ? 0 : code - query_errors.begin() + 1));
  put_version(header.put(result.found.committed), result.found.as_of);
  header.put_sized(result.found.cursor.view()).put_varint(result.count);
  value_writer values{out, result.checksums};
  header.put_varint(result.found.objects.size());
  for (const entry& each : result.found.objects) put_entry(header, values, each);
  header.put_varint(result.changes.size());
  for (const change& each : result.changes) put_change(header, values, each);
}

void readdress_query_reply(frame& reply, std::uint64_t request, const continuation& part) {
  const std::size_t size = reply.header.size();
  writer end{reply.header};
  put_address(end, request, part);
  std::copy(reply.header.begin() + static_cast<std::ptrdiff_t>(size), reply.header.end(),
            reply.header.begin() + frame_header_size);
  reply.header.resize(size);
}

std::optional<query_reply> decode_query_reply(const bytes& in) {
  const bytes whole = in.compact();  // the user may keep slices of it for long
  reader body = body_of(whole);
  query_reply reply{body.take<std::uint64_t>(), {}};
  query_result& result = reply.result;
  result.part = {body.take<std::uint64_t>(), body.take<bool>()};
  const auto code = body.take<std::uint8_t>();
  if (code > query_errors.size()) return std::nullopt;
  if (code != 0) result.refusal = query_errors[code - 1U];
  result.found.committed = body.take<bool>();
  result.found.as_of = take_version(body);
  result.found.cursor = bytes::copy(body.take_sized(cursor_size_max));
  result.count = body.take_varint();
  value_reader values{body, whole};
  result.found.objects.resize(body.take_count(scan_options::limit_max, 3));
  for (entry& each : result.found.objects) take_entry(body, whole, values, each);
  result.changes.resize(body.take_count(changes_per_reply_max, 7));
  for (change& each : result.changes) take_change(body, whole, values, each);
  values.finish();
  if (!body.complete()) return std::nullopt;
  return reply;
}

}  // namespace artillery::replication
