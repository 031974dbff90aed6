#pragma once

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "catch.hpp"
#include "net/host/socket_address.hpp"
#include "net/loopback.hpp"
#include "net/stream/stream_hub.hpp"

namespace artillery::net {

using tcp = asio::ip::tcp;

/// A hub, and a record of all its notifications.
struct peer : stream_hub::observer {
  explicit peer(asio::io_context& io, const stream_limits& limits = {}, std::unique_ptr<stream_guards> guards = nullptr)
      : hub{std::make_shared<stream_hub>(strand{io.get_executor()}, limits, *this, std::move(guards))} {}
  virtual ~peer() { hub->shut_down(); }

  void stream_received(const connection& from, const bytes& frame) override {
    last = from;
    frames.push_back(frame);
    if (on_frame) on_frame(from, frame);
  }
  void stream_link(const connection& which, link_state state) override {
    last = which;
    states[which.number].push_back(state);
    if (on_link) on_link(which, state);
  }
  void stream_not_opened(const connection& which, std::error_code why) override { not_opened[which.number] = why; }
  void stream_not_accepted(std::error_code why) override { not_accepted = why; }
  void stream_transfer(const connection& /*which*/, transfer what) override { parts.push_back(what); }
  void stream_refused(const connection& /*which*/, std::error_code why) override { refusals.push_back(why); }
  [[nodiscard]] bool told(std::uint64_t number, link_state state) const {
    const auto at = states.find(number);
    return at != states.end() && std::find(at->second.begin(), at->second.end(), state) != at->second.end();
  }
  void send(std::uint64_t number, std::string_view text) { hub->send(number, as_bytes(text), {}); }
  endpoint listen(const endpoint& at = loopback) {
    REQUIRE_FALSE(hub->listen(at));
    return hub->bound();
  }

  std::shared_ptr<stream_hub> hub;
  std::vector<bytes> frames;
  std::map<std::uint64_t, std::vector<link_state>> states;
  std::map<std::uint64_t, std::error_code> not_opened;
  std::error_code not_accepted;
  std::vector<std::error_code> refusals;
  std::vector<transfer> parts;
  connection last;
  std::function<void(const connection&, const bytes&)> on_frame;
  std::function<void(const connection&, link_state)> on_link;
};

/// A frame as it is sent.
inline std::string framed(std::string_view text) {
  std::string wire;
  for (unsigned i = 0; i < 4; ++i) wire.push_back(static_cast<char>((text.size() >> (8 * i)) & 0xffU));
  return wire.append(text);
}

/// A connection that sends raw bytes instead of frames.
inline tcp::socket raw_connection(asio::io_context& io, const endpoint& to) {
  tcp::socket socket{io};
  socket.connect(to_asio<tcp::endpoint>(to));
  socket.set_option(tcp::no_delay{true});
  return socket;
}

}  // namespace artillery::net
