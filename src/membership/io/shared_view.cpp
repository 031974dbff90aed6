#include "membership/io/shared_view.hpp"

#include <algorithm>
#include <utility>

namespace artillery::membership {

void shared_view::post(const core& from, bool all) {
  std::shared_ptr<const std::vector<member>> outdated;  // is freed outside the lock
  std::shared_ptr<const rows> fresh;
  if (all) fresh = std::make_shared<const rows>(from.table().begin(), from.table().end());
  const std::lock_guard lock{mutex_};
  counters_ = from.counted();
  maps_weight_ = from.maps().weight();
  if (!all) return;
  if (std::exchange(revision_, from.revision()) != from.revision()) outdated.swap(listed_);
  self_ = from.self();
  present_ = from.present();
  observed_ = from.observed();
  rows_.swap(fresh);
}

void shared_view::bound_to(const endpoint& at) {
  const std::lock_guard lock{mutex_};
  bound_ = at;
}

void shared_view::remark_on_address(std::string remark) {
  const std::lock_guard lock{mutex_};
  address_remark_ = std::move(remark);
}

std::vector<member> shared_view::members() const {
  std::vector<member> all;
  std::shared_ptr<const rows> shared;
  {
    const std::lock_guard lock{mutex_};
    all.push_back(self_);
    shared = rows_;
  }
  all.reserve(shared->size() + 1);
  for (const member_row& row : *shared) {
    if (row.is_listed()) all.push_back(to_member(row));
  }
  return all;
}

std::vector<member> shared_view::owners(std::string_view key, std::size_t count, const owner_options& options) const {
  std::unique_lock lock{mutex_};
  auto listed = listed_;
  if (listed == nullptr) {
    const std::uint64_t revision = revision_;
    lock.unlock();
    listed = std::make_shared<const std::vector<member>>(members());
    lock.lock();
    if (revision == revision_) listed_ = listed;
  }
  const std::shared_ptr<const rows> measured = rows_;
  lock.unlock();
  std::vector<member> found = owners_of(*listed, key, count, options);
  for (member& each : found) {  // round trips change within a revision
    const auto row = std::ranges::find(*measured, each.id, &member_row::key);
    if (row != measured->end()) each.round_trip = row->round_trip.smoothed();
  }
  return found;
}

std::size_t shared_view::maps_weight() const {
  const std::lock_guard lock{mutex_};
  return maps_weight_;
}

member shared_view::self() const {
  const std::lock_guard lock{mutex_};
  return self_;
}

endpoint shared_view::bound() const {
  const std::lock_guard lock{mutex_};
  return bound_;
}

endpoint shared_view::observed() const {
  const std::lock_guard lock{mutex_};
  return observed_;
}

std::string shared_view::address_remark() const {
  const std::lock_guard lock{mutex_};
  return address_remark_;
}

void shared_view::remark_on_join(std::string remark) {
  const std::lock_guard lock{mutex_};
  join_remark_ = std::move(remark);
}

std::string shared_view::join_remark() const {
  const std::lock_guard lock{mutex_};
  return join_remark_;
}

counters shared_view::counted() const {
  const std::lock_guard lock{mutex_};
  return counters_;
}

std::size_t shared_view::present() const {
  const std::lock_guard lock{mutex_};
  return present_;
}

void shared_view::foreign(std::vector<endpoint> nodes) {
  const std::lock_guard lock{mutex_};
  foreign_.swap(nodes);
}

std::vector<endpoint> shared_view::foreign() const {
  const std::lock_guard lock{mutex_};
  return foreign_;
}

}  // namespace artillery::membership
