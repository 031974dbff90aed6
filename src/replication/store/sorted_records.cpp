#include "replication/store/sorted_records.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "base/codec/crc32c.hpp"

namespace artillery::replication::memory {
namespace {

/// Returns the number of records in the leaf whose keys are below `key`.
std::size_t rank_of(const leaf& in, std::string_view key) noexcept {
  const auto used = std::span{in.order}.first(in.count);
  const auto is_below = [&](std::uint8_t slot) { return key_less{}(key_of(*in.slots[slot]), key); };
  return static_cast<std::size_t>(std::partition_point(used.begin(), used.end(), is_below) - used.begin());
}

/// Moves the records from this rank on to the end of another leaf.
void move_records(leaf& from, std::size_t rank, leaf& to) noexcept {
  for (std::size_t i = rank; i < from.count; ++i) sorted_records::insert({&to, to.count}, *from.at(i));
  from.count = rank;
}

template <class Leaves>
auto leaf_for(Leaves& leaves, std::string_view key) noexcept {
  const auto last = std::prev(leaves.end());  // keys often come in ascending order
  return key_less{}(key, last->first) ? std::prev(leaves.upper_bound(key)) : last;
}

}  // namespace

std::size_t sorted_records::hint_for(std::string_view key) const noexcept {
  constexpr std::size_t changing_bytes = 3;
  const std::string_view stem = key.substr(0, key.size() - std::min(key.size(), changing_bytes));
  return detail::crc32c(as_bytes(stem)) % hints_.size();
}

void sorted_records::prefetch_leaf(std::string_view key) const noexcept {
  const auto& [begin, likely] = *hints_[hint_for(key)];
  __builtin_prefetch(&begin);
  __builtin_prefetch(&likely.count);
  __builtin_prefetch(&likely.order.back());
}

sorted_records::leaf_map::iterator sorted_records::leaf_for_new(std::string_view key) noexcept {
  leaf_map::iterator& hint = hints_[hint_for(key)];
  const std::string& end = hint->second.end;
  if (key_less{}(key, hint->first) || (!end.empty() && !key_less{}(key, end))) hint = leaf_for(leaves_, key);
  return hint;
}

sorted_records::place sorted_records::place_for(std::string_view key) {
  const auto found = leaf_for_new(key);
  leaf& home = found->second;
  const bool is_last = home.count == 0 || key_less{}(key_of(*home.at(home.count - 1)), key);
  const std::size_t rank = is_last ? home.count : rank_of(home, key);
  if (home.count < leaf::capacity) return {&home, rank};
  // Ascending keys would leave each leaf half empty.
  const std::size_t staying = is_last ? leaf::capacity - leaf::capacity / 8 : leaf::capacity / 2;
  const std::string_view below = key_of(*home.at(staying - 1));
  const std::string_view above = key_of(*home.at(staying));
  const auto shared = std::mismatch(below.begin(), below.end(), above.begin(), above.end()).first - below.begin();
  std::string border{above.substr(0, static_cast<std::size_t>(shared) + 1)};
  const auto next = leaves_.try_emplace(std::next(found), border);
  next->second.end = std::exchange(home.end, std::move(border));
  move_records(home, staying, next->second);
  return key < next->first ? place{&home, rank} : place{&next->second, rank - staying};
}

void sorted_records::insert(const place& at, record& added) noexcept {
  leaf& in = *at.in;
  added.sorted_in = &in;
  added.slot = in.order[in.count];
  std::copy_backward(in.order.begin() + at.rank, in.order.begin() + in.count, in.order.begin() + in.count + 1);
  in.order[at.rank] = added.slot;
  in.slots[added.slot] = &added;
  ++in.count;
}

void sorted_records::erase(const record& gone) noexcept {
  leaf& in = *gone.sorted_in;
  auto* const place_in_order = std::find(in.order.begin(), in.order.end(), gone.slot);
  *std::copy(place_in_order + 1, in.order.begin() + in.count, place_in_order) = gone.slot;
  --in.count;
  // A small leaf is merged with a neighbour, so that erases free the memory of leaves, too. Finding the
  // neighbours takes long, so not every erase tries that.
  if (in.count > leaf::capacity / 4 || in.count % (leaf::capacity / 8) != 0) return;
  const auto own = leaf_for(leaves_, key_of(gone));
  const auto merges = [this](auto lower, auto upper) {
    const std::size_t sum = lower->second.count + upper->second.count;
    if (sum > leaf::capacity * 3 / 4 && lower->second.count != 0 && upper->second.count != 0) return false;
    move_records(upper->second, 0, lower->second);
    lower->second.end = std::move(upper->second.end);
    std::replace(hints_.begin(), hints_.end(), upper, lower);
    leaves_.erase(upper);
    return true;
  };
  if (own != leaves_.begin() && merges(std::prev(own), own)) return;
  if (std::next(own) != leaves_.end()) merges(own, std::next(own));
}

void sorted_records::clear() noexcept {
  leaves_.erase(std::next(leaves_.begin()), leaves_.end());
  leaves_.begin()->second.count = 0;
  leaves_.begin()->second.end.clear();
  hints_.fill(leaves_.begin());
}

std::vector<const record*> sorted_records::first(const key_range& range, key_order order, std::size_t count_max) const {
  std::vector<const record*> found;
  found.reserve(std::min(count_max, 4 * leaf::capacity));
  const auto low = leaf_for(leaves_, range.from().text());
  const auto high = range.to().empty() ? std::prev(leaves_.end()) : leaf_for(leaves_, range.to().text());
  if (high->first < low->first) return found;
  const bool ascends = order == key_order::ascending;
  for (auto next = ascends ? low : high; found.size() < count_max; ascends ? ++next : --next) {
    const leaf& in = next->second;
    std::size_t begin = next == low ? rank_of(in, range.from().text()) : 0;
    std::size_t end = next == high && !range.to().empty() ? rank_of(in, range.to().text()) : in.count;
    while (begin < end && found.size() < count_max) {
      found.push_back(in.at(ascends ? begin++ : --end));
      __builtin_prefetch(found.back());
    }
    if (next == (ascends ? high : low)) break;
  }
  return found;
}

}  // namespace artillery::replication::memory
