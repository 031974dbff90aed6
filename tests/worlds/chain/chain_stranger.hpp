#pragma once

#include <map>
#include <vector>

#include "artillery/replication/types.hpp"
#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "replication/wire/message.hpp"

namespace artillery::sim {

/// A program that does not belong to the chain. It connects to replicas and sends messages that are not allowed. The
/// replicas must reject them, and no other node may be affected.
class stranger_program final : public program {
public:
  /// Maximum number of open streams. The oldest one is closed for a new one.
  static constexpr std::size_t streams_max = 2;

  stranger_program(const replication::view& chain, std::uint64_t seed);

  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void link(const connection& which, link_state state, time_point now, network_effects& out) override;

  /// Connects to a replica, and tries again to get something accepted.
  void send_attempt(const endpoint& replica, network_effects& out);
  void leave(network_effects& out);

private:
  /// What an attempt pretends to be.
  enum class pretence : std::uint8_t {
    noise,          // random bytes
    other_cluster,  // a client of another cluster
    damaged_hello,  // a client's hello with one bit flipped: it may name another version or another chain
    other_life,     // a member with an incarnation that is not in the view
    rude_client     // a client that is accepted, and then sends what clients must not send
  };
  struct attempt {
    std::uint64_t stream = 0;
    pretence as{};
    endpoint at;
  };

  void say_hello(const attempt& one, network_effects& out);
  void send_forbidden(std::uint64_t stream, network_effects& out);
  [[nodiscard]] std::vector<std::byte> draw_frame();
  [[nodiscard]] std::vector<std::byte> draw_noise();
  [[nodiscard]] std::vector<std::byte> client_hello(std::uint32_t cluster) const;

  replication::view chain_;
  detail::random random_;
  std::vector<attempt> attempts_;  // oldest first
  std::uint64_t next_stream_ = 1;
};

}  // namespace artillery::sim
