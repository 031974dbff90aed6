#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery.h"
#include "artillery/node.hpp"

namespace artillery::c_api {

/// The sessions of one node, from the call that opens them until their closing is confirmed. A lock is a session of its
/// own, so closing the session releases the lock in any state: while it waits, while a write is on its way, or later.
class session_table {
public:
  /// Each session may have an open call that waits for its loss. This limit leaves room for other calls.
  static constexpr std::size_t sessions_max = 16'384;

  struct entry {
    replication::client_session session;
    bytes key;                                  ///< selects the chain; also the lock, if there is one
    std::optional<replication::version> token;  ///< set for a lock
    duration grace{};
  };
  /// `was_intact`: neither the session nor its lock was lost before.
  using closed_handler = std::function<void(std::error_code error, bool was_intact)>;

  explicit session_table(bool has_many_chains) noexcept : has_many_chains_{has_many_chains} {}

  // --- from any thread ---
  [[nodiscard]] bool has_many_chains() const noexcept { return has_many_chains_; }
  /// Returns 0 if the session has ended, or is unknown.
  [[nodiscard]] duration time_left(artillery_session number) const;
  /// Returns the lifetime with which the object `key` ends with a session. Throws `refusal` if that is impossible.
  [[nodiscard]] replication::lifetime lifetime_in(artillery_session number, std::string_view key) const;

  // --- on the node's thread ---
  [[nodiscard]] bool is_full() const noexcept { return opening_.size() + open_.size() >= sessions_max; }
  /// Notes that a session is being opened. `give_up` must cancel that. `end_opening` must follow in any case.
  void begin_opening(artillery_session number, std::function<void()> give_up);
  /// Keeps the session if there is one.
  void end_opening(artillery_session number, std::optional<entry> opened);
  [[nodiscard]] entry* find(artillery_session number);

  /// Closes a session in any state. An unknown one counts as closed.
  void close(node& at, artillery_session number, const closed_handler& done);
  /// Closes a session that is not in the table. It may be empty. `done` gets the result of the first attempt.
  void discard(replication::client_session session, std::function<void(std::error_code)> done = {});
  /// Closes all sessions. Runs `done` when the first attempt of each closing has ended.
  void close_all(std::function<void()> done = {});
  [[nodiscard]] bool is_closing() const noexcept { return closings_ != 0; }

private:
  [[nodiscard]] replication::client_session take(artillery_session number);
  void abandon_opening(artillery_session number);
  void end_closing();
  void end(artillery_session number, bool was_intact, const closed_handler& done);

  const bool has_many_chains_;
  mutable std::mutex mutex_;  // the node's thread changes `open_` only with it, and others read only with it
  std::map<artillery_session, entry> open_;
  std::map<artillery_session, std::function<void()>> opening_;
  std::size_t closings_ = 0;
  std::vector<std::function<void()>> after_closings_;
};

}  // namespace artillery::c_api
