#include "admin/control/session.hpp"

#include <poll.h>

#include <array>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <asio/write.hpp>
#include <utility>

#include "admin/connection_acceptor.hpp"
#include "admin/control/reply.hpp"
#include "admin/http/latency.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/notation.hpp"

namespace artillery::admin {

namespace {

constexpr std::size_t read_size_min = std::size_t{2} << 10U;
constexpr std::size_t read_size_max = std::size_t{64} << 10U;

/// Returns the limits of requests. The body of most requests is one value.
control::decoder::limits request_limits(std::size_t value_size_max) {
  const auto body_max_of = [value_size_max](const nlohmann::json& head) {
    constexpr std::size_t list_bytes_max = std::size_t{32} << 20U;  // the largest transaction, with its keys in base64
    const auto op = head.find("op");
    if (op == head.end()) return value_size_max;
    if (*op == "piece") return control::piece_size_max;
    if (*op == "changes") return control::positions_size_max;
    if (*op == "state_write" || *op == "state_write_ttl") return list_bytes_max;
    return *op == "txn" || *op == "read" ? value_size_max + list_bytes_max : value_size_max;
  };
  return {control::request_line_max, value_size_max, body_max_of};
}

/// False for a client that has only closed its sending side.
bool has_hung_up(session::socket_type& socket) {
  pollfd state{socket.native_handle(), 0, 0};
  return ::poll(&state, 1, 0) > 0;
}

}  // namespace

session::session(socket_type socket, dispatcher& requests, served_node& node, feed& events, log_monitors& monitors,
                 const log_sink& log, http::latency_sampler& sampler)
    : socket_{std::move(socket)},
      dispatcher_{requests},
      node_{node},
      events_{events},
      monitors_{monitors},
      log_{log},
      sampler_{sampler},
      value_size_max_{node.configuration().value_size_max},
      decoder_{request_limits(value_size_max_)},
      piece_(read_size_min) {}

void session::start(admission admit) {
  admit_ = std::move(admit);
  proceed();
}

void session::turn_away(const std::string& reason) {
  send_without_waiting(socket_, control::encode(control::error_reply(control::too_many_connections, reason)));
  stop();
}

void session::on_server_closing() {
  if (long_request_) long_request_->on_server_closing();
}

void session::stop() {
  std::error_code ignored;
  socket_.close(ignored);
  subscription_.reset();
  question_.reset();
  take_ = nullptr;
  for (auto& [messages, then] : queued_) then = nullptr;  // they own this session
  stop_backup_.emit(asio::cancellation_type::terminal);
  if (const auto ended = std::exchange(long_request_, nullptr)) ended->cancel();
}

void session::send(std::string messages, std::function<void()> then) {
  queued_.emplace_back(std::move(messages), std::move(then));
  if (queued_.size() == 1) send_queued();
}

void session::send_queued() {
  asio::async_write(socket_, asio::buffer(queued_.front().first),
                    [self = shared_from_this()](std::error_code error, std::size_t) {
                      if (error || !self->socket_.is_open()) {
                        self->queued_.clear();
                        return self->stop();
                      }
                      const auto then = std::move(self->queued_.front().second);
                      self->queued_.pop_front();
                      if (!self->queued_.empty()) self->send_queued();
                      if (then) then();
                    });
}

void session::receive(std::function<void(const control::message&)> take) {
  take_ = std::move(take);
  proceed();
}

void session::begin_long(const control::message& request) {
  try {
    const auto begun = make_long_request(request.head, shared_from_this(), node_);
    long_request_ = begun;
    begun->start(request);
  } catch (const bad_field& wrong) {
    finish_with(control::bad_request, wrong.what());
  }
}

void session::read() {
  socket_.async_read_some(asio::buffer(piece_), [self = shared_from_this()](std::error_code error, std::size_t size) {
    if (error) return self->stop();
    self->decoder_.feed({self->piece_.data(), size});
    if (size == self->piece_.size()) self->piece_.resize(read_size_max);
    self->proceed();
  });
}

void session::proceed() {
  try {
    const auto request = decoder_.next();
    if (!request) return read();
    if (take_) return std::exchange(take_, nullptr)(*request);
    handle(*request);
  } catch (const control::malformed& wrong) {
    finish_with(control::bad_request, wrong.what());
  }
}

void session::handle(const control::message& request) {
  if (!socket_.is_open()) return;  // the request was read just before `turn_away`
  const auto version = request.head.find("version");
  if (version != request.head.end() && *version != control::protocol_version) {
    return finish_with(control::other_protocol,
                       "this agent supports version " + std::to_string(control::protocol_version) +
                           " of the control protocol only; use a command and an agent of the same release");
  }
  const auto op = request.head.find("op");
  const bool is_named = op != request.head.end() && op->is_string();
  if (admit_ && !(is_named && (*op == "status" || *op == "leave"))) {
    if (const std::string refusal = admit_(shared_from_this()); !refusal.empty()) return turn_away(refusal);
    admit_ = nullptr;
  }
  if (is_named && !dispatcher_.accepts(op->get_ref<const std::string&>())) {
    // A command that was interrupted must not take effect minutes later.
    return dispatcher_.wait_for_start(
        [self = shared_from_this(), request] { has_hung_up(self->socket_) ? self->stop() : self->handle(request); });
  }
  if (is_named) log_(artillery::log_level::debug, "control", "request " + op->get<std::string>());
  if (op != request.head.end() && *op == "monitor") return monitor(request);
  if (op != request.head.end() && *op == "watch") return watch(request);
  if (op != request.head.end() && *op == "query") return ask(request);
  if (op != request.head.end() && *op == "backup") return back_up(request);
  if (is_named && is_long_request(op->get_ref<const std::string&>())) return begin_long(request);
  const auto timed = is_named ? sampler_.start_request(op->get_ref<const std::string&>()) : http::stopwatch{};
  if (is_named && (*op == "read" || *op == "scan")) {
    return handle_read_or_scan(node_, request, [self = shared_from_this(), timed](std::string messages) {
      timed.stop();
      self->send(std::move(messages), [self] { self->proceed(); });
    });
  }
  dispatcher_.handle(request,
                     [self = shared_from_this(), timed](nlohmann::json reply, std::optional<artillery::bytes> body) {
                       timed.stop();
                       self->answer(std::move(reply), std::move(body));
                     });
}

void session::answer(nlohmann::json reply, std::optional<artillery::bytes> body) {
  write(std::move(reply), std::move(body), [self = shared_from_this()](std::error_code error) {
    if (!error) self->proceed();
  });
}

void session::write(nlohmann::json reply, std::optional<artillery::bytes> body,
                    std::function<void(std::error_code)> then) {
  outgoing_body_ = body.value_or(artillery::bytes{});
  if (body) reply["body"] = outgoing_body_.size();
  outgoing_ = control::encode(std::move(reply));
  const std::array<asio::const_buffer, 2> buffers{asio::buffer(outgoing_),
                                                  asio::buffer(outgoing_body_.data(), outgoing_body_.size())};
  asio::async_write(socket_, buffers,
                    [self = shared_from_this(), then = std::move(then)](std::error_code error, std::size_t) {
                      if (error) self->stop();
                      self->outgoing_body_ = {};
                      then(error);
                    });
}

void session::back_up(const control::message& request) {
  const auto has_ended = std::make_shared<bool>(false);
  handle_backup(
      node_, request,
      [self = shared_from_this(), has_ended, executor = socket_.get_executor()](
          const artillery::bytes& piece, const std::function<void(std::error_code)>& taken) {
        asio::post(executor, [self, has_ended, piece, taken] {
          *has_ended ? taken(asio::error::operation_aborted) : self->send_backup(piece, taken);
        });
      },
      stop_backup_.slot(),
      [self = shared_from_this(), has_ended](nlohmann::json reply, const std::optional<artillery::bytes>& /*none*/) {
        *has_ended = true;
        self->stop_backup_.slot().clear();
        if (!self->sending_) return self->answer(std::move(reply), std::nullopt);
        self->after_piece_ = [at = self.get(), reply = std::move(reply)] { at->answer(reply, std::nullopt); };
      });
}

/// Sends a piece of a backup, in several messages if it is large.
void session::send_backup(const artillery::bytes& piece, const std::function<void(std::error_code)>& taken) {
  constexpr std::size_t body_size = std::size_t{8} << 20U;
  sending_ = true;
  write({{"ok", true}, {"more", true}}, piece.slice(0, body_size),
        [self = shared_from_this(), rest = piece.slice(body_size), taken](std::error_code error) {
          self->sending_ = false;
          if (!error && !rest.empty() && !self->after_piece_) return self->send_backup(rest, taken);
          if (const auto reply = std::exchange(self->after_piece_, nullptr); reply && !error) reply();
          taken(error);
        });
}

void session::watch(const control::message& request) {
  interest wanted;
  try {
    wanted.kinds = texts_field(request.head, "kinds");
    if (request.head.contains("topic")) wanted.topic = bytes_field(request.head, "topic");
  } catch (const bad_field& wrong) {
    return finish_with(control::bad_request, wrong.what());
  }
  subscription_ = events_.subscribe(std::move(wanted), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->send_events();
  });
  begin_events();
}

void session::monitor(const control::message& request) {
  const nlohmann::json name = request.head.value("level", nlohmann::json("info"));
  const auto level = name.is_string() ? parse_log_level(name.get<std::string>()) : std::nullopt;
  if (!level) return finish_with(control::bad_request, "'level' must be one of debug, info, warning and error");
  subscription_ = monitors_.subscribe(*level, [weak = weak_from_this(), executor = socket_.get_executor()] {
    asio::post(executor, [weak] {
      if (const auto self = weak.lock()) self->send_events();
    });
  });
  begin_events();
}

void session::begin_events() {
  outgoing_ = control::encode({{"ok", true}});
  write_events();
  listen_for_end();
}

void session::ask(const control::message& request) {
  handle_query(node_, value_size_max_, request,
               [self = shared_from_this()](nlohmann::json reply, std::shared_ptr<question> asked) {
                 if (asked == nullptr) return self->answer(std::move(reply), std::nullopt);
                 self->question_ = std::move(asked);
                 self->write_answer(control::encode(std::move(reply)), false);
                 self->listen_for_end();
               });
}

void session::send_answer() {
  if (question_ == nullptr) return;
  question_->next([self = shared_from_this()](std::optional<std::string> line, bool is_last) {
    if (!line) return self->stop();
    self->write_answer(std::move(*line), is_last);
  });
}

void session::write_answer(std::string line, bool is_last) {
  outgoing_ = std::move(line);
  asio::async_write(socket_, asio::buffer(outgoing_),
                    [self = shared_from_this(), is_last](std::error_code error, std::size_t) {
                      if (error || is_last) return self->stop();
                      self->send_answer();
                    });
}

void session::listen_for_end() {
  // Discards further input. Reading detects the end of the connection, which ends the subscription.
  socket_.async_read_some(asio::buffer(piece_), [self = shared_from_this()](std::error_code error, std::size_t) {
    if (error) return self->stop();
    self->listen_for_end();
  });
}

void session::send_events() {
  if (sending_ || !subscription_) return;
  constexpr std::size_t batch_max = std::size_t{64} << 10U;
  outgoing_.clear();
  while (outgoing_.size() < batch_max) {
    auto line = subscription_->take();
    if (!line) break;
    outgoing_ += *line;
  }
  if (outgoing_.empty()) return;
  write_events();
}

/// Sends `outgoing_`, and then the events that were queued meanwhile.
void session::write_events() {
  sending_ = true;
  asio::async_write(socket_, asio::buffer(outgoing_), [self = shared_from_this()](std::error_code error, std::size_t) {
    self->sending_ = false;
    if (error) return self->stop();
    self->send_events();
  });
}

void session::finish_with(std::string_view code, const std::string& text) {
  send(control::encode(control::error_reply(code, text)), [self = shared_from_this()] { self->stop(); });
}

}  // namespace artillery::admin
