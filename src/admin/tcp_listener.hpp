#pragma once

#include <sys/socket.h>

#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <string>
#include <system_error>

#include "admin/open_error.hpp"
#include "artillery/asio_endpoint.hpp"
#include "artillery/clock.hpp"
#include "net/file/file_descriptor.hpp"

namespace artillery::admin {

/// Opens a socket that child processes do not inherit, and whose port no other process can share.
inline asio::ip::tcp::acceptor try_listen(const asio::any_io_executor& executor, const artillery::endpoint& at,
                                          std::error_code& error) {
  const auto local = artillery::to_asio<asio::ip::tcp::endpoint>(at);
  net::file_descriptor opened{
      ::socket(local.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, local.protocol().protocol())};
  asio::ip::tcp::acceptor made{executor};
  if (!opened) {
    error = {errno, std::system_category()};
    return made;
  }
  made.assign(local.protocol(), opened.number(), error);
  if (error) return made;
  static_cast<void>(opened.release());
  made.set_option(asio::socket_base::reuse_address{true}, error);
  if (!error) made.bind(local, error);
  if (!error) made.listen(asio::socket_base::max_listen_connections, error);
  if (!error) made.non_blocking(true, error);
  return made;
}

/// Listens at the address that `option` names. If it is in use or does not exist, waits for at most `patience`, and
/// then throws `open_error`.
inline asio::ip::tcp::acceptor listen_at(const asio::any_io_executor& executor, const artillery::endpoint& at,
                                         artillery::duration patience, const std::string& subject,
                                         const std::string& option) {
  const auto until = std::chrono::steady_clock::now() + patience;
  asio::steady_timer next_attempt{executor};
  for (;;) {
    std::error_code error;
    asio::ip::tcp::acceptor made = try_listen(executor, at, error);
    if (!error) return made;
    error = {error.value(), std::system_category()};  // errors of Asio's own category never equal a `std::errc`
    const bool may_pass = error == std::errc::address_in_use || error == std::errc::address_not_available;
    if (!may_pass || std::chrono::steady_clock::now() >= until)
      throw open_error{error, "cannot listen for " + subject + " at " + artillery::to_string(at) + ": " +
                                  error.message() + ". Choose another address with " + option};
    next_attempt.expires_after(std::chrono::milliseconds{100});
    next_attempt.wait();
  }
}

}  // namespace artillery::admin
