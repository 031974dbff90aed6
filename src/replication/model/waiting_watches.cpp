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

void waiting_watches::hold(waiting_read read, std::uint64_t history_added, time_point now) {
  const std::pair who{read.who.stream, read.who.request};
  if (const auto earlier = by_asker_.find(who); earlier != by_asker_.end()) release(earlier->second);
  const std::uint64_t number = next_number_++;
  by_asker_.emplace(who, number);
  const auto [numbers, is_new] = by_prefix_.try_emplace(std::string{shared_prefix(read.asked->range)});
  if (is_new) ++prefix_sizes_[numbers->first.size()];
  numbers->second.insert(numbers->second.end(), number);
  held_.emplace_hint(held_.end(), number, held_watch{std::move(read), history_added, now});
}

waiting_read waiting_watches::release(std::uint64_t number) {
  const auto found = held_.find(number);
  waiting_read read = std::move(found->second.read);
  held_.erase(found);
  by_asker_.erase({read.who.stream, read.who.request});
  const auto numbers = by_prefix_.find(shared_prefix(read.asked->range));
  numbers->second.erase(number);
  if (!numbers->second.empty()) return read;
  if (--prefix_sizes_[numbers->first.size()] == 0) prefix_sizes_.erase(numbers->first.size());
  by_prefix_.erase(numbers);
  return read;
}

void waiting_watches::wake(std::string_view key, std::uint64_t seq) {
  std::vector<std::uint64_t> concerned;
  for (const auto& [size, count] : prefix_sizes_) {
    if (size > key.size()) break;
    const auto numbers = by_prefix_.find(key.substr(0, size));
    if (numbers == by_prefix_.end()) continue;
    for (const std::uint64_t each : numbers->second) {
      const query& asked = *held_.at(each).read.asked;
      if (seq > asked.after.seq && asked.range.contains(key)) concerned.push_back(each);
    }
  }
  for (const std::uint64_t each : concerned) due_.push_back({release(each), seq - 1});
}

void waiting_watches::wake_all(std::uint64_t commit) {
  while (!held_.empty()) due_.push_back({release(held_.begin()->first), commit});
}

void waiting_watches::wake_idle(std::uint64_t added_before, std::uint64_t commit, time_point now) {
  if (now < pause_until_) return;
  for (std::size_t woken = 0; woken < idle_at_once_max && !held_.empty(); ++woken) {
    const auto& [number, oldest] = *held_.begin();
    if (oldest.since + poll_hold_max > now && oldest.history_added >= added_before) return;
    due_.push_back({release(number), commit});
    pause_until_ = now + idle_pause;
  }
}

std::optional<time_point> waiting_watches::next_deadline() const noexcept {
  if (held_.empty()) return std::nullopt;
  return std::max(held_.begin()->second.since + poll_hold_max, pause_until_);
}

void waiting_watches::cancel(const asker& who) {
  if (const auto found = by_asker_.find({who.stream, who.request}); found != by_asker_.end()) release(found->second);
  std::erase_if(due_, [&](const due_watch& each) { return each.read.who == who; });
}

void waiting_watches::forget(std::uint64_t stream) {
  auto next = by_asker_.lower_bound({stream, 0});
  while (next != by_asker_.end() && next->first.first == stream) release((next++)->second);
  std::erase_if(due_, [&](const due_watch& each) { return each.read.who.stream == stream; });
}

}  // namespace artillery::replication
