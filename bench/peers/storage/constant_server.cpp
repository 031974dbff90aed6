// The floor for reads: one thread with epoll that answers GET with a constant. It stores nothing. It
// prints a line when it listens, and serves on the loopback address until it is killed.
//
//   constant_server PORT

#include <unistd.h>

#include <cstdio>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_map>

#include "bare_io.hpp"

namespace {

namespace bare = peers::bare;

std::string_view answer_to(std::string_view command) {
  static const std::string value = "$100\r\n" + std::string(100, 'v') + "\r\n";
  return command == "GET" ? std::string_view{value} : "-ERR unknown command\r\n";
}

/// Reads once and writes once. `received` keeps an incomplete request. Returns false if the connection has ended.
bool serve(int connection, std::string& received) {
  static std::string answers;
  if (!bare::receive(connection, received)) return false;
  std::string_view rest = received;
  for (bare::request words; bare::take_request(rest, words);) answers += answer_to(words[0]);
  received.erase(0, received.size() - rest.size());
  bare::send_and_clear(connection, answers);
  return true;
}

}  // namespace

int main(int count, char** words) try {
  if (count != 2) throw std::invalid_argument{"expected PORT"};
  const int listener = bare::listen_at(static_cast<std::uint16_t>(std::stoi(words[1])));
  bare::poller poller;
  poller.watch(listener);
  std::puts("ready");
  std::fflush(stdout);
  std::unordered_map<int, std::string> received;
  while (true) {
    for (const epoll_event& event : poller.wait()) {
      const int ready = event.data.fd;
      if (ready == listener) {
        poller.watch(::accept(listener, nullptr, nullptr));
      } else if (!serve(ready, received[ready])) {
        received.erase(ready);
        ::close(ready);
      }
    }
  }
} catch (const std::exception& failed) {
  std::fprintf(stderr, "constant_server: %s\n", failed.what());
  return 1;
}
