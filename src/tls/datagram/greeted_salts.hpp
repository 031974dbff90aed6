#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "base/codec/sealed_datagram.hpp"
#include "base/state_hash.hpp"
#include "tls/datagram/datagram_guard.hpp"

namespace artillery::tls {

/// Remembers the salts of the last authentic hellos. The first message of their senders follows soon.
class greeted_salts {
public:
  using salt_type = detail::sealed_header::salt_type;

  explicit greeted_salts(const random_source& random) { random(std::as_writable_bytes(std::span{&seed_, 1})); }

  void add(const salt_type& salt) noexcept { all_[place_of(salt)] = salt; }
  [[nodiscard]] bool has(const salt_type& salt) const noexcept { return all_[place_of(salt)] == salt; }

private:
  [[nodiscard]] std::size_t place_of(const salt_type& salt) const noexcept {
    return detail::state_hash{}.add(seed_).add(bytes_view{salt}).value() % all_.size();
  }

  std::uint64_t seed_ = 0;
  std::array<std::optional<salt_type>, 1'024> all_{};
};

}  // namespace artillery::tls
