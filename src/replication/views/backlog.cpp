#include "replication/views/backlog.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/prefetch.hpp"

namespace artillery::replication {
namespace {

/// A block is full when it has this size, and is then dropped as a whole.
constexpr std::size_t block_bytes = std::size_t{16} << 10U;

}  // namespace

void backlog::restart(const version& base) {
  *this = {};
  base_ = base;
  last_ = base;
}

void backlog::push(const record& next) {
  ARTILLERY_INVARIANT(next.seq == last_.seq + 1);
  const bool begins = blocks_.empty() || blocks_.back().encoded.header.size() >= block_bytes ||
                      blocks_.back().weight >= block_bytes * 4 || blocks_.back().first.epoch != next.epoch;
  if (begins) {
    // Each epoch begins a block, and some have few records.
    if (!blocks_.empty()) blocks_.back().encoded.header.shrink_to_fit();
    blocks_.push_back({.first = next.version(), .encoded = std::exchange(spare_, {})});
    blocks_.back().encoded.header.reserve(block_bytes + 2 * inline_value_max);
  }
  block& into = blocks_.back();
  encode_record(into.encoded, next.epoch, next);
  const std::size_t weight = next.weight();
  detail::prefetch_end(into.encoded.header, weight);
  into.weight += weight;
  weight_ += weight;
  ++into.count;
  last_ = next.version();
}

void backlog::trim(std::uint64_t needed_after, std::size_t bytes_max) {
  while (weight_ > bytes_max && blocks_.front().last_seq() <= needed_after) {
    base_ = {blocks_.front().first.epoch, blocks_.front().last_seq()};
    weight_ -= blocks_.front().weight;
    spare_ = std::move(blocks_.front().encoded);
    spare_.clear();
    blocks_.pop_front();
  }
}

std::size_t backlog::weight_after(std::uint64_t seq) const noexcept {
  if (blocks_.empty() || seq < blocks_.front().first.seq) return weight_;
  const block& first = blocks_.front();
  const std::uint64_t others = std::min<std::uint64_t>(seq - first.first.seq + 1, first.count);
  return weight_ - first.weight * static_cast<std::size_t>(others) / first.count;
}

const backlog::block* backlog::block_with(std::uint64_t seq) const noexcept {
  const auto found =
      std::partition_point(blocks_.begin(), blocks_.end(), [&](const block& each) { return each.last_seq() < seq; });
  return found == blocks_.end() || found->first.seq > seq ? nullptr : &*found;
}

bool backlog::knows(const version& which) const {
  const block* const found = block_with(which.seq);
  return which == base_ || (found != nullptr && found->first.epoch == which.epoch);
}

std::vector<record> backlog::after(std::uint64_t seq) const {
  const block* const found = block_with(seq + 1);
  ARTILLERY_INVARIANT(found != nullptr);
  std::vector<record> all = decode_records(found->encoded, found->first, found->count);
  all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(seq + 1 - found->first.seq));
  return all;
}

void backlog::hash(detail::state_hash& into) const {
  into.add(base_.epoch).add(base_.seq).add(last_.epoch).add(last_.seq);
  for (const block& each : blocks_) into.add(bytes_view{each.encoded.header});
}

}  // namespace artillery::replication
