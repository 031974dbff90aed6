#include "fuzz/replication_examples.hpp"
#include "fuzz/targets.hpp"
#include "replication/model/reserved.hpp"

namespace fuzz {
namespace {

using replication::frame_kind;

constexpr std::size_t value_size_max = 4096;
constexpr std::uint64_t frame_epoch = 2;

/// Checks the decoder of one kind. Decoders of frames with values take shared memory.
template <class Decode>
void run_kind(bytes_view data, Decode decode) {
  check_round_trip(
      data, [&](bytes_view frame) { return decode(bytes::copy(frame)); },
      [](const auto& message) { return encoded_frame(frame_epoch, message); });
}

/// For kinds whose body is one number.
template <class Decode, class Encode>
void run_number(bytes_view data, Decode decode, Encode encode) {
  check_round_trip(data, decode, [&](std::uint64_t number) {
    replication::frame out;
    encode(out, frame_epoch, number);
    return joined(out);
  });
}

/// Like `check_round_trip`, for what is encoded as `bytes`.
template <class Decode, class Encode>
void run_part(bytes_view data, Decode decode, Encode encode) {
  check_round_trip(
      data, [&](bytes_view part) { return decode(bytes::copy(part)); },
      [&](const auto& what) { return copy_of(encode(what)); });
}

void run_query(bytes_view data) {
  run_part(data, replication::decode_query, replication::encode_query);
}

void run_query_reply(bytes_view data) {
  run_part(data, replication::decode_query_reply, [](const replication::query_reply& what) {
    static_cast<void>(replication::window_page_of(what.result));
    return bytes::copy(encoded_query_reply(frame_epoch, what.result));
  });
}

/// A series above the limit of its size is well-formed, too. The encoder leaves out its last puts.
std::optional<bytes> encoded_again(const bytes& plan) {
  auto series = replication::series_reader::open(plan);
  if (!series) return std::nullopt;
  std::vector<replication::key_value> puts;
  while (!series->at_end()) puts.push_back(series->take());
  return replication::encode_series(puts);
}

/// The value of a write may also be that of a reserved object.
void run_plan(bytes_view data) {
  const auto encode_any = [](const auto& row) { return replication::encode_row(row); };
  // A plan cannot be compared, so its encoding stands for it.
  const auto normalised = [](const bytes& part) {
    const auto plan = replication::decode_plan(part);
    return plan ? std::optional{replication::encode_plan(*plan)} : std::nullopt;
  };
  run_part(data, normalised, [](const bytes& plan) { return plan; });
  run_part(data, encoded_again, [](const bytes& plan) { return plan; });
  run_part(data, replication::decode_object_terms, encode_any);
  run_part(data, replication::decode_session_terms, encode_any);
  run_part(data, replication::decode_clock_reading, encode_any);
  run_part(data, replication::decode_large_value, encode_any);
}

void run_outcome(bytes_view data) {
  run_part(data, replication::decode_outcome, replication::encode_outcome);
}

void run_replication_frame(bytes_view data) {
  const auto header = replication::decode_header(data);
  if (!header) return;
  switch (header->kind) {
    case frame_kind::append:
      return check_round_trip(
          data, [](bytes_view frame) { return replication::decode_append(bytes::copy(frame), value_size_max); },
          [&](const auto& records) { return encoded_records(header->epoch, records); });
    case frame_kind::ack: return run_kind(data, replication::decode_ack);
    case frame_kind::watermark_query: return run_kind(data, replication::decode_watermark_query);
    case frame_kind::watermark_reply: return run_kind(data, replication::decode_watermark_reply);
    case frame_kind::read:
      // The key in a decoded request points into the frame.
      return check_round_trip(data, replication::decode_read_request,
                              [](const auto& message) { return encoded_frame(frame_epoch, message); });
    case frame_kind::query:
      if (const auto request = replication::decode_read_request(data)) run_query(request->key);
      return;
    case frame_kind::query_reply: return run_query_reply(data);
    case frame_kind::read_reply: return run_kind(data, replication::decode_read_reply);
    case frame_kind::write:
      if (const auto request = replication::decode_write_request(bytes::copy(data))) run_plan(request->value);
      return run_kind(data, replication::decode_write_request);
    case frame_kind::write_reply:
      if (const auto reply = replication::decode_write_reply(data)) run_outcome(reply->outcome);
      return run_kind(data, replication::decode_write_reply);
    case frame_kind::view_reply:
      return check_round_trip(data, replication::decode_view,
                              [](const replication::view& what) { return encoded_view(frame_epoch, what); });
    case frame_kind::checkpoint:
      return run_kind(data, [](const bytes& frame) { return replication::decode_checkpoint(frame, value_size_max); });
    case frame_kind::listen: return run_kind(data, replication::decode_listen);
    case frame_kind::call: return run_kind(data, replication::decode_call);
    case frame_kind::probe_reply: return run_kind(data, replication::decode_probe_reply);
    case frame_kind::position: return run_kind(data, replication::decode_position);
    case frame_kind::committed: return run_number(data, replication::decode_committed, replication::encode_committed);
    case frame_kind::durable: return run_number(data, replication::decode_durable, replication::encode_durable);
    case frame_kind::settings: return run_kind(data, replication::decode_settings);
    default: return;  // without a body, or a handshake
  }
}

/// Corrects the start that all modules share, up to the cluster's tag.
input valid_handshake(bytes_view data, frame_kind kind) {
  constexpr std::size_t start_size = artillery::detail::wire_prefix_size + 1 + 4;
  if (data.size() < start_size) return copy_of(data);
  input valid;
  artillery::detail::writer out{valid};
  artillery::detail::put_prefix(out, {artillery::detail::module::replication, static_cast<std::uint8_t>(kind), 0});
  out.put(std::uint8_t{0}).put(cluster).put_raw(data.subspan(start_size));
  return valid;
}

void run_replication_handshake(bytes_view data) {
  const auto encode_any = [](const auto& message) { return encoded_frame(cluster, message); };
  std::error_code error;
  check_round_trip(
      valid_handshake(data, frame_kind::hello),
      [&](bytes_view frame) { return replication::decode_hello(frame, cluster, error); }, encode_any);
  check_round_trip(
      valid_handshake(data, frame_kind::welcome),
      [&](bytes_view frame) { return replication::decode_welcome(frame, cluster, error); }, encode_any);
}

std::vector<input> replication_handshakes() {
  using namespace replication;
  const replica_id from{{3, 4}, 5};
  return {
      encoded_frame(cluster, hello{link_role::client, 1, 0, {}}),
      encoded_frame(cluster, hello{link_role::predecessor, 1, 2, from}),
      encoded_frame(cluster, hello{link_role::learner, 1, 2, from, artillery::endpoint::v4(10, 0, 0, 3, 7000), 5}),
      encoded_frame(cluster, welcome{reply_status::ok, 1, 2, from, {2, 9}, 8}),
      encoded_frame(cluster, welcome{.from = from, .last = {2, 9}, .branches = {{{1, {}, true}, {2, {1, 4}, false}}}})};
}

}  // namespace

const target replication_frame{"replication_frame", run_replication_frame,
                               [] { return replication_frames(frame_epoch, 9); }};
const target replication_handshake{"replication_handshake", run_replication_handshake, replication_handshakes};

}  // namespace fuzz
