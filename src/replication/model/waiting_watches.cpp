#include "replication/model/waiting_watches.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::replication {
namespace {

/// Idle watches are answered in small groups, so that other clients do not wait behind thousands of them.
constexpr std::size_t idle_at_once_max = 32;
constexpr duration idle_pause = std::chrono::milliseconds{1};

std::string_view shared_prefix(const key_range& range) noexcept {
  const std::string_view from = range.from().text();
  const std::string_view to = range.to().text();
  const auto differs = std::mismatch(from.begin(), from.end(), to.begin(), to.end()).first;
  return from.substr(0, static_cast<std::size_t>(differs - from.begin()));
}

}  // namespace

void waiting_watches::hold(open_watch watch, std::uint64_t history_added, time_point now) {
  const std::pair who{watch.read.who.stream, watch.read.who.request};
  if (const auto earlier = by_asker_.find(who); earlier != by_asker_.end()) release(earlier->second);
  const std::uint64_t number = next_number_++;
  by_asker_.emplace(who, number);
  const key_range& range = watch.read.asked->range;
  held_.emplace_hint(held_.end(), number, held_watch{range, history_added, now});
  const auto [ranges, is_new] = by_prefix_.try_emplace(std::string{shared_prefix(range)});
  if (is_new) ++prefix_sizes_[ranges->first.size()];
  auto& others = ranges->second[range].watches;
  others.emplace_hint(others.end(), number, std::move(watch));
}

waiting_watches::group* waiting_watches::find(const key_range& range) {
  const auto ranges = by_prefix_.find(shared_prefix(range));
  if (ranges == by_prefix_.end()) return nullptr;
  const auto found = ranges->second.find(range);
  return found == ranges->second.end() ? nullptr : &found->second;
}

open_watch waiting_watches::release(std::uint64_t number, std::uint64_t commit) {
  const key_range range = std::move(held_.extract(number).mapped().range);
  const auto ranges = by_prefix_.find(shared_prefix(range));
  const auto own = ranges->second.find(range);
  open_watch watch = std::move(own->second.watches.extract(number).mapped());
  watch.seen = std::max(watch.seen, own->second.changed_after.value_or(commit));
  by_asker_.erase({watch.read.who.stream, watch.read.who.request});
  if (own->second.watches.empty()) ranges->second.erase(own);
  if (!ranges->second.empty()) return watch;
  if (--prefix_sizes_[ranges->first.size()] == 0) prefix_sizes_.erase(ranges->first.size());
  by_prefix_.erase(ranges);
  return watch;
}

void waiting_watches::note_change(std::string_view key, std::uint64_t seq) {
  for (const auto& [size, count] : prefix_sizes_) {
    if (size > key.size()) break;
    const auto ranges = by_prefix_.find(key.substr(0, size));
    if (ranges == by_prefix_.end()) continue;
    for (auto& [range, each] : ranges->second) {
      if (key < range.from().text()) break;  // they are sorted by it
      if (each.changed_after || !range.contains(key)) continue;
      each.changed_after = seq - 1;
      changed_.push_back(range);
    }
  }
}

void waiting_watches::offer_changes(const std::function<bool(open_watch&)>& push) {
  std::vector<std::uint64_t> ending;
  for (const key_range& range : changed_) {
    group* const changed = find(range);
    if (changed == nullptr || !changed->changed_after) continue;  // its watches have ended meanwhile
    for (auto& [number, each] : changed->watches) {
      each.seen = std::max(each.seen, *changed->changed_after);
      if (!push(each)) ending.push_back(number);
    }
    changed->changed_after.reset();
  }
  changed_.clear();
  for (const std::uint64_t number : ending) due_.push_back(release(number));
}

void waiting_watches::wake_all(std::uint64_t commit) {
  while (!held_.empty()) due_.push_back(release(held_.begin()->first, commit));
}

void waiting_watches::wake_idle(std::uint64_t added_before, std::uint64_t commit, time_point now) {
  if (now < pause_until_) return;
  for (std::size_t woken = 0; woken < idle_at_once_max && !held_.empty(); ++woken) {
    const auto& [number, oldest] = *held_.begin();
    if (oldest.since + poll_hold_max > now && oldest.history_added >= added_before) return;
    due_.push_back(release(number, commit));
    pause_until_ = now + idle_pause;
  }
}

std::optional<time_point> waiting_watches::next_deadline() const noexcept {
  if (held_.empty()) return std::nullopt;
  return std::max(held_.begin()->second.since + poll_hold_max, pause_until_);
}

void waiting_watches::cancel(own_requests which) {
  for (const std::uint64_t request : which.numbers) {
    if (const auto found = by_asker_.find({0, request}); found != by_asker_.end()) release(found->second);
  }
  std::erase_if(due_, [&](const open_watch& each) { return which.contains(each.read.who); });
}

void waiting_watches::forget(std::uint64_t stream) {
  auto next = by_asker_.lower_bound({stream, 0});
  while (next != by_asker_.end() && next->first.first == stream) release((next++)->second);
  std::erase_if(due_, [&](const open_watch& each) { return each.read.who.stream == stream; });
}

}  // namespace artillery::replication
