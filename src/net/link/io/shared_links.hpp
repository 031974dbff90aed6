#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "net/link/link_set.hpp"
#include "net/mailbox.hpp"

namespace artillery::net {

/// Lets the strands of a node's streams and of its `link_driver` use one `link_set`, and wakes them. It holds nothing
/// that belongs to an execution context. Any thread.
class shared_links {
public:
  /// A function, and the way to its strand.
  struct waker {
    std::shared_ptr<mailbox> strand;
    std::function<void()> run;
  };

  /// Locks the set. Call `wake` after a change.
  class access {
  public:
    explicit access(shared_links& owner) : owner_{owner}, guard_{owner.mutex_} {}

    [[nodiscard]] link_set& set() const noexcept { return owner_.set_; }
    void watch(const channel_id& channel, waker stream) const { owner_.streams_[channel] = std::move(stream); }
    void forget(const channel_id& channel) const { owner_.streams_.erase(channel); }
    /// Wakes the streams whose channels have changed, and the driver if it must flush.
    void wake() const;
    void flush(time_point now, network_effects& out) const;

  private:
    shared_links& owner_;
    std::lock_guard<std::mutex> guard_;
  };

  shared_links(link_set set, waker flusher) : set_{std::move(set)}, flusher_{std::move(flusher)} {}

private:
  std::mutex mutex_;
  link_set set_;
  waker flusher_;
  std::map<channel_id, waker> streams_;
  std::vector<channel_id> changed_;
  bool is_flush_posted_ = false;
};

}  // namespace artillery::net
