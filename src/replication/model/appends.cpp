#include "replication/model/appends.hpp"

#include <algorithm>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

bytes append_buffers::joined(const bytes& start, const bytes& suffix) {
  constexpr std::size_t buffers_max = 64;
  const std::size_t size = start.size() + suffix.size();
  const auto known = std::find_if(buffers_.begin(), buffers_.end(), [&](const buffer& each) {
    return each.memory.data() == start.data() && each.used == start.size();
  });
  const bool is_known = known != buffers_.end();
  buffer next;
  if (is_known) {
    next = std::move(*known);
    buffers_.erase(known);
  }
  if (!is_known || next.memory.capacity() < size) {
    next = {bytes_buffer{is_known ? size + size / 2 : size}, start.size()};
    std::copy_n(start.data(), start.size(), next.memory.data());
  }
  // Earlier versions share the buffer, and end before these bytes.
  std::copy_n(suffix.data(), suffix.size(), next.memory.data() + next.used);
  next.used = size;
  bytes whole = next.memory.share(0, size);
  if (size <= inline_value_max) return whole;
  std::erase_if(buffers_, [](const buffer& each) { return each.memory.sole_owner(); });
  if (buffers_.size() == buffers_max) buffers_.erase(buffers_.begin());
  buffers_.push_back(std::move(next));
  return whole;
}

bool has_appends(const record& of) noexcept {
  return std::any_of(of.effects.begin(), of.effects.end(), [](const object_effect& each) { return each.kept != 0; });
}

record with_suffixes(record whole) {
  for (object_effect& each : whole.effects) {
    if (each.kept == 0 || std::exchange(each.is_suffix, true)) continue;
    each.value = each.value.slice(each.kept);
  }
  return whole;
}

bool make_whole(object_effect& effect, const stored& before, append_buffers& buffers) {
  if (!before.value || before.value->size() != effect.kept ||
      detail::crc32c(effect.value, before.checksum) != effect.checksum)
    return false;
  effect.value = buffers.joined(*before.value, effect.value);
  effect.is_suffix = false;
  return true;
}

}  // namespace artillery::replication
