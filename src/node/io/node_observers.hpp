#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>
#include "artillery/logging.hpp"
#include "artillery/metrics.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/log_types.hpp"
#include "replication/interface/io/log_figures.hpp"

namespace artillery::detail {

/// Receives copies of what a node reports to its program. The functions run on any thread. Only `on_destroyed` may
/// block, or call the node.
class node_observer {
public:
  node_observer(const node_observer&) = delete;
  node_observer& operator=(const node_observer&) = delete;

  virtual void on_event(const node_event& what) = 0;
  virtual void on_log(log_level level, std::string_view component, std::string_view message) = 0;
  /// The node has begun to leave, or stays after all.
  virtual void on_leaving(bool is_leaving) = 0;
  /// The node no longer waits for others. `lack`: what the cluster lacks without it; may be empty.
  virtual void on_going(const std::string& lack) = 0;
  /// `async_run` completes.
  virtual void on_ended() = 0;
  /// The program destroys the node. Release all shared handles before returning.
  virtual void on_destroyed() = 0;

protected:
  node_observer() = default;
  ~node_observer() = default;
};

/// The observers of one node. Thread-safe.
class node_observers {
public:
  /// Reads the node's replicated log without linking its code. The functions are empty if there never was one.
  struct log_source {
    std::function<std::optional<replication::log_status>()> status;
    std::function<void(const metric_sink&)> visit_metrics;
    std::function<void(std::uint64_t index, replication::entry_handler)> read;
    std::function<void(std::uint64_t index, duration timeout, replication::skip_handler)> skip;
  };

  /// Returns false if the node has ended.
  [[nodiscard]] bool add(std::weak_ptr<node_observer> one) {
    const std::lock_guard lock{mutex_};
    std::erase_if(all_, [](const auto& each) { return each.expired(); });
    all_.push_back(std::move(one));
    return !has_ended_;
  }

  template <class Function, class... Arguments>
  void notify(Function function, const Arguments&... arguments) const {
    std::unique_lock lock{mutex_};
    const auto now = all_;
    lock.unlock();
    for (const auto& each : now) {
      if (const auto alive = each.lock()) std::invoke(function, *alive, arguments...);
    }
  }

  void end() {
    std::unique_lock lock{mutex_};
    has_ended_ = true;
    lock.unlock();
    notify(&node_observer::on_ended);
  }

  /// Keeps an earlier log that still runs, since the node refuses a second one.
  void set_replicated_log(log_source source) {
    const log_source former = replicated_log();
    const auto status = former.status ? former.status() : std::nullopt;
    if (status && status->state != replication::machine_state::absent &&
        status->state != replication::machine_state::failed)
      return;
    const std::lock_guard lock{mutex_};
    log_ = std::move(source);
  }
  [[nodiscard]] log_source replicated_log() const {
    const std::lock_guard lock{mutex_};
    return log_;
  }

private:
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<node_observer>> all_;
  log_source log_;
  bool has_ended_ = false;
};

}  // namespace artillery::detail
