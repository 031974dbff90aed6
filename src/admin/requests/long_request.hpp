#pragma once

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "admin/control/message.hpp"
#include "admin/control/session.hpp"
#include "admin/served_node.hpp"

namespace artillery::admin {

/// A request that uses its connection until one side closes it. It fetches more from the node only after the socket has
/// taken the previous part, so a slow client does not make the agent's memory grow.
class long_request : public std::enable_shared_from_this<long_request> {
public:
  long_request(std::shared_ptr<session> client, served_node& node)
      : client_{std::move(client)}, node_{node}, beat_{node.server_executor()} {}
  long_request(const long_request&) = delete;
  long_request& operator=(const long_request&) = delete;
  virtual ~long_request() = default;

  /// Throws `bad_field`, before it has begun anything.
  virtual void start(const control::message& request) = 0;
  /// Ends the work. The session calls it when the connection has ended.
  void cancel();
  /// Called before `cancel` if the server closes, so that the client may still be working.
  virtual void on_server_closing() {}

protected:
  /// Releases the objects of the library.
  virtual void release() {}
  /// Returns the message that `beat_every` sends.
  [[nodiscard]] virtual nlohmann::json beat() const { return {{"ok", true}, {"more", true}}; }

  /// Returns a handler that keeps this request alive, and calls `next` unless the request has ended.
  template <class Next>
  auto step(Next next) {
    return node_.bind([self = shared_from_this(), next = std::move(next)](auto&&... results) mutable {
      if (!self->has_ended_) next(std::forward<decltype(results)>(results)...);
    });
  }
  /// Likewise, for the one operation at a time that `cancel` also cancels.
  template <class Next>
  auto cancellable_step(Next next) {
    return asio::bind_cancellation_slot(cancellation_.slot(), step(std::move(next)));
  }

  /// Sends `beat` at this interval, so that the client can tell that the agent still works.
  void beat_every(artillery::duration interval);
  void stop_beating();
  /// Sends the last message, and closes the connection.
  void finish(nlohmann::json reply);
  void refuse(std::error_code error, const std::string& problem = {});

  [[nodiscard]] session& client() const noexcept { return *client_; }
  [[nodiscard]] served_node& node() const noexcept { return node_; }

private:
  std::shared_ptr<session> client_;
  served_node& node_;
  asio::steady_timer beat_;
  asio::cancellation_signal cancellation_;
  bool is_beating_ = true;
  bool has_ended_ = false;
};

[[nodiscard]] bool is_long_request(std::string_view op) noexcept;
/// `is_long_request` must hold for the `op` of `head`.
[[nodiscard]] std::shared_ptr<long_request> make_long_request(const nlohmann::json& head,
                                                              std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_changes_request(std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_lock_request(std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_resize_request(std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_restore_request(std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_state_list_request(std::shared_ptr<session> client, served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_state_watch_request(std::shared_ptr<session> client,
                                                                     served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_owners_watch_request(std::shared_ptr<session> client,
                                                                      served_node& node);
[[nodiscard]] std::shared_ptr<long_request> make_wait_synced_request(std::shared_ptr<session> client,
                                                                     served_node& node);

}  // namespace artillery::admin
