#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/datagram_cipher.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// Largest difference between the clocks of two nodes.
inline constexpr duration group_clocks_apart_max = std::chrono::seconds{60};

/// Returns the key for datagrams to a group with this salt.
[[nodiscard]] secret group_key(const purpose_keys& keys, std::uint8_t key,
                               const detail::sealed_header::salt_type& salt);

/// The senders of recent datagrams to a group. Their counters are times of day.
class group_senders {
public:
  /// Opens a datagram. `keys` must have its key. Returns why it does not open.
  [[nodiscard]] std::optional<net::datagram_refusal> open(const detail::sealed_header& header, bytes_view datagram,
                                                          const purpose_keys& keys, duration since_1970,
                                                          bytes& message);
  /// Returns true if the key of this datagram need not be derived, so that it costs little.
  [[nodiscard]] bool knows(const detail::sealed_header& header) const;
  /// Forgets the keys that were removed. Copies of earlier datagrams do not open if the key is installed again.
  void keep_only(const purpose_keys& keys);

private:
  /// Remembers the newest datagrams of one sender. Older ones count as copies.
  class recent_times {
  public:
    [[nodiscard]] bool accepts(std::uint64_t time) const noexcept {
      return time > *std::min_element(all_.begin(), all_.end()) &&
             std::find(all_.begin(), all_.end(), time) == all_.end();
    }
    void mark(std::uint64_t time) noexcept { *std::min_element(all_.begin(), all_.end()) = time; }
    [[nodiscard]] std::uint64_t newest() const noexcept { return *std::max_element(all_.begin(), all_.end()); }

  private:
    std::array<std::uint64_t, 32> all_{};
  };

  struct sender {
    std::uint8_t key;
    std::optional<datagram_cipher> cipher;  // none once the key was removed
    recent_times seen;
  };

  [[nodiscard]] bool make_room(duration since_1970);

  std::map<detail::sealed_header::salt_type, sender> all_;
};

}  // namespace artillery::tls
