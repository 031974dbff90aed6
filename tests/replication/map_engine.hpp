#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <vector>

#include "artillery/replication/engine.hpp"

/// An engine in memory, which outlives the replicas that use it. Its members say how it misbehaves.
class map_engine : public artillery::replication::engine {
public:
  std::error_code fails_with;  ///< each write throws this
  bool forgets_erases = false;
  bool forgets_checksums = false;
  bool ranges_skip_first = false;
  bool writes_in_two_steps = false;  ///< once, it waits between them for another thread that reads ranges

  [[nodiscard]] artillery::replication::stored fetch(std::string_view key) const override {
    const std::lock_guard guard{mutex_};
    const auto found = objects_.find(key);
    return found == objects_.end() ? artillery::replication::stored{} : found->second;
  }
  [[nodiscard]] std::vector<artillery::replication::object> read_range(std::string_view from,
                                                                       std::size_t bytes_max) const override {
    const std::lock_guard guard{mutex_};
    if (writes_in_two_steps && std::this_thread::get_id() != maker_) ++reads_of_others_;
    has_read_.notify_all();
    std::vector<artillery::replication::object> found;
    auto at = ranges_skip_first ? objects_.upper_bound(from) : objects_.lower_bound(from);
    for (std::size_t size = 0; at != objects_.end() && size <= bytes_max; ++at) {
      found.push_back({artillery::bytes{at->first}, at->second});
      size += at->first.size() + at->second.value->size();
    }
    return found;
  }
  [[nodiscard]] std::size_t size() const override {
    const std::lock_guard guard{mutex_};
    return objects_.size();
  }
  [[nodiscard]] artillery::replication::version last_applied() const override {
    const std::lock_guard guard{mutex_};
    return newest_;
  }
  void write(std::span<const artillery::replication::object> changes,
             const artillery::replication::version& newest) override {
    std::unique_lock guard{mutex_};
    if (fails_with) ++failures_;
    if (fails_with) throw std::system_error{fails_with};
    for (const auto& each : changes) {
      if (writes_in_two_steps && &each == &changes[changes.size() / 2]) {
        const int before = reads_of_others_;
        if (before > 0 && !was_read_between_)
          was_read_between_ =
              has_read_.wait_for(guard, std::chrono::seconds{30}, [&] { return reads_of_others_ > before; });
      }
      artillery::replication::stored next = each.newest;
      if (forgets_checksums) next.checksum = 0;
      if (next.value) objects_.insert_or_assign(std::string{each.key.text()}, next);
      if (!next.value && !forgets_erases) objects_.erase(std::string{each.key.text()});
    }
    newest_ = newest;
  }
  void sync() override {}
  void clear() override {
    const std::lock_guard guard{mutex_};
    ++clears_;
    objects_.clear();
    newest_ = {};
  }
  /// Changes `fails_with` while a replica uses the engine. No error: writes succeed again.
  void fail_with(std::error_code error) {
    const std::lock_guard guard{mutex_};
    fails_with = error;
  }
  /// Number of writes that failed.
  [[nodiscard]] int failures() const {
    const std::lock_guard guard{mutex_};
    return failures_;
  }
  /// As an engine that has it only in memory does when it is closed.
  void forget_position() {
    const std::lock_guard guard{mutex_};
    newest_ = {};
  }
  [[nodiscard]] int clears() const {
    const std::lock_guard guard{mutex_};
    return clears_;
  }

private:
  mutable std::mutex mutex_;
  mutable std::condition_variable has_read_;
  mutable int reads_of_others_ = 0;
  bool was_read_between_ = false;
  std::thread::id maker_ = std::this_thread::get_id();
  std::map<std::string, artillery::replication::stored, std::less<>> objects_;
  artillery::replication::version newest_;
  int clears_ = 0;
  int failures_ = 0;
};
