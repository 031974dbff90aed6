#include "bench/schedule.hpp"

#include <algorithm>
#include <limits>

#include "base/wide_integer.hpp"

namespace tool::bench {

namespace {

constexpr artillery::detail::uint128 ticks_per_second = artillery::duration::period::den;

}  // namespace

schedule::schedule(const pace& wanted)
    : rate_{wanted.rate},
      own_{wanted.own},
      all_planned_{wanted.operations.value_or(std::numeric_limits<std::uint64_t>::max())},
      end_{wanted.length.value_or(artillery::duration::max())} {
  if (rate_ != 0 && wanted.length) {
    all_planned_ = due_before(end_);
    end_ += catch_up_max;
  }
  planned_ = own_.among(all_planned_);
}

std::optional<artillery::duration> schedule::take(artillery::duration now) noexcept {
  const artillery::duration due = rate_ == 0 ? now : next_due();
  if (is_over(now) || due > now) return std::nullopt;
  ++taken_;
  return due;
}

void schedule::stop(artillery::duration now) noexcept {
  end_ = std::min(end_, now);
}

latencies schedule::backlog(artillery::duration now) const {
  latencies waits;
  // There may be billions. From the newest on, they are added in groups whose waits differ by less than 0.1 %.
  for (std::uint64_t next = own_.among(due_before(std::min(now, end_))); next > taken_;) {
    const std::uint64_t group = std::min(next - taken_, 1 + waits.count() / 1024);
    next -= group;
    waits.add(now - due_time(next), group);
  }
  return waits;
}

artillery::duration schedule::due_time(std::uint64_t number) const noexcept {
  if (rate_ == 0) return {};
  return artillery::duration{
      static_cast<std::int64_t>(std::min(own_.number(number), all_planned_) * ticks_per_second / rate_)};
}

std::uint64_t schedule::due_before(artillery::duration time) const noexcept {
  const auto ticks = static_cast<artillery::detail::uint128>(time.count());
  return std::min(all_planned_, static_cast<std::uint64_t>((ticks * rate_ + ticks_per_second - 1) / ticks_per_second));
}

}  // namespace tool::bench
