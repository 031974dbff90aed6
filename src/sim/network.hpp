#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"

namespace artillery::sim {

/// Decides what happens to each message on the network. Each question has its own stream of random numbers. So
/// switching a fault on or off does not change the others.
class network {
public:
  network(std::uint64_t seed, const link_faults& faults);

  void set_faults(const link_faults& faults) { faults_ = faults; }
  void set_faults(host from, host to, const link_faults& faults);

  void cut(host from, host to) { way(from, to) |= is_cut_bit; }
  void uncut(host from, host to) { way(from, to) &= static_cast<std::uint8_t>(~is_cut_bit); }
  void hold(host from, host to) { way(from, to) |= is_held_bit; }
  void release(host from, host to) { way(from, to) &= static_cast<std::uint8_t>(~is_held_bit); }
  /// Ends all cuts and holds.
  void heal() noexcept;
  [[nodiscard]] bool is_cut(host from, host to) const noexcept { return (bits(from, to) & is_cut_bit) != 0; }
  [[nodiscard]] bool is_held(host from, host to) const noexcept { return (bits(from, to) & is_held_bit) != 0; }
  [[nodiscard]] const link_faults& usual_faults() const noexcept { return faults_; }
  [[nodiscard]] const link_faults& of(host from, host to) const noexcept {
    if ((bits(from, to) & has_own_faults_bit) == 0) return faults_;
    return own_faults_.find({from, to})->second;
  }

  [[nodiscard]] duration delay(host from, host to);
  /// Whether a datagram is lost, by chance or because of its size. Cuts are checked separately.
  [[nodiscard]] bool loses(host from, host to, std::size_t size);
  /// Returns how much longer than the usual delay a datagram takes.
  [[nodiscard]] duration detour(host from, host to);
  [[nodiscard]] bool duplicates(host from, host to);
  /// Returns how long after the original's delay a duplicate arrives: sometimes up to a minute.
  [[nodiscard]] duration echo_delay();
  /// Returns the message, sometimes with one bit flipped.
  [[nodiscard]] bytes tamper(host from, host to, bytes message);
  /// Returns bytes that no host sent, in `share` of a thousand cases. They are random, or derived from `real` and the
  /// message before it.
  [[nodiscard]] std::optional<bytes> garbage(std::uint32_t share, const bytes& real);
  /// Whether the stream breaks at this frame.
  [[nodiscard]] bool resets(host from, host to);

private:
  static constexpr std::uint8_t is_cut_bit = 1;
  static constexpr std::uint8_t is_held_bit = 2;
  static constexpr std::uint8_t has_own_faults_bit = 4;

  [[nodiscard]] std::uint8_t bits(host from, host to) const noexcept {
    return from < ways_.size() && to < ways_[from].size() ? ways_[from][to] : std::uint8_t{0};
  }
  std::uint8_t& way(host from, host to);

  link_faults faults_;
  std::map<std::pair<host, host>, link_faults> own_faults_;
  std::vector<std::vector<std::uint8_t>> ways_;  // by sender and receiver; only as large as needed
  bytes last_real_;
  detail::random delays_;
  detail::random losses_;
  detail::random detours_;
  detail::random duplicates_;
  detail::random tampering_;
  detail::random garbage_;
  detail::random resets_;
};

/// Draws from the exponential distribution with this mean. Uses integers, so that every machine draws the same. The
/// logarithm is linear between powers of two, which is precise enough for delays.
[[nodiscard]] duration exponential(detail::random& random, duration mean);

/// Returns a copy of `original` in which one bit differs. `original` must not be empty.
[[nodiscard]] bytes flip_bit(const bytes& original, detail::random& random);

}  // namespace artillery::sim
