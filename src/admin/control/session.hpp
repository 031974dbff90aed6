#pragma once

#include <asio/local/stream_protocol.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/cancellation_signal.hpp>
#include "admin/control/dispatcher.hpp"
#include "admin/control/message.hpp"
#include "admin/reports/feed.hpp"
#include "admin/reports/log_monitors.hpp"
#include "admin/requests/question.hpp"
#include "admin/served_node.hpp"
#include "artillery/logging.hpp"

namespace artillery::admin {

class long_request;

/// One connection at the agent's socket. Answers requests one after the other. After a `watch` or `monitor` request it
/// sends events until the client disconnects; after a `query` request it sends the answers of the members. A `backup`
/// request has many replies. A `long_request` uses the connection until it is closed.
class session : public std::enable_shared_from_this<session> {
public:
  using socket_type = asio::local::stream_protocol::socket;
  /// Asks for a place within the limit of connections. Returns the reason for a refusal, or an empty text.
  using admission = std::function<std::string(const std::shared_ptr<session>&)>;

  session(socket_type socket, dispatcher& requests, served_node& node, feed& events, log_monitors& monitors,
          const log_sink& log, http::latency_sampler& sampler);

  /// If `admit` is set, it must succeed before any request other than `status` and `leave` is handled.
  void start(admission admit);
  /// Closes the connection at once, with a refusal as the reply to the next request.
  void turn_away(const std::string& reason);
  /// Closes the connection.
  void stop();
  /// Call this before `stop` if the whole server closes.
  void on_server_closing();

  /// Sends encoded messages after all earlier ones. Calls `then`, which may be empty, unless the connection has ended.
  void send(std::string messages, std::function<void()> then);
  /// Passes the next request to `take`, which then has to handle it.
  void receive(std::function<void(const control::message&)> take);
  /// Discards all further input, and stops the session at its end.
  void listen_for_end();

private:
  void read();
  void proceed();
  void handle(const control::message& request);
  void answer(nlohmann::json reply, std::optional<artillery::bytes> body);
  void write(nlohmann::json reply, std::optional<artillery::bytes> body, std::function<void(std::error_code)> then);
  void back_up(const control::message& request);
  void send_backup(const artillery::bytes& piece, const std::function<void(std::error_code)>& taken);
  void watch(const control::message& request);
  void monitor(const control::message& request);
  void begin_events();
  void ask(const control::message& request);
  void send_answer();
  void write_answer(std::string line, bool is_last);
  void begin_long(const control::message& request);
  void send_queued();
  void send_events();
  void write_events();
  void finish_with(std::string_view code, const std::string& text);

  socket_type socket_;
  dispatcher& dispatcher_;
  served_node& node_;
  feed& events_;
  log_monitors& monitors_;
  const log_sink& log_;
  http::latency_sampler& sampler_;
  std::size_t value_size_max_;
  control::decoder decoder_;
  admission admit_;
  std::vector<char> piece_;  ///< small until a read fills it, since thousands of sessions may be idle
  std::string outgoing_;
  artillery::bytes outgoing_body_;
  std::shared_ptr<subscription> subscription_;
  std::shared_ptr<question> question_;
  std::shared_ptr<long_request> long_request_;
  std::function<void(const control::message&)> take_;
  std::deque<std::pair<std::string, std::function<void()>>> queued_;  ///< the first one is being sent
  asio::cancellation_signal stop_backup_;
  std::function<void()> after_piece_;  ///< sends the last reply of a backup that has ended during a write
  bool sending_ = false;
};

}  // namespace artillery::admin
