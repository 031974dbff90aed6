#include "chains/rebuild/inventory.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "artillery/replication/slots.hpp"
#include "base/codec/cursor.hpp"
#include "replication/interface/epochs.hpp"

namespace artillery::chains {

namespace {

constexpr std::uint8_t inventory_format = 1;

}  // namespace

std::map<std::size_t, stored_copy> stored_copies(const replica_host& replicas, const facts& here) {
  std::map<std::size_t, stored_copy> all;
  for (const std::size_t chain : replicas.stored()) all[chain] = {};
  for (const auto& [chain, own] : here.replicas) {
    const replication::replica_status& now = own.status;
    all[chain] = {replicas.has_read(chain), !own.failure.empty(),
                  now.has_copy ? replication::version{now.last_epoch, now.last} : replication::version{},
                  std::max({now.view.epoch, now.last_epoch, replication::epoch_of_view(now.stored_epoch)})};
  }
  return all;
}

bytes encode_question(const inventory_question& asked) {
  std::vector<std::byte> encoded;
  detail::writer{encoded}.put(inventory_format).put(asked.halts_table);
  return bytes::copy(encoded);
}

std::optional<inventory_question> decode_question(bytes_view in) {
  detail::reader body{in};
  const bool has_format = body.take<std::uint8_t>() == inventory_format;
  const inventory_question asked{body.take<std::uint64_t>()};
  return has_format && !body.failed() ? std::optional{asked} : std::nullopt;
}

/// It begins with 0. In the answer to a survey, nothing follows that byte.
bytes encode_inventory(const inventory& own) {
  std::vector<std::byte> encoded;
  detail::writer out{encoded};
  const seen_table seen = own.seen.value_or(seen_table{});
  out.put(std::uint8_t{0}).put(inventory_format).put(own.cluster).put(own.rank).put(seen.cluster).put(seen.source);
  for (const bool each : {own.seen.has_value(), own.has_halted, own.has_divided_root})
    out.put(static_cast<std::uint8_t>(each));
  out.put_varint(own.copies.size());
  for (const auto& [chain, copy] : own.copies) {
    out.put_varint(chain).put(static_cast<std::uint8_t>(copy.is_read)).put(static_cast<std::uint8_t>(copy.has_failed));
    out.put_varint(copy.last.epoch).put_varint(copy.last.seq).put_varint(copy.epoch);
  }
  out.put(own.size.resized_at).put(static_cast<std::uint8_t>(own.size.copies));
  return bytes::copy(encoded);
}

std::optional<inventory> decode_inventory(bytes_view in) {
  detail::reader body{in};
  if (body.take<std::uint8_t>() != 0 || body.take<std::uint8_t>() != inventory_format) return std::nullopt;
  inventory found{.cluster = body.take<std::uint64_t>(), .rank = body.take<std::uint64_t>()};
  const seen_table seen{body.take<std::uint64_t>(), body.take<std::uint64_t>()};
  if (body.take<bool>()) found.seen = seen;
  for (bool* each : {&found.has_halted, &found.has_divided_root}) *each = body.take<bool>();
  for (std::size_t left = body.take_count(replication::chains_max, 6); left != 0; --left) {
    const auto chain = static_cast<std::size_t>(body.take_varint());
    found.copies[chain] = {
        body.take<bool>(), body.take<bool>(), {body.take_varint(), body.take_varint()}, body.take_varint()};
  }
  found.size = {body.take<std::uint64_t>(), body.take<std::uint8_t>()};
  if (found.size.copies > replication::view_replicas_max) body.fail();
  return body.failed() ? std::nullopt : std::optional{std::move(found)};
}

}  // namespace artillery::chains
