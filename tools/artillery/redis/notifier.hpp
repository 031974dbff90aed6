#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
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
#include "redis/pattern_index.hpp"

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
/// only while there are subscribers. It matches patterns in short steps, between which the thread does other work.
///
/// Events follow the reply to their write, so a new subscriber may receive those of writes that completed just before.
/// A write that keeps a TTL, such as SET KEEPTTL, causes `set` and then `expire`. The end of a key's session causes
/// `expired`. There are no `keymiss` events.
///
/// The setting at the time of the event applies, even if it was changed after the write. SET with a time in the past
/// causes `del` if the key existed, and no event otherwise. Several changes of a key in one transaction become `set`,
/// `del`, `expire` or `persist`. Other channels can be subscribed to, but carry no messages.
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
  /// Calls `then` when all changes so far are published. It replaces an earlier call that still waits.
  void when_idle(std::function<void()> then);

  [[nodiscard]] names subscriptions(conversation& subscriber, topic kind) const;
  /// Number of channels and patterns.
  [[nodiscard]] std::size_t count(conversation& subscriber) const;

private:
  enum class state : std::uint8_t { idle, beginning, watching };
  using audience = std::map<std::string, std::vector<conversation*>, std::less<>>;
  struct notification {
    std::string channel;
    std::string message;
  };

  void changed(std::error_code error, const artillery::replication::change_batch& batch);
  void begun(std::error_code error);
  void report(const artillery::replication::change& what, event_classes wanted);
  void publish_some();
  /// Begins the first notification, or matches it with one pattern. Returns the cost, as `glob_cost` counts it.
  std::size_t publish_step();
  void send(const notification& what, topic kind, const std::string& name);
  void drop_unpublished();
  void end_if_unused();

  service& service_;
  state state_ = state::idle;
  std::vector<std::function<void(std::error_code)>> preparing_;  ///< at most one of each connection
  std::array<audience, 2> audiences_;                            ///< for each kind of topic
  std::map<conversation*, std::array<names, 2>> subscribers_;
  pattern_index patterns_;
  std::deque<notification> unpublished_;           ///< of one batch
  std::vector<pattern_index::pattern> unmatched_;  ///< candidates for the first of them; the next one comes last
  bool is_continued_ = false;                      ///< a call of `publish_some` is due
  std::function<void()> on_idle_;
  std::vector<std::shared_ptr<conversation>> reached_;  ///< by the batch that is being reported
};

}  // namespace tool::redis
