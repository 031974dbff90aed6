#include "replication/model/change_history.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/prefetch.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/reserved.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

constexpr std::size_t history_block_bytes = std::size_t{16} << 10U;
/// A reply ends with the record that exceeds one of these limits.
constexpr std::size_t reply_bytes_max = std::size_t{256} << 10U;
constexpr std::size_t examined_max = 8192;
/// Sorting the keys of a block takes about as long as so many reads of it.
constexpr std::uint32_t reads_before_sorting = 4;

}  // namespace

void change_history::restart(std::uint64_t seq) {
  blocks_.clear();
  start_ = seq;
  weight_ = 0;
}

change_history::block& change_history::open_block() {
  if (blocks_.empty() || blocks_.back().weight >= history_block_bytes) {
    // The next block probably needs about as much as the last one.
    const std::size_t needed = blocks_.empty() ? 0 : std::min(blocks_.back().text.size(), history_block_bytes);
    if (spare_.text.capacity() < needed) spare_.text.reserve(needed + 2 * inline_value_max);
    blocks_.push_back(std::exchange(spare_, {}));
  }
  return blocks_.back();
}

void change_history::add(const record& next) {
  if (next.seq <= start_) return;
  block* into = nullptr;  // a record is not split
  const std::size_t weight_before = weight_;
  for (const object_effect& effect : next.effects) {
    if (is_reserved(effect.key.text())) continue;
    if (into == nullptr) into = &open_block();
    const std::size_t before = into->text.size();
    into->changes.push_back({next.seq, before});
    constexpr std::size_t fields_size_max = 66;
    const bool is_small = effect.value.size() <= inline_value_max;
    detail::direct_writer out{into->text, fields_size_max + effect.key.size() + (is_small ? effect.value.size() : 0)};
    out.put_varint(effect.key.size()).put_raw(effect.key).put(effect.tag()).put_varint(next.epoch);
    put_version(out, effect.former);
    out.put_u32(effect.checksum).put_varint(effect.value.size());
    if (is_small) {
      out.put_raw(effect.value);
    } else {
      out.put_varint(into->large.size());
      into->large.push_back(effect.value);
    }
    out.finish();
    const std::size_t weight = sizeof(place) + into->text.size() - before + (is_small ? 0 : effect.value.size());
    into->weight += weight;
    weight_ += weight;
    added_ += weight;
  }
  if (into != nullptr) detail::prefetch_end(into->text, weight_ - weight_before);
}

void change_history::trim(std::size_t bytes_max) {
  // The newest block stays, so that a watch that keeps up gets a change of any size.
  while (weight_ > bytes_max && blocks_.size() > 1) {
    spare_ = std::move(blocks_.front());
    blocks_.pop_front();
    start_ = spare_.changes.back().seq;
    weight_ -= std::exchange(spare_.weight, 0);
    spare_.changes.clear();
    spare_.text.clear();
    spare_.large.clear();
    spare_.reads = 0;
    spare_.by_key.clear();
    if (spare_.text.capacity() > 2 * history_block_bytes) spare_ = {};
  }
}

/// Thousands of watches of single keys may read at once: after a failover, or after one large transaction.
std::optional<std::vector<std::uint32_t>> change_history::look_up(block& in, const key_range& range) {
  if (in.weight < history_block_bytes) return std::nullopt;  // it still grows
  const auto key_at = [&in](std::uint32_t index) {
    return as_text(reader{bytes_view{in.text}.subspan(in.changes[index].offset)}.take_sized(key_size_max));
  };
  if (in.by_key.empty()) {
    if (++in.reads <= reads_before_sorting) return std::nullopt;
    in.by_key.resize(in.changes.size());
    std::iota(in.by_key.begin(), in.by_key.end(), 0U);
    std::ranges::sort(in.by_key, {}, key_at);
  }
  std::vector<std::uint32_t> found;
  auto next = std::ranges::lower_bound(in.by_key, range.from().text(), {}, key_at);
  for (; next != in.by_key.end() && range.contains(key_at(*next)); ++next) {
    if (found.size() > in.changes.size() / 16) return std::nullopt;
    found.push_back(*next);
  }
  std::ranges::sort(found);
  return found;
}

std::size_t change_history::take(const block& from, const place& at, const key_range& range, query_result& into) {
  reader in{bytes_view{from.text}.subspan(at.offset)};
  const bytes_view key = in.take_sized(key_size_max);
  if (!range.contains(as_text(key))) return 0;
  if (as_text(key).starts_with(lock_queue_prefix) && !shows_lock_queues(range)) return 0;
  object_effect kind;
  static_cast<void>(kind.set_tag(in.take<std::uint8_t>()));
  change& next = into.changes.emplace_back();
  next.what = kind.cause();
  next.is_endless = kind.remark.is_endless;
  next.version = {in.take_varint(), at.seq};
  next.former = take_version(in);
  const auto checksum = in.take<std::uint32_t>();
  const auto size = static_cast<std::size_t>(in.take_varint());
  bytes value;
  copy_both(key, size <= inline_value_max ? in.take_raw(size) : bytes_view{}, next.key, value);
  if (kind.what == object_effect::kind::erase) return key.size();
  next.value = size <= inline_value_max ? std::move(value) : from.large[static_cast<std::size_t>(in.take_varint())];
  into.checksums.push_back(checksum);
  return key.size() + size;
}

std::uint64_t change_history::read(const key_range& range, std::uint64_t seq, std::uint64_t commit,
                                   query_result& into) {
  std::size_t size = 0;
  std::size_t examined = 0;
  if (mutant(mutation::watch_repeats_position) && seq != 0) --seq;
  std::uint64_t reached = seq;
  struct {
    std::uint64_t seq = 0;
    std::size_t changes = 0;
    std::size_t checksums = 0;
  } whole;  // the reply before the present record
  const auto fits = [&](const block& in, const place& at) {
    if (at.seq != reached && (size >= reply_bytes_max || examined >= examined_max)) return false;
    if (at.seq != reached) whole = {reached, into.changes.size(), into.checksums.size()};
    reached = at.seq;
    ++examined;
    size += take(in, at, range, into);
    if (size <= 4 * reply_bytes_max || whole.changes == 0) return true;
    // A record with large values needs a frame of its own.
    into.changes.resize(whole.changes);
    into.checksums.resize(whole.checksums);
    reached = whole.seq;
    return false;
  };
  const auto is_past = [seq](const place& each) { return each.seq <= seq; };
  auto from = std::partition_point(blocks_.begin(), blocks_.end(),
                                   [&](const block& each) { return is_past(each.changes.back()); });
  for (; from != blocks_.end(); ++from) {
    if (examined >= examined_max) return reached;
    auto next = std::partition_point(from->changes.begin(), from->changes.end(), is_past);
    if (const auto few = look_up(*from, range)) {
      const std::size_t with_block = examined + static_cast<std::size_t>(from->changes.end() - next);
      for (const std::uint32_t index : *few) {
        if (!is_past(from->changes[index]) && !fits(*from, from->changes[index])) return reached;
      }
      examined = with_block;
      reached = from->changes.back().seq;
      continue;
    }
    for (; next != from->changes.end(); ++next) {
      if (!fits(*from, *next)) return reached;
    }
  }
  return commit;
}

}  // namespace artillery::replication
