#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/ring_keys.hpp"

/// Guards that are connected by a network in memory, which records every datagram.
namespace guarded {

using namespace artillery;
using namespace std::chrono_literals;
using net::datagram_refusal;

using tls::key_of;
using tls::ring_of;

/// Random bytes that are the same in each run.
inline tls::random_source random_from(std::uint64_t seed) {
  return [random = detail::random{seed}](std::span<std::byte> into) mutable {
    for (std::byte& one : into) one = static_cast<std::byte>(random.next());
  };
}

inline endpoint at(std::uint8_t host) {
  return endpoint::v4(10, 0, 0, host, 7946);
}

struct datagram {
  endpoint from;
  endpoint to;
  bytes content;
};

class network;

/// One start of a node.
class node final : private net::datagram_guard::effects {
public:
  node(network& in, endpoint where, const std::shared_ptr<const tls::key_ring>& keys);
  ~node();
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  void send(const endpoint& to, std::string_view message);
  /// Sends to the node from which the last message came.
  void answer(std::string_view message) { send(last_, message); }
  /// Sends from another address of this node, to which the network has no way.
  void send_from(const endpoint& local, const endpoint& to, std::string_view message);
  /// Takes a datagram as if it came from `from`.
  void receive(const endpoint& from, const bytes& content);
  void send_to_group(const endpoint& group, std::string_view message);
  void receive_from_group(const endpoint& from, const bytes& content);
  void expire();
  [[nodiscard]] bool has_refused(datagram_refusal why) const {
    return std::find(refused.begin(), refused.end(), why) != refused.end();
  }

  endpoint address;
  duration clock_ahead{};
  std::vector<std::string> received;
  std::vector<datagram_refusal> refused;

private:
  friend class network;

  void send(const connection& to, std::string_view message) { guard_->send(to, as_bytes(message), {}, time(), *this); }
  void send(const connection& to, bytes_view content) override;
  void deliver(const connection& from, const bytes& message) override {
    last_ = from;
    received.emplace_back(message.text());
  }
  void refuse(const connection& /*from*/, datagram_refusal why) override { refused.push_back(why); }
  [[nodiscard]] net::guard_time time() const;

  network& in_;
  std::unique_ptr<net::datagram_guard> guard_;
  connection last_;  // from which the last message came
};

class network {
public:
  /// Delivers everything that is on its way, and what is sent in reply.
  void settle() {
    while (!on_the_way_.empty()) {
      for (const datagram& one : std::exchange(on_the_way_, {})) deliver(one);
    }
  }
  /// Lets time pass. Guards do what is due then.
  void pass(duration length) {
    const time_point end = now + length;
    settle();
    while (now < end) {
      now = std::min(end, now + 50ms);
      for (node* one : nodes_) one->expire();
      settle();
    }
  }

  time_point now{24h};
  /// Two networks with the same history are copies, until this or the time differs. Random bytes depend on it.
  std::uint8_t copy = 0;
  std::vector<datagram> recorded;
  std::function<bool(const datagram&)> loses = [](const datagram&) { return false; };
  /// Changes the addresses of a datagram on its way.
  std::function<void(datagram&)> redirects = [](datagram&) {};

private:
  friend class node;

  void deliver(datagram one) {
    if (loses(one)) return;
    redirects(one);
    const auto nodes = nodes_;
    for (node* to : nodes) {
      if (to->address == one.to) to->receive(one.from, one.content);
    }
  }

  std::vector<node*> nodes_;
  std::vector<datagram> on_the_way_;
  std::uint64_t starts_ = 0;
};

inline node::node(network& in, endpoint where, const std::shared_ptr<const tls::key_ring>& keys)
    : address{where},
      in_{in},
      guard_{tls::guard_datagrams(keys, "test",
                                  [&in, random = random_from(++in.starts_)](std::span<std::byte> into) mutable {
                                    random(into);
                                    for (std::byte& one : into) one ^= std::byte{in.copy};
                                  })} {
  in.nodes_.push_back(this);
}

inline node::~node() {
  std::erase(in_.nodes_, this);
}

inline net::guard_time node::time() const {
  return {in_.now, in_.now.time_since_epoch() + 400'000h + clock_ahead};
}

inline void node::send(const endpoint& to, std::string_view message) {
  send(connection::datagram(to), message);
}

inline void node::send_from(const endpoint& local, const endpoint& to, std::string_view message) {
  connection way = connection::datagram(to);
  way.local = local;
  send(way, message);
}

inline void node::receive(const endpoint& from, const bytes& content) {
  guard_->receive(connection::datagram(from), content, time(), *this);
}

inline void node::send_to_group(const endpoint& group, std::string_view message) {
  guard_->send_to_group(connection::datagram(group), as_bytes(message), {}, time(), *this);
}

inline void node::receive_from_group(const endpoint& from, const bytes& content) {
  guard_->receive_from_group(connection::datagram(from), content, time(), *this);
}

inline void node::expire() {
  const auto due = guard_->next_deadline();
  if (due && *due <= in_.now) guard_->expire(time(), *this);
}

inline void node::send(const connection& to, bytes_view content) {
  const datagram one{to.local.is_none() ? address : to.local, to.peer, bytes::copy(content)};
  in_.recorded.push_back(one);
  in_.on_the_way_.push_back(one);
}

using messages = std::vector<std::string>;

/// A message of artillery, long enough to be answered.
inline const std::string hello = "a message of ordinary length";

/// Datagrams that a network recorded from one point on.
inline std::vector<datagram> recorded_since(const network& in, std::size_t begin) {
  return {in.recorded.begin() + static_cast<std::ptrdiff_t>(begin), in.recorded.end()};
}

}  // namespace guarded
