#include "chains/table/table_copy.hpp"

#include <algorithm>
#include <chrono>

#include "base/random.hpp"

namespace artillery::chains {

namespace {

constexpr duration copy_pause_min = std::chrono::milliseconds{20};
constexpr duration copy_pause_after_failure = std::chrono::milliseconds{200};
constexpr duration copy_timeout = std::chrono::seconds{5};
/// A single read may fail in any failover.
constexpr duration outage_after = std::chrono::seconds{3};

/// All nodes see a change at the same time. Their copies must not reach the table together.
time_point some_time_after(time_point start, duration spread, const node_id& self) noexcept {
  detail::random random{self.low ^ static_cast<std::uint64_t>(start.time_since_epoch().count())};
  return start + duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(spread.count())))};
}

}  // namespace

/// There are about as many nodes as chains, and the table grows with both. So the load on it stays the same.
duration copy_delay_of_bystander(std::size_t chains) noexcept {
  return std::max<duration>(std::chrono::milliseconds{100}, std::chrono::microseconds{50 * chains * chains});
}

bool table_copy::on_read(request_id request, const table_reply& reply, const table_rows* rows, const step& at) {
  const bool is_own = request == reading_;
  if (is_own) reading_ = 0;
  if (rows == nullptr) {
    failure_ = reply.problem.empty() ? reply.error.message() : reply.problem;
    return false;
  }
  answered_at_ = at.now();
  failure_.clear();
  warning_ = reply.problem;
  newest_change_ = std::max(newest_change_, rows->changed);
  newest_notice_ = std::max(newest_notice_, rows->notice);
  if (!is_own) return false;
  rows_ = *rows;
  source_ = reply.source;
  read_by_ = request;
  outdated_at_.reset();
  if (rows_.notice.is_none()) newest_notice_ = {};  // it may have been erased
  return true;
}

void table_copy::flush(interest as, step& at) {
  const bool has_changed = rows_.changed < newest_change_;
  const bool is_urgent =
      !is_from(wanted_from_) || rows_.notice < newest_notice_ || (has_changed && as == interest::planner);
  if (reading_ != 0 || (!is_urgent && !has_changed)) return;
  if (!outdated_at_) outdated_at_ = at.now();
  duration delay_max = copy_delay_of_bystander(at.settings.count);
  if (as == interest::founder) delay_max = std::min<duration>(delay_max, std::chrono::seconds{1});
  const time_point wanted_at = is_urgent ? at.now() : some_time_after(*outdated_at_, delay_max, at.settings.id);
  if (!at.is_due(std::max(wanted_at, asked_at_ + (failure_.empty() ? copy_pause_min : copy_pause_after_failure))))
    return;
  asked_at_ = at.now();
  reading_ = at.read({}, copy_timeout);
}

std::string table_copy::outage(time_point now) const {
  return answered_at_ && now < *answered_at_ + outage_after ? std::string{} : failure_;
}

}  // namespace artillery::chains
