#include "replication/views/rate_floor.hpp"

#include <algorithm>

namespace artillery::replication {

void rate_floor::measure(std::uint64_t records, duration passed) noexcept {
  // Older records count less. Rounding up favours the writers.
  constexpr duration measured_max = std::chrono::seconds{2};
  for (; measured_for_ > measured_max; measured_for_ /= 2) records_ -= records_ / 2;
  records_ += records;
  measured_for_ += passed;
  if (records_ != 0 && measured_for_ >= measured_max / 2) interval_max_ = interval();
}

void rate_floor::advance(std::uint64_t acknowledged, duration passed) noexcept {
  // Writers pause during a freeze or a sync, and after `busy`. They may make up for that.
  constexpr duration saved_max = std::chrono::seconds{1};
  unspent_ += passed;
  assured_ += static_cast<std::uint64_t>(unspent_ / interval());
  unspent_ %= interval();
  assured_ = std::clamp(assured_, acknowledged, acknowledged + 1 + static_cast<std::uint64_t>(saved_max / interval()));
}

duration rate_floor::next_in() const noexcept {
  return std::max<duration>(interval() - unspent_, std::chrono::milliseconds{1});
}

void rate_floor::hash(detail::state_hash& into) const {
  into.add(records_).add(measured_for_.count()).add(assured_).add(unspent_.count()).add(interval_max_.count());
}

duration rate_floor::interval() const noexcept {
  return std::clamp(3 * measured_for_ / static_cast<duration::rep>(records_), duration{1}, interval_max_);
}

}  // namespace artillery::replication
