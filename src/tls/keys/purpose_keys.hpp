#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "tls/keys/key_ring.hpp"

namespace artillery::tls {

/// The keys of a ring, derived for one purpose.
class purpose_keys {
public:
  purpose_keys(std::shared_ptr<const key_ring> ring, std::string_view purpose);
  purpose_keys(const purpose_keys&) = delete;
  purpose_keys& operator=(const purpose_keys&) = delete;
  ~purpose_keys() { forget(); }

  /// Takes over changes of the ring. Returns true if there were some.
  bool refresh();
  /// Returns the id of the key that protects this node's datagrams.
  [[nodiscard]] std::uint8_t used() const noexcept { return all_.front().id; }
  [[nodiscard]] std::size_t size() const noexcept { return all_.size(); }
  /// Returns the id of the key for attempt `number`, from 0, to reach a peer whose keys are not known. It is the used
  /// key first, then each other key in turn.
  [[nodiscard]] std::uint8_t for_attempt(std::uint64_t number) const noexcept { return all_[number % all_.size()].id; }
  [[nodiscard]] bool has(std::uint8_t id) const noexcept { return find(id) != nullptr; }
  /// Returns true if the last change has left this key as it was. Another key can get the id of a removed one.
  [[nodiscard]] bool has_kept(std::uint8_t id) const noexcept {
    const derived* key = find(id);
    return key != nullptr && !key->is_new;
  }
  /// Derives a secret from key `id`, which must be there. Results for other texts are independent.
  [[nodiscard]] secret derive_from(std::uint8_t id, std::string_view what, bytes_view about) const;

private:
  struct derived {
    std::uint8_t id;
    secret value;
    bool is_new;  // since the last change
  };
  [[nodiscard]] const derived* find(std::uint8_t id) const noexcept;
  void forget() noexcept;

  std::shared_ptr<const key_ring> ring_;
  std::string purpose_;
  std::uint64_t edition_ = 0;
  std::vector<derived> all_;
};

/// Derives a secret for a text and data. `what` must not be the beginning of another text.
[[nodiscard]] secret derive_secret(const secret& from, std::string_view what, bytes_view about);

}  // namespace artillery::tls
