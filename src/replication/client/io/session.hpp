#pragma once

#include <asio/steady_timer.hpp>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/replication/client_session.hpp"
#include "artillery/replication/object_operations.hpp"
#include "replication/client/io/composed.hpp"
#include "replication/model/session_keeper.hpp"

namespace artillery::replication {

/// What the calls of `async_lock` for one session share.
struct session_locks {
  std::mutex mutex;
  std::map<std::string, std::weak_ptr<composed>> newest_calls;  ///< by key
  std::uint64_t highest_token = 0;                              ///< its `seq`
};

/// Renews a session until it is closed. It is behind a `client_session`, and keeps the pieces of an upload.
class session_binding final : public composed, public end_notice::listener {
public:
  using done = detail::completion<void(std::error_code)>;

  /// `opened_at`: when the request for the session was made.
  [[nodiscard]] static std::shared_ptr<session_binding> keep(const std::shared_ptr<chain_access>& chain, session_id id,
                                                             duration time_to_live, time_point opened_at);
  session_binding(const std::shared_ptr<chain_access>& chain, session_id id, duration time_to_live,
                  time_point opened_at);

  // --- any thread ---
  [[nodiscard]] session_id id() const noexcept { return id_; }
  [[nodiscard]] duration time_to_live() const noexcept { return time_to_live_; }
  [[nodiscard]] time_point open_until() const noexcept { return open_until_.load(); }
  [[nodiscard]] bool is_open() const noexcept { return clock::now() < open_until(); }
  [[nodiscard]] const std::shared_ptr<session_locks>& locks() const noexcept { return locks_; }
  void renew_often();
  void wait(done when_ended);
  /// `when_closed` may be empty.
  void close(done when_closed);
  /// Stops the renewals, and leaves the session as it is.
  void let_go();
  void on_chain_ended(std::error_code error) override;

private:
  using closers = std::vector<done>;

  /// Returns the list of the handlers that receive the result.
  std::shared_ptr<closers> send_closing();
  void advance();
  void end(std::error_code why);

  const session_id id_;
  const duration time_to_live_;
  const std::shared_ptr<session_locks> locks_ = std::make_shared<session_locks>();
  session_keeper keeper_;
  std::atomic<time_point> open_until_;  // of the keeper, for other threads
  asio::steady_timer timer_;
  detail::waiting_list<void(std::error_code)> waiting_;
  std::weak_ptr<closers> closers_;  // the running request owns them, since they may own this session
  bool has_ended_ = false;
  bool is_closed_ = false;
  std::error_code why_ended_;
};

/// What a cancelled wait does if it has taken the lock meanwhile.
enum class after_cancel : std::uint8_t { release_lock, keep_lock };

/// Implements `object_operations::async_lock`. `holder` may be null.
void wait_for_lock(const std::shared_ptr<chain_access>& chain, const bytes& key, bytes value,
                   const session_binding* holder, after_cancel what,
                   detail::completion<object_operations::lock_signature> when_over);

}  // namespace artillery::replication
