#include "control/client.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "control/protocol.hpp"
#include "control/reply.hpp"
#include "control/socket_path.hpp"
#include "exit_code.hpp"

namespace tool::control {

namespace {

/// Time beyond the deadline in which the agent can report that the deadline has passed.
constexpr artillery::duration grace = std::chrono::seconds{2};
/// Longest wait for an agent that has too many new connections.
constexpr std::chrono::seconds busy_max{2};
constexpr artillery::duration news_wait_max = std::chrono::milliseconds{500};
/// poll takes an int of milliseconds, so longer waits are split.
constexpr std::chrono::milliseconds wait_max = std::chrono::hours{1};

/// Where the agent of the systemd service listens.
constexpr const char* service_socket = "/run/artillery/agent.sock";

/// Whether a request changes objects, or the agent's map.
bool is_write(const nlohmann::json& head) {
  constexpr std::array operations{"put", "cas", "del", "txn", "del_range", "finish", "state_write", "state_write_ttl"};
  const auto operation = head.find("op");
  return operation != head.end() &&
         std::any_of(operations.begin(), operations.end(), [&](const char* each) { return *operation == each; });
}

bool is_absence(int number) noexcept {
  return number == ENOENT || number == ECONNREFUSED;
}

/// Whether an agent listens at this socket. An agent that was killed leaves its socket behind.
bool has_agent(const std::string& path) {
  const support::file_descriptor socket{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  const sockaddr_un address = address_of(path);
  const int result = ::connect(socket.number(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  return result == 0 || errno == EAGAIN;
}

std::string hint_for(const std::string& path, int number) {
  if (number == EACCES) return "; run the command as the user who runs the agent, or as root";
  auto others = sockets_in(std::filesystem::path{path}.parent_path().string());
  if (path != service_socket) others.emplace_back(service_socket);
  std::erase_if(others, [](const std::string& other) { return !has_agent(other); });
  if (others.empty()) return "; `artillery agent` starts one";
  std::string hint = "; other agents, for --socket or $ARTILLERY_SOCKET:";
  for (const std::string& other : others) hint += "\n  " + other;
  return hint;
}

std::string reason_for(int number) {
  if (is_absence(number)) return "no agent is running there";
  return std::generic_category().message(number);
}

void require_trusted(int socket, const std::string& path) {
  const auto peer = peer_of(socket);
  if (peer && (peer->uid == ::geteuid() || peer->uid == 0 || ::geteuid() == 0)) return;
  throw failure{exit_code::unreachable,
                "the agent at " + path + " belongs to another user; run the command as that user"};
}

/// Waits while the agent has too many new connections. Returns false with `errno` if there is no connection; EAGAIN:
/// the agent accepted none in time.
bool connect_within(int socket, const sockaddr_un& address, std::chrono::seconds patience) {
  const timeval longest{.tv_sec = patience.count(), .tv_usec = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &longest, sizeof longest);
  while (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    if (errno != EINTR) return false;
  }
  return ::fcntl(socket, F_SETFL, O_NONBLOCK) == 0;
}

}  // namespace

client::client(const std::string& path)
    : path_{path},
      socket_{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)},
      decoder_{decoder::limits{reply_line_max, body_max}} {
  require_bindable(path);
  if (!socket_ || !connect_within(socket_.number(), address_of(path), busy_max)) {
    const int number = errno;
    if (number == EAGAIN)
      throw failure{exit_code::timed_out, "the agent at " + path + " is busy: it accepted no connection in time"};
    const std::string text = "cannot reach an agent at " + path + ": " + reason_for(number) + hint_for(path, number);
    if (is_absence(number)) throw nobody_listens{exit_code::unreachable, text};
    throw failure{exit_code::unreachable, text};
  }
  require_trusted(socket_.number(), path);
}

void client::wait_for(int descriptor, short events, artillery::time_point deadline) const {
  using std::chrono::milliseconds;
  while (true) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - artillery::clock::now());
    std::array<pollfd, 3> all{{{descriptor, events, 0}, {interrupt_, POLLIN, 0}, {output_, 0, 0}}};
    const int ready =
        ::poll(all.data(), all.size(), static_cast<int>(std::clamp(left, milliseconds{0}, wait_max).count()));
    if (all[1].revents != 0) throw interrupted{};
    if (all[2].revents != 0) throw reader_ended{exit_code::done, "nobody reads the output any more"};
    if (ready > 0) return;
    if (ready < 0 && errno != EINTR)
      throw failure{exit_code::failed, "cannot wait for the agent: " + std::generic_category().message(errno)};
    if (ready == 0 && left.count() <= 0)
      throw failure{exit_code::timed_out, "the agent at " + path_ + " gave no answer in time"};
  }
}

void client::end_with_reader() noexcept {
  if (::fcntl(STDOUT_FILENO, F_GETFD) >= 0) output_ = STDOUT_FILENO;  // poll would report a closed one at once
}

void client::send(std::string_view bytes, artillery::time_point deadline) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno == EAGAIN) {
      wait_for(socket_.number(), POLLOUT, deadline);
    } else if (errno != EINTR) {
      // The agent may have answered before it closed the connection; `receive` reads that reply.
      return;
    }
  }
}

message client::receive(artillery::time_point deadline) {
  std::array<char, std::size_t{64} << 10U> piece;
  while (true) {
    try {
      if (auto whole = decoder_.next()) return std::move(*whole);
    } catch (const malformed& error) {
      throw failure{exit_code::failed,
                    "the program at " + path_ + " does not follow the control protocol: " + error.what()};
    }
    const ssize_t size = ::recv(socket_.number(), piece.data(), piece.size(), 0);
    if (size > 0) {
      decoder_.feed({piece.data(), static_cast<std::size_t>(size)});
    } else if (size < 0 && errno == EAGAIN) {
      wait_for(socket_.number(), POLLIN, deadline);
    } else if (size == 0 || errno != EINTR) {
      throw failure{exit_code::unreachable, "the agent at " + path_ + " closed the connection without an answer"};
    }
  }
}

std::optional<message> client::receive_unless(int descriptor, artillery::time_point deadline) {
  const int former = std::exchange(interrupt_, descriptor);
  std::optional<message> next;
  try {
    next = receive(deadline);
  } catch (const interrupted&) {
    next.reset();
  } catch (...) {
    interrupt_ = former;
    throw;
  }
  interrupt_ = former;
  return next;
}

message client::next_part(artillery::duration timeout) {
  message part = receive(artillery::clock::now() + timeout + grace);
  require_ok(part.head);
  return part;
}

void client::wait_for_news(artillery::time_point deadline) {
  try {
    (void)receive(std::min(deadline, artillery::clock::now() + news_wait_max));
  } catch (const failure& failed) {
    if (failed.code() != exit_code::timed_out) throw;
  }
}

bool client::wait_for_end(artillery::time_point deadline) {
  const auto peer = peer_of(socket_.number());
  const support::file_descriptor process{peer ? static_cast<int>(::syscall(SYS_pidfd_open, peer->pid, 0)) : -1};
  if (!process) return wait_for_close(deadline);
  try {
    wait_for(process.number(), POLLIN, deadline);
    return true;
  } catch (const failure& failed) {
    if (failed.code() == exit_code::timed_out) return false;
    throw;
  }
}

bool client::wait_for_close(artillery::time_point deadline) {
  try {
    while (true) (void)receive(deadline);
  } catch (const failure& failed) {
    if (failed.code() == exit_code::unreachable) return true;
    if (failed.code() == exit_code::timed_out) return false;
    throw;
  }
}

message client::request(nlohmann::json head, artillery::duration timeout) {
  const bool writes = is_write(head);
  return exchange(encode(with_deadline(std::move(head), timeout)), writes, timeout);
}

message client::request(nlohmann::json head, std::string_view body, artillery::duration timeout) {
  const bool writes = is_write(head);
  return exchange(encode(with_deadline(std::move(head), timeout), body), writes, timeout);
}

message client::request_at_most(nlohmann::json head, artillery::duration timeout) {
  return exchange(encode(with_deadline(std::move(head), timeout)), false, timeout - grace);
}

message client::exchange(const std::string& bytes, bool writes, artillery::duration timeout) {
  const artillery::time_point deadline = artillery::clock::now() + timeout + grace;
  send(bytes, deadline);
  message reply;
  try {
    reply = receive(deadline);
  } catch (const failure& lost) {
    if (!writes || (lost.code() != exit_code::unreachable && lost.code() != exit_code::timed_out)) throw;
    throw failure{exit_code::outcome_unknown,
                  std::string{lost.what()} + ". The write may or may not have happened: read the key to find out"};
  }
  require_ok(reply.head);
  return reply;
}

}  // namespace tool::control
