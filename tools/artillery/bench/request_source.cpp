#include "bench/request_source.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace tool::bench {

namespace {

/// YCSB draws from this many ranks, however many objects there are. So the first rank always has a share of 3.8 %.
constexpr std::uint64_t scrambled_ranks = 10'000'000'000;

/// Returns the number of objects onto which the ranks are hashed. It is fixed, so that inserts do not change which
/// objects are popular, and has room for twice the expected inserts, as in YCSB. The upper limit keeps draws cheap,
/// since each draw of a missing object is repeated. A run with only a time limit has no expected inserts, so it draws
/// from the loaded objects.
std::uint64_t scrambled_range_for(const workload& wanted, std::uint64_t objects, std::uint64_t operations) {
  const double inserts = static_cast<double>(operations) * wanted.share_of(operation::insert) / 100;
  return std::min(objects + static_cast<std::uint64_t>(2 * inserts), 10 * objects);
}

}  // namespace

request_source::request_source(const workload& wanted, std::uint64_t objects, std::uint64_t seed,
                               std::uint64_t operations)
    : wanted_{wanted},
      random_{seed},
      scan_lengths_{wanted.scan_length},
      initial_{objects},
      scrambled_range_{scrambled_range_for(wanted, objects, operations)},
      mean_age_{static_cast<double>(objects) * wanted.recent_objects / -std::log1p(-wanted.recent_percent / 100)} {
  shared_->usable = shared_->begun = objects;
  std::partial_sum(wanted.shares.begin(), wanted.shares.end(), cumulative_shares_.begin());
}

request_source request_source::fork(std::uint64_t seed) const {
  request_source other = *this;
  other.random_ = random_bits{seed};
  return other;
}

request request_source::next() {
  const double point = draw_fraction(random_) * cumulative_shares_.back();
  const auto what =
      static_cast<operation>(std::ranges::count_if(cumulative_shares_, [point](double end) { return end <= point; }));
  if (what == operation::scan) return {what, next_object(), scan_lengths_.draw(random_)};
  if (what != operation::insert) return {what, next_object()};
  return {what, shared_->begun++};
}

void request_source::inserted(std::uint64_t object) {
  const std::scoped_lock lock{shared_->mutex};
  std::deque<bool>& known = shared_->is_acknowledged;
  known.resize(objects() - shared_->usable);
  known.at(object - shared_->usable) = true;
  for (; !known.empty() && known.front(); ++shared_->usable) known.pop_front();
}

std::uint64_t request_source::next_object() {
  const std::uint64_t usable = shared_->usable;
  const std::uint64_t count = wanted_.follows_ycsb ? initial_ : usable;
  switch (wanted_.spread) {
    case distribution::zipfian: return wanted_.follows_ycsb ? next_scrambled(usable) : ranks_.draw(random_, usable) - 1;
    case distribution::latest: return usable - ranks_.draw(random_, usable);
    case distribution::exponential: return next_exponential(usable);
    case distribution::uniform: return random_.below(count);
    case distribution::hotspot: return next_in_hotspot(count);
    case distribution::sequential: break;
  }
  std::uint64_t turn = shared_->turn;
  while (!shared_->turn.compare_exchange_weak(turn, turn < count ? turn + 1 : 1)) {
  }
  return turn < count ? turn : 0;
}

std::uint64_t request_source::next_scrambled(std::uint64_t usable) {
  for (;;) {
    const std::uint64_t object = artillery::detail::mix64(ranks_.draw(random_, scrambled_ranks)) % scrambled_range_;
    if (object < usable) return object;
  }
}

std::uint64_t request_source::next_in_hotspot(std::uint64_t count) {
  const auto hot =
      std::max<std::uint64_t>(1, static_cast<std::uint64_t>(static_cast<double>(count) * wanted_.hot_objects));
  if (hot == count || draw_fraction(random_) < wanted_.hot_operations) return random_.below(hot);
  return hot + random_.below(count - hot);
}

std::uint64_t request_source::next_exponential(std::uint64_t usable) {
  const auto age = static_cast<std::uint64_t>(-mean_age_ * std::log(1 - draw_fraction(random_)));
  // The distribution is memoryless, so the remainder gives the same shares as repeating each draw that is too large.
  return usable - 1 - age % usable;
}

}  // namespace tool::bench
