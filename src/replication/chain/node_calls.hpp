#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <system_error>

#include "base/state_hash.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/replica_step.hpp"

// Calls between the nodes of a chain (docs/internals/wire-format.md, "Calls"). A stream carries one call at a time, and
// is then used again. So a short call never waits behind a long one, and no send queue holds more than one payload.
// Both classes ignore streams that are not theirs.

namespace artillery::replication {

/// A call fails after this time without progress.
inline constexpr duration node_call_timeout = std::chrono::seconds{5};

/// The calls that this node makes.
class outgoing_calls {
public:
  void call(request_id which, const endpoint& to, bytes request, link_table& links, const replica_step& step);
  void receive(const connection& from, const bytes& message, const replica_step& step);
  void link_changed(std::uint64_t stream, link_state state, const replica_step& step);
  void note_progress(std::uint64_t stream, time_point now) noexcept;
  void close_all(const replica_step& step);

  void expire(const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct call_stream {
    endpoint to;
    std::optional<request_id> call;  // nothing: it is idle
    std::optional<bytes> unsent;     // the request, until the welcome arrives
    time_point ends_at;
  };
  using stream_map = std::map<std::uint64_t, call_stream>;

  void close(stream_map::iterator which, std::error_code why, const replica_step& step);
  void forget(stream_map::iterator which, std::error_code why, const replica_step& step);

  stream_map streams_;
};

/// The calls that other nodes make to this one.
class incoming_calls {
public:
  /// Number of streams that need no place of a client.
  static constexpr std::size_t reserved_streams = 64;

  [[nodiscard]] std::size_t size() const noexcept { return streams_.size(); }
  [[nodiscard]] bool has(std::uint64_t stream) const noexcept { return streams_.contains(stream); }
  /// Sends the welcome.
  void accept(std::uint64_t stream, const replica_step& step);
  void receive(std::uint64_t stream, const bytes& message, bool has_log, const replica_step& step);
  void reply(std::uint64_t caller, bytes answer, const replica_step& step);
  /// Answers the open calls: this node runs no log any more.
  void refuse_open(const replica_step& step);
  void note_progress(std::uint64_t stream, time_point now) noexcept;
  void forget(std::uint64_t stream) { streams_.erase(stream); }
  void close_all(const replica_step& step);

  void expire(const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return streams_.empty() ? std::nullopt : std::optional{checks_at_};
  }
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct caller_stream {
    std::uint64_t caller = 0;  // 0: it is idle
    time_point active_at;
  };

  std::map<std::uint64_t, caller_stream> streams_;
  std::uint64_t last_caller_ = 0;
  time_point checks_at_{};  // for silent streams
};

}  // namespace artillery::replication
