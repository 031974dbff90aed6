#include "admin/reports/feed.hpp"

#include <algorithm>
#include <utility>

#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"

namespace artillery::admin {

bool interest::covers(const report& what) const {
  // Events of the agent itself, such as lost events, go to all subscribers.
  const bool wanted =
      kinds.empty() || what.kind == "agent" || std::find(kinds.begin(), kinds.end(), what.kind) != kinds.end();
  if (!wanted || !topic || !what.event.contains("topic")) return wanted;
  return bytes_from_json(what.event.at("topic")) == topic;
}

void subscription::offer(const report& what, shared_line& line) {
  if (!wanted_.covers(what)) return;
  if (line == nullptr) line = std::make_shared<const std::string>(to_line(what.event) + '\n');
  std::unique_lock guard{mutex_};
  const bool was_empty = lines_.empty();
  bytes_ += line->size();
  for (; !lines_.empty() && (lines_.size() >= events_max || bytes_ > bytes_max); ++lost_) {
    bytes_ -= lines_.front()->size();
    lines_.pop_front();
  }
  lines_.push_back(line);
  guard.unlock();
  if (was_empty) wake_();
}

std::optional<std::string> subscription::take() {
  const std::lock_guard guard{mutex_};
  if (const std::uint64_t lost = std::exchange(lost_, 0); lost > 0)
    return to_line({{"event", "overflow"}, {"lost", lost}, {"time", time_text()}}) + '\n';
  if (lines_.empty()) return std::nullopt;
  std::string line = *lines_.front();
  lines_.pop_front();
  bytes_ -= line.size();
  return line;
}

std::shared_ptr<subscription> feed::subscribe(interest wanted, std::function<void()> wake) {
  auto made = std::make_shared<subscription>(std::move(wanted), std::move(wake));
  subscriptions_.push_back(made);
  return made;
}

void feed::publish(const report& what) {
  observer_(what);
  std::erase_if(subscriptions_, [](const auto& one) { return one.expired(); });
  subscription::shared_line line;
  for (const auto& one : subscriptions_) {
    if (const auto alive = one.lock()) alive->offer(what, line);
  }
}

}  // namespace artillery::admin
