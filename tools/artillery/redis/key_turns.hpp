#pragma once

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <utility>

#include "artillery/bytes.hpp"

namespace tool::redis {

/// Runs tasks for the same key one after another, in the order of their arrival. Of optimistic transactions that run
/// at the same time, all but one would have to be repeated.
class key_turns {
public:
  /// Calls `start` when the earlier tasks for this key have ended. The task must call `leave` at its end.
  void enter(const artillery::bytes& key, std::function<void()> start) {
    const auto [line, is_first] = waiting_.try_emplace(key);
    is_first ? run(std::move(start)) : line->second.push_back(std::move(start));
  }

  void leave(const artillery::bytes& key) {
    const auto line = waiting_.find(key);
    if (line->second.empty()) return static_cast<void>(waiting_.erase(line));
    std::function<void()> next = std::move(line->second.front());
    line->second.pop_front();
    run(std::move(next));
  }

private:
  /// Avoids recursion, since each task of a long line may end at once.
  void run(std::function<void()> start) {
    due_.push_back(std::move(start));
    if (due_.size() > 1) return;
    for (; !due_.empty(); due_.pop_front()) due_.front()();
  }

  std::map<artillery::bytes, std::list<std::function<void()>>> waiting_;  ///< at most one task of each connection
  std::deque<std::function<void()>> due_;
};

}  // namespace tool::redis
