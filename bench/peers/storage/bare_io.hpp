#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <system_error>

/// What the floors share: sockets on the loopback address, epoll, and requests in the protocol of Redis.
namespace peers::bare {

/// Returns the result of a system call. Throws std::system_error if it has failed.
inline int checked(int result, const char* call) {
  if (result < 0) throw std::system_error{errno, std::generic_category(), call};
  return result;
}

inline sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return address;
}

inline int socket_without_delay() {
  const int made = checked(::socket(AF_INET, SOCK_STREAM, 0), "socket");
  const int on = 1;  // accepted connections inherit the option
  checked(::setsockopt(made, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "setsockopt");
  return made;
}

inline int listen_at(std::uint16_t port) {
  const int listener = socket_without_delay();
  const sockaddr_in address = loopback(port);
  checked(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), "bind");
  checked(::listen(listener, SOMAXCONN), "listen");
  return listener;
}

/// Reads once, and appends to `received`. Returns false if the connection has ended.
inline bool receive(int connection, std::string& received) {
  static std::array<char, std::size_t{64} << 10U> piece;
  const ssize_t size = ::recv(connection, piece.data(), piece.size(), 0);
  if (size > 0) received.append(piece.data(), static_cast<std::size_t>(size));
  return size > 0;
}

/// Sends the text, if there is any, and clears it. The next `receive` reports a connection that has ended.
inline void send_and_clear(int connection, std::string& text) {
  if (!text.empty()) ::send(connection, text.data(), text.size(), MSG_NOSIGNAL);
  text.clear();
}

class poller {
public:
  void watch(int descriptor) const {
    epoll_event wanted{EPOLLIN, {.fd = descriptor}};
    checked(::epoll_ctl(handle_, EPOLL_CTL_ADD, descriptor, &wanted), "epoll_ctl");
  }
  /// Waits until descriptors are readable.
  [[nodiscard]] std::span<const epoll_event> wait() {
    const int count = ::epoll_wait(handle_, events_.data(), static_cast<int>(events_.size()), -1);
    return {events_.data(), count < 0 ? 0 : static_cast<std::size_t>(count)};
  }

private:
  int handle_ = checked(::epoll_create1(0), "epoll_create1");
  std::array<epoll_event, 128> events_{};
};

/// The first words of a request. Absent ones are empty.
using request = std::array<std::string_view, 4>;

/// Removes a line such as "$3\r\n" from the text, and reads its number. Returns false if the line is incomplete.
inline bool take_number(std::string_view& text, std::size_t& number) {
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos || end == 0) return false;
  std::from_chars(text.data() + 1, text.data() + end, number);
  text.remove_prefix(end + 1);
  return true;
}

/// Removes a request from the text. Returns false if it is incomplete.
inline bool take_request(std::string_view& text, request& words) {
  std::string_view rest = text;
  std::size_t count = 0;
  if (!take_number(rest, count)) return false;
  words = {};
  for (std::size_t i = 0; i < count; ++i) {
    std::size_t size = 0;
    if (!take_number(rest, size) || size > rest.size() || rest.size() - size < 2) return false;
    if (i < words.size()) words[i] = rest.substr(0, size);
    rest.remove_prefix(size + 2);
  }
  text = rest;
  return true;
}

}  // namespace peers::bare
