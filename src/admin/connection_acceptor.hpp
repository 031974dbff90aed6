#pragma once

#include <sys/socket.h>

#include <asio/buffer.hpp>
#include <asio/socket_base.hpp>
#include <asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/logging.hpp"
#include "net/file/file_descriptor.hpp"
#include "net/host/forks.hpp"

namespace artillery::admin {

/// Accepts connections, and goes on after the system lacked the resources for one. `Protocol` is one of Asio.
template <class Protocol>
class connection_acceptor {
public:
  using acceptor = typename Protocol::acceptor;
  using socket = typename Protocol::socket;

  /// `subject`: what connects, for the log.
  connection_acceptor(acceptor listening, std::string subject, log_sink log, std::function<void(socket)> welcome)
      : listening_{std::move(listening)},
        pause_{listening_.get_executor()},
        subject_{std::move(subject)},
        log_{std::move(log)},
        welcome_{std::move(welcome)} {
    net::socket_registration{}.tie_to_process(listening_.native_handle());
  }

  void start() {
    listening_.async_wait(asio::socket_base::wait_read, [this](std::error_code error) {
      if (!listening_.is_open()) return;
      socket accepted{listening_.get_executor()};
      if (!error) error = accept_into(accepted);
      if (error) return start_later(error);
      is_short_ = false;
      start();  // first, since `welcome_` may throw
      if (accepted.is_open()) welcome_(std::move(accepted));
    });
  }
  [[nodiscard]] typename Protocol::endpoint bound() const { return listening_.local_endpoint(); }
  void warn(const std::string& what) { log_(log_level::warning, "admin", what); }

private:
  /// Accepts a connection, if there still is one. Asio itself would accept a socket that child processes inherit.
  std::error_code accept_into(socket& accepted) {
    net::file_descriptor next{::accept4(listening_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC)};
    if (!next) {
      const bool is_gone = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;
      return is_gone ? std::error_code{} : std::error_code{errno, std::system_category()};
    }
    net::socket_registration{}.tie_to_process(next.number());
    std::error_code error;
    const auto local = listening_.local_endpoint(error);
    if (!error) accepted.assign(local.protocol(), next.number(), error);
    if (!error) static_cast<void>(next.release());
    return error;
  }

  void start_later(std::error_code why) {
    if (!std::exchange(is_short_, true))
      warn("cannot accept " + subject_ + ": " + why.message() +
           ". It is tried again until it succeeds. If file descriptors are short, raise the limit (ulimit -n)");
    // Probably out of file descriptors: an immediate retry would fail, too, and use the processor.
    pause_.expires_after(std::chrono::milliseconds{100});
    pause_.async_wait([this](std::error_code error) {
      if (!error && listening_.is_open()) start();
    });
  }

  acceptor listening_;
  asio::steady_timer pause_;
  std::string subject_;
  log_sink log_;
  std::function<void(socket)> welcome_;
  bool is_short_ = false;  ///< logged once for as long as it lasts
};

/// Sends as much of `text` as the socket takes at once, and ignores errors. Use it to refuse a client.
template <class Socket>
void send_without_waiting(Socket& socket, std::string_view text) {
  std::error_code ignored;
  socket.non_blocking(true, ignored);
  socket.write_some(asio::buffer(text), ignored);
}

/// Stops the sessions that still exist.
template <class Session>
void stop_sessions(const std::vector<std::weak_ptr<Session>>& sessions) {
  for (const auto& one : sessions) {
    if (const auto alive = one.lock()) alive->stop();
  }
}

}  // namespace artillery::admin
