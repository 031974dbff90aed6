#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "membership/io/event_target.hpp"
#include "membership/messaging/intake.hpp"

namespace artillery::membership {

using cluster_queue = event_target_of<event, overflow>;

/// Passes each event to the subscriptions of its topic, or else to the main queue. Use it on the cluster's strand.
class event_router {
public:
  event_router(const asio::any_io_executor& user, const config& limits)
      : own_{user, limits.event_queue_max, limits.event_queue_bytes_max} {}

  // These three serve the main queue. Any thread.
  void read(detail::completion<void(std::error_code, event)> done) { own_.queue.read(std::move(done)); }
  void wait(detail::completion<void(std::error_code)> done) { own_.queue.wait(std::move(done)); }
  [[nodiscard]] std::optional<event> try_take() { return own_.queue.try_take(); }

  void subscribe(const std::string& topic, std::shared_ptr<cluster_queue> queue);
  void unsubscribe(const std::string& topic, const std::shared_ptr<cluster_queue>& queue);
  /// Also applies to the events that wait in the cluster's own queue.
  void divert(event_diversion how);
  /// Only the first call counts.
  void close(std::error_code why);

  void push(event&& what);
  void note_loss(const std::string& topic);
  [[nodiscard]] queue_facts queue_of(const std::string& topic);
  [[nodiscard]] queue_layout layout() const;

private:
  struct subscribers {
    std::uint64_t id = 0;
    std::vector<std::shared_ptr<cluster_queue>> queues;
  };

  /// Returns the queue of a topic without subscriptions.
  [[nodiscard]] event_target& default_target(const std::string& topic);

  cluster_queue own_;
  std::optional<event_diversion> diversion_;
  std::map<std::string, subscribers> topics_;
  std::uint64_t revision_ = 1;  // also the source of ids; 0 and 1 are those of the default targets
  std::error_code closed_;
};

}  // namespace artillery::membership
