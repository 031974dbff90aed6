// The floor for requests in the protocol of Redis: one thread with epoll that answers GET, SET and WAIT with constants.
// It stores nothing. It prints its port, and serves on the loopback address until it is killed.

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdio>
#include <string>
#include <string_view>
#include <unordered_map>

namespace {

/// Removes a line such as "$3\r\n" from the text, and reads its number. Returns false if the line is incomplete.
bool take_number(std::string_view& text, std::size_t& number) {
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos || end == 0) return false;
  std::from_chars(text.data() + 1, text.data() + end, number);
  text.remove_prefix(end + 1);
  return true;
}

/// Removes a request from the text, and returns its command. Returns an empty text if the request is incomplete.
std::string_view take_request(std::string_view& text) {
  std::string_view rest = text;
  std::string_view command;
  std::size_t words = 0;
  if (!take_number(rest, words)) return {};
  for (std::size_t i = 0; i < words; ++i) {
    std::size_t size = 0;
    if (!take_number(rest, size) || size > rest.size() || rest.size() - size < 2) return {};
    if (i == 0) command = rest.substr(0, size);
    rest.remove_prefix(size + 2);
  }
  text = rest;
  return command;
}

std::string_view answer_to(std::string_view command) {
  static const std::string value = "$100\r\n" + std::string(100, 'v') + "\r\n";
  if (command == "GET") return value;
  if (command == "SET") return "+OK\r\n";
  return command == "WAIT" ? ":2\r\n" : "-ERR unknown command\r\n";
}

/// Reads once and writes once. `received` keeps an incomplete request. Returns false if the connection has ended.
bool serve(int connection, std::string& received) {
  static std::array<char, std::size_t{64} << 10U> piece;
  static std::string answers;
  const ssize_t size = ::recv(connection, piece.data(), piece.size(), 0);
  if (size <= 0) return false;
  received.append(piece.data(), static_cast<std::size_t>(size));
  answers.clear();
  std::string_view rest = received;
  for (auto command = take_request(rest); !command.empty(); command = take_request(rest)) answers += answer_to(command);
  received.erase(0, received.size() - rest.size());
  return answers.empty() || ::send(connection, answers.data(), answers.size(), MSG_NOSIGNAL) > 0;
}

/// Returns -1 after an error.
int listen_and_print_port() {
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int on = 1;  // accepted connections inherit the option
  if (::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 || ::bind(listener, generic, size) != 0 ||
      ::listen(listener, SOMAXCONN) != 0 || ::getsockname(listener, generic, &size) != 0)
    return -1;
  std::printf("%d\n", ntohs(address.sin_port));
  std::fflush(stdout);
  return listener;
}

}  // namespace

int main() {
  const int listener = listen_and_print_port();
  const int poller = ::epoll_create1(0);
  if (listener < 0 || poller < 0) {
    std::perror("constant_server: cannot listen");
    return 1;
  }
  const auto watch = [poller](int socket) {
    epoll_event wanted{EPOLLIN, {.fd = socket}};
    ::epoll_ctl(poller, EPOLL_CTL_ADD, socket, &wanted);
  };
  watch(listener);
  std::unordered_map<int, std::string> received;
  std::array<epoll_event, 128> events{};
  while (true) {
    const int count = ::epoll_wait(poller, events.data(), static_cast<int>(events.size()), -1);
    for (int i = 0; i < count; ++i) {
      const int ready = events[static_cast<std::size_t>(i)].data.fd;
      if (ready == listener) {
        watch(::accept(listener, nullptr, nullptr));
      } else if (!serve(ready, received[ready])) {
        received.erase(ready);
        ::close(ready);
      }
    }
  }
}
