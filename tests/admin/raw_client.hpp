#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <string>
#include <string_view>

#include "admin/control/peer.hpp"
#include "catch.hpp"
#include "support/file_descriptor.hpp"

namespace admin_test {

/// A blocking connection to a control socket, or to a port on loopback. A wait of a minute fails the test.
class raw_client {
public:
  explicit raw_client(const std::string& path) { open(AF_UNIX, artillery::admin::control::address_of(path)); }
  explicit raw_client(std::uint16_t port) {
    open(AF_INET, sockaddr_in{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}});
  }

  /// Ignores that the server has closed the connection.
  void send(std::string_view text) const { ::send(socket_.number(), text.data(), text.size(), MSG_NOSIGNAL); }
  [[nodiscard]] std::string line() const {
    std::string text;
    for (char next = 0; receive(&next, 1) == 1 && next != '\n';) text += next;
    return text;
  }
  [[nodiscard]] std::string ask(const std::string& head, const std::string& body = {}) const {
    send(head + '\n' + body);
    return line();
  }
  /// Returns all input until the server closes the connection.
  [[nodiscard]] std::string rest() const {
    std::string text;
    std::array<char, 4096> piece{};
    while (const std::size_t size = receive(piece.data(), piece.size())) text.append(piece.data(), size);
    return text;
  }

private:
  template <class Address>
  void open(int family, const Address& at) {
    socket_ = support::file_descriptor{::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const timeval limit{60, 0};
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
      ::setsockopt(socket_.number(), SOL_SOCKET, option, &limit, sizeof limit);
    REQUIRE(::connect(socket_.number(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
  }

  std::size_t receive(char* into, std::size_t size) const {
    const ssize_t received = ::recv(socket_.number(), into, size, 0);
    if (received < 0 && errno != ECONNRESET) FAIL("the server neither answers nor closes the connection");
    return received < 0 ? 0 : static_cast<std::size_t>(received);
  }

  support::file_descriptor socket_;
};

}  // namespace admin_test
