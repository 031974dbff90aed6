#include "node/io/start_check.hpp"

#include <deque>

#include <algorithm>
#include <array>
#include <asio/ip/tcp.hpp>
#include <asio/ip/v6_only.hpp>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "net/datagram/datagram_socket.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/locked_directory.hpp"
#include "net/host/socket_address.hpp"
#include "net/host/socket_calls.hpp"
#include "net/system_error.hpp"
#include "node/io/part_configs.hpp"

namespace artillery::detail {

namespace {

/// A voter or a log that exists can start on a full disk. Only a new one needs space.
bool holds_data(const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator file{path, error}, end; file != end; file.increment(error)) {
    const std::string name = file->path().filename().string();
    if (name == "voter" || name.starts_with("log-")) return true;
  }
  return false;
}

/// Keeps sockets open until everything needed was opened.
class trial {
public:
  explicit trial(const net::strand& executor) : executor_{executor} {}

  void listen(const endpoint& at) {
    if (obstacle_.error) return;
    asio::ip::tcp::socket socket{executor_};
    const auto local = net::to_asio<asio::ip::tcp::endpoint>(at);
    std::error_code error;
    net::open_own(socket, local.protocol(), error);
    if (!error) socket.set_option(asio::socket_base::reuse_address{true}, error);
    if (!error && at.is_v6()) socket.set_option(asio::ip::v6_only{!net::takes_both_families(at)}, error);
    if (!error) socket.bind(local, error);
    note(net::standard(error), at, net::port_kind::tcp);
    streams_.push_back(std::move(socket));
  }
  void open_datagrams(const endpoint& at, bool shares_port) {
    if (obstacle_.error) return;
    net::datagram_options options;
    options.bind = at;
    options.share_port = shares_port;
    std::error_code error;
    datagrams_.push_back(net::datagram_socket::open(executor_, options, error));
    note(error, at, net::port_kind::udp);
  }
  void lock(const std::string& path) {
    if (obstacle_.error) return;
    std::error_code error = directories_.emplace_back().open(path);
    std::error_code unknown;
    const std::filesystem::space_info room = std::filesystem::space(path, unknown);  // all is 0 if unknown
    if (!error && !unknown && room.capacity != 0 && room.available == 0 && !holds_data(path))
      error = std::make_error_code(std::errc::no_space_on_device);
    if (can_pass(error)) obstacle_ = {error, "the directory " + path};
  }
  [[nodiscard]] start_obstacle take_obstacle() { return std::move(obstacle_); }

private:
  void note(const std::error_code& error, const endpoint& at, net::port_kind kind) {
    if (!can_pass(error)) return;
    obstacle_ = {error, to_string(at) + (kind == net::port_kind::tcp ? ", TCP" : ", UDP")};
    if (error != std::errc::address_in_use) return;
    obstacle_.port = at.port();
    obstacle_.kind = kind;
  }

  net::strand executor_;
  std::vector<asio::ip::tcp::socket> streams_;
  std::vector<std::shared_ptr<net::datagram_socket>> datagrams_;
  std::deque<net::locked_directory> directories_;
  start_obstacle obstacle_;
};

}  // namespace

bool can_pass(const std::error_code& error) noexcept {
  constexpr std::array passing{std::errc::address_in_use,          std::errc::address_not_available,
                               std::errc::too_many_files_open,     std::errc::too_many_files_open_in_system,
                               std::errc::no_buffer_space,         std::errc::not_enough_memory,
                               std::errc::device_or_resource_busy, std::errc::network_down};
  return net::is_disk_full(error) ||
         std::any_of(passing.begin(), passing.end(), [&](std::errc one) { return error == one; });
}

std::string remedy_for(const start_obstacle& found) {
  if (found.port == 0) return {};
  // Often it is a child process of an earlier run, which has inherited the sockets.
  const std::string holders = net::port_holders(found.kind, found.port);
  const std::string number = std::to_string(found.port);
  const std::string command = found.kind == net::port_kind::tcp ? "ss -ltnp" : "ss -lunp";
  const std::string cause = holders.empty()
                                ? "Another process uses port " + number + "; as root, `" + command + "` shows which"
                                : "Port " + number + " is used by " + holders;
  return cause + ". End that process, or choose another port";
}

start_obstacle find_start_obstacle(const net::strand& executor, const node_config& config,
                                   const std::string& register_path) {
  trial all{executor};
  all.listen(config.bind);
  all.open_datagrams(config.bind, false);
  const endpoint replication = config.bind.with_port(config.replication_port);
  if (config.expect != 0) all.listen(replication);
  if (!register_path.empty()) {
    all.open_datagrams(replication, false);
    all.lock(register_path);
  }
  if (const std::string objects = objects_path_of(config); !objects.empty()) all.lock(objects);
  if (config.discover) all.open_datagrams(endpoint::v4(0, 0, 0, 0, config.discovery_port), true);
  return all.take_obstacle();
}

std::shared_ptr<void> hold_port(const net::strand& executor, const endpoint& at) {
  if (at.is_none()) return nullptr;
  auto held = std::make_shared<trial>(executor);
  held->listen(at);
  held->open_datagrams(at, false);
  return held;
}

}  // namespace artillery::detail
