#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/replication/queries.hpp"

namespace tool::redis {

class conversation;
class service;

/// A value of the setting notify-keyspace-events. Each class has a letter.
class event_classes {
public:
  /// Returns nothing if a letter is unknown.
  [[nodiscard]] static std::optional<event_classes> parse(std::string_view letters) noexcept;
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool has(char letter) const noexcept;

private:
  std::uint32_t bits_ = 0;
};

/// A connection subscribes to a channel by its name, or to all channels that match a pattern.
enum class topic : std::uint8_t { channel, pattern };

/// Turns the changes of the chain into keyspace notifications for the conversations of one thread. It watches the chain
/// only while there are subscribers.
class notifier {
public:
  using names = std::set<std::string, std::less<>>;

  explicit notifier(service& of) noexcept : service_{of} {}

  /// Calls `ready` when all later writes will be reported, or with the reason why that is impossible.
  void prepare(std::function<void(std::error_code)> ready);
  /// Call it from `ready`. A conversation must remove its subscriptions before it is destroyed.
  void add(conversation& subscriber, topic kind, std::string_view name);
  void remove(conversation& subscriber, topic kind, std::string_view name);
  void remove_all(conversation& subscriber);

  [[nodiscard]] names subscriptions(conversation& subscriber, topic kind) const;
  /// Number of channels and patterns.
  [[nodiscard]] std::size_t count(conversation& subscriber) const;

private:
  enum class state : std::uint8_t { idle, beginning, watching };
  using audience = std::map<std::string, std::vector<conversation*>, std::less<>>;

  void changed(std::error_code error, const artillery::replication::change_batch& batch);
  void begun(std::error_code error);
  void report(const artillery::replication::change& what, event_classes wanted);
  void publish(const std::string& channel, std::string_view message);
  void end_if_unused();

  service& service_;
  state state_ = state::idle;
  std::vector<std::function<void(std::error_code)>> preparing_;  ///< at most one of each connection
  std::array<audience, 2> audiences_;                            ///< for each kind of topic
  std::map<conversation*, std::array<names, 2>> subscribers_;
  std::vector<std::shared_ptr<conversation>> reached_;  ///< by the batch that is being reported
};

}  // namespace tool::redis
