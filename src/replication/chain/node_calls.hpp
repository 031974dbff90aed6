#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <system_error>

#include "artillery/effects.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/call_effects.hpp"
#include "replication/log_format/window.hpp"
#include "replication/wire/message.hpp"

// Calls between the nodes of a chain (docs/internals/wire-format.md, "Calls"). A stream carries one call at a time, and
// is then used again. So a short call never waits behind a long one, and no send queue holds more than one payload.
// Both classes ignore streams that are not theirs.

namespace artillery::replication {

/// A call fails after this time without progress.
inline constexpr duration node_call_timeout = std::chrono::seconds{5};

struct replica_step;

/// What `outgoing_calls` needs of the replica or the client that owns it.
struct caller_step {
  time_point now;
  network_effects& out;
  call_effects& results;
  std::uint32_t cluster;
  std::uint64_t chain;
  std::uint64_t epoch;  ///< of the newest known view
  replica_id self;
  frame& scratch;
  std::uint64_t& malformed;

  [[nodiscard]] static caller_step of(const replica_step& step) noexcept;
};

/// The calls that this node makes.
class outgoing_calls {
public:
  [[nodiscard]] bool empty() const noexcept { return streams_.empty(); }
  [[nodiscard]] bool has(std::uint64_t stream) const noexcept { return streams_.contains(stream); }
  void call(std::uint64_t which, const endpoint& to, bytes request, const std::function<std::uint64_t()>& new_stream,
            const caller_step& step);
  void receive(const connection& from, const bytes& message, const caller_step& step);
  void link_changed(std::uint64_t stream, link_state state, const caller_step& step);
  void note_progress(std::uint64_t stream, time_point now) noexcept;
  void close_all(const caller_step& step);

  void expire(const caller_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct call_stream {
    endpoint to;
    std::optional<std::uint64_t> call;  // nothing: it is idle
    std::optional<bytes> unsent;        // the request, until the welcome arrives
    time_point ends_at;
  };
  using stream_map = std::map<std::uint64_t, call_stream>;

  void close(stream_map::iterator which, std::error_code why, const caller_step& step);
  void forget(stream_map::iterator which, std::error_code why, const caller_step& step);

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
  /// `absence`: set if this node runs no log.
  void receive(std::uint64_t stream, const bytes& message, std::optional<machines::log_absence> absence,
               const replica_step& step);
  void reply(std::uint64_t caller, bytes answer, const replica_step& step);
  /// Answers the open calls: this node runs no log any more.
  void refuse_open(machines::log_absence absence, const replica_step& step);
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
