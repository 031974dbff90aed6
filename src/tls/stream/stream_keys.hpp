#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "tls/keys/key_ring.hpp"
#include "tls/secrets.hpp"

namespace artillery::tls {

/// The pre-shared keys of the streams of one object, and their names in the handshake:
/// `artillery/1/<purpose>/<key id>/<object>`. `object` is random, so that an object recognises its own connections. The
/// name ends in '+' if the node offers another key next.
/// Not thread-safe.
class stream_keys {
public:
  struct shared_key {
    std::uint8_t id = 0;
    secret value{};
    std::uint64_t number = 0;  ///< never used again, unlike the id
  };

  stream_keys(std::shared_ptr<const key_ring> ring, std::string_view purpose);
  stream_keys(const stream_keys&) = delete;
  stream_keys& operator=(const stream_keys&) = delete;
  ~stream_keys() { forget(); }

  /// Returns the key that this node offers to a peer that has refused so many others: the used one first, then each
  /// other key in turn.
  [[nodiscard]] const shared_key& offered(std::size_t refused);
  /// Returns the number of present keys.
  [[nodiscard]] std::size_t count();
  /// Returns the name under which this node offers a key to a peer that has refused so many others.
  [[nodiscard]] std::string name_of(const shared_key& key, std::size_t refused) const;
  /// Returns true if this node has not retired the key with this number.
  [[nodiscard]] bool has(std::uint64_t number);
  /// Whether the node that offers a key under this name offers another one next, if this one is refused.
  [[nodiscard]] static bool has_another(std::string_view name) noexcept { return name.ends_with(another_follows); }
  /// Returns the key with this name. Null: `why` says why the peer is refused.
  [[nodiscard]] const shared_key* find(std::string_view name, std::error_code& why);

private:
  static constexpr char another_follows = '+';

  void refresh();
  void forget() noexcept;

  std::shared_ptr<const key_ring> ring_;
  std::string prefix_;
  std::string object_;
  std::uint64_t edition_ = 0;
  std::vector<shared_key> keys_;
  std::uint64_t last_number_ = 0;
  std::vector<std::uint8_t> retired_;  // ids of keys that this node had before
};

}  // namespace artillery::tls
