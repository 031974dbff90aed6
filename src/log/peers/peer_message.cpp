#include "log/peers/peer_message.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/codec/cursor.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

namespace {

/// Returns the numbers of a message in their order on the wire.
template <class Message>
auto numbers_of(Message& all) {
  auto& from = all.from;
  return std::array{&from.self.id.incarnation,
                    &from.log,
                    &from.checked_in,
                    &from.first,
                    &from.last,
                    &from.stored,
                    &from.applied,
                    &from.allows,
                    &from.needs,
                    &from.kept_from,
                    &all.index,
                    &all.snapshot.at.log,
                    &all.snapshot.at.epoch,
                    &all.snapshot.at.index,
                    &all.snapshot.size,
                    &all.offset};
}

void put_digests(const std::vector<state_digest>& digests, detail::writer& out) {
  out.put_varint(digests.size());
  for (const state_digest& each : digests) out.put(each.index).put(each.value);
}

std::vector<state_digest> take_digests(detail::reader& body) {
  std::vector<state_digest> digests(body.take_count(machine_report::digests_max, sizeof(state_digest)));
  for (state_digest& each : digests) {
    each.index = body.take<std::uint64_t>();
    each.value = body.take<std::uint64_t>();
  }
  return digests;
}

void put_term_report(const term_report& term, detail::writer& out) {
  out.put_varint(term.number).put(term.is_candidate).put(term.has_ended);
  if (term.has_ended) out.put(term.successor);
}

term_report take_term_report(detail::reader& body) noexcept {
  term_report term{.number = body.take_varint(), .is_candidate = body.take<bool>()};
  term.has_ended = body.take<bool>();
  if (term.has_ended) term.successor = body.take_node_id();
  return term;
}

void put_later_fields(const machine_report& from, detail::writer& out) {
  out.put(from.is_follower).put(from.has_machine).put(from.has_blocking_digest).put_varint(from.replicas_min);
  out.put(from.is_behind).put(from.can_apply).put(from.is_adopting).put(static_cast<std::uint8_t>(from.offer));
  out.put_varint(from.hashes_at).put_varint(from.digest_millis);
  out.put_varint(from.digest_version).put_varint(from.compares_from).put_varint(from.outvoted_at);
  if (from.digest_version != 0) put_digests(from.digests, out);
  put_term_report(from.term, out);
}

void take_later_fields(detail::reader& body, machine_report& from) {
  from.is_of_0_3 = body.left() == 0;
  if (from.is_of_0_3) {
    from.is_behind = from.state == machine_state::catching_up;
    from.can_apply = from.state == machine_state::complete || from.state == machine_state::stalled;
    return;
  }
  from.is_follower = body.take<bool>();
  from.has_machine = body.take<bool>();
  from.has_blocking_digest = body.take<bool>();
  from.replicas_min = body.take_varint();
  from.is_behind = body.take<bool>();
  from.can_apply = body.take<bool>();
  from.is_adopting = body.take<bool>();
  from.offer = std::min(static_cast<digest_offer>(body.take<std::uint8_t>()), digest_offer::ready);
  for (std::uint64_t* number :
       {&from.hashes_at, &from.digest_millis, &from.digest_version, &from.compares_from, &from.outvoted_at})
    *number = body.take_varint();
  if (from.digest_version != 0) from.digests = take_digests(body);
  from.term = take_term_report(body);
}

void put_transfer_fields(const peer_message& message, detail::writer& out) {
  for (const snapshot_tag& tag : {message.from.offers, message.from.receives})
    out.put_varint(tag.index).put(tag.checksum);
  out.put(message.snapshot.has_files).put_varint(message.length).put(message.held_micros);
}

void take_transfer_fields(detail::reader& body, peer_message& message) {
  for (snapshot_tag* tag : {&message.from.offers, &message.from.receives})
    *tag = {body.take_varint(), body.take<std::uint32_t>()};
  message.snapshot.has_files = body.take<bool>();
  message.length = body.take_varint();
  message.held_micros = body.take<std::uint32_t>();
}

void put_witness_fields(const machine_report& from, detail::writer& out) {
  out.put_varint(from.copy_of.index).put(from.copy_of.checksum).put_varint(from.meets_at).put(from.is_contested);
}

void take_witness_fields(detail::reader& body, machine_report& from) {
  from.copy_of = {body.take_varint(), body.take<std::uint32_t>()};
  from.meets_at = body.take_varint();
  from.is_contested = body.take<bool>();
}

template <class Report>
auto numbers_of_skips(Report& all) {
  return std::array{&all.checked_in, &all.version, &all.mark, &all.has, &all.may_have, &all.stopped_at};
}

bytes encode_whole(const peer_message& message) {
  const machine_report& from = message.from;
  std::vector<std::byte> encoded;
  encoded.reserve(message.piece.size() + from.problem.size() + 512);  // so that a piece is not moved again
  detail::writer out{encoded};
  out.put(static_cast<std::uint8_t>(message.what)).put(static_cast<std::uint8_t>(from.state)).put(from.has_directory);
  out.put(from.self.id.node).put(from.self.at).put(message.snapshot.checksum);
  for (const std::uint64_t* number : numbers_of(message)) out.put_varint(*number);
  // Release 0.3 would compare digests of any version.
  put_digests(from.digest_version == 0 ? from.digests : std::vector<state_digest>{}, out);
  out.put_sized(from.problem.substr(0, machine_report::problem_size_max));
  out.put_varint(message.batches.size());
  for (const batch& each : message.batches) out.put_sized(each.encoded.view());
  out.put_sized(message.piece.view());
  if (!from.is_of_0_3) put_later_fields(from, out);
  if (!from.is_of_0_3) put_transfer_fields(message, out);
  if (!from.is_of_0_3) put_witness_fields(from, out);
  if (!from.is_of_0_3 && (from.skips || message.hole_bytes != 0)) out.put_varint(message.hole_bytes);
  if (!from.is_of_0_3 && from.skips) {
    for (const std::uint64_t* number : numbers_of_skips(*from.skips)) out.put_varint(*number);
  }
  if (message.piece.empty()) return bytes::copy(encoded);
  const auto kept = std::make_shared<const std::vector<std::byte>>(std::move(encoded));
  return bytes::over(*kept, [kept] {});
}

}  // namespace

bytes encode_peer_message(const peer_message& message) {
  const machine_report& from = message.from;
  if (!from.is_follower || counts_followers()) return encode_whole(message);
  peer_message sent = message;
  sent.from = {.self = from.self,
               .log = from.log,
               .needs = from.needs,
               .can_apply = from.can_apply,
               .digest_version = from.digest_version,
               .compares_from = from.compares_from,
               .is_follower = true,
               .receives = from.receives,
               .skips = from.skips};
  return encode_whole(sent);
}

std::optional<peer_message> decode_peer_message(const bytes& in) {
  detail::reader body{in};
  const auto take_bytes = [&] {
    const std::size_t size = body.take_sized(in.size()).size();
    return in.slice(in.size() - body.left() - size, size);
  };
  peer_message message;
  machine_report& from = message.from;
  message.what = static_cast<peer_message::kind>(body.take<std::uint8_t>());
  from.state = static_cast<machine_state>(body.take<std::uint8_t>());
  if (message.what > peer_message::kind::preparing || from.state > machine_state::failed) return std::nullopt;
  from.has_directory = body.take<bool>();
  from.self.id.node = body.take_node_id();
  from.self.at = body.take_endpoint();
  message.snapshot.checksum = body.take<std::uint32_t>();
  for (std::uint64_t* number : numbers_of(message)) *number = body.take_varint();
  from.digests = take_digests(body);
  from.problem = as_text(body.take_sized(machine_report::problem_size_max));
  for (std::size_t left = body.take_count(in.size(), 1); left > 0; --left) {
    auto next = decode_batch(take_bytes());
    if (!next) return std::nullopt;
    message.batches.push_back(*std::move(next));
  }
  message.piece = take_bytes();
  take_later_fields(body, from);
  if (!from.is_of_0_3) take_transfer_fields(body, message);
  if (body.left() != 0) take_witness_fields(body, from);
  if (body.left() != 0) message.hole_bytes = body.take_varint();
  if (body.left() != 0) {
    for (std::uint64_t* number : numbers_of_skips(from.skips.emplace())) *number = body.take_varint();
  }
  if (body.failed()) return std::nullopt;  // later releases may append fields
  return message;
}

}  // namespace artillery::replication::machines
