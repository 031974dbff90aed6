#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "tls/secrets.hpp"

namespace artillery::tls {

/// AES-256-GCM with one key, for the datagrams of one direction. The nonce consists of the random bits and the counter
/// in the header, so the sender must never use a counter twice.
class datagram_cipher {
public:
  enum class direction : std::uint8_t { seals, opens };

  datagram_cipher(const secret& key, direction way);

  /// Writes the datagram to `into`: the header, the encrypted pieces, and the tag.
  void seal(const detail::sealed_header& header, bytes_view first, std::span<const bytes> others,
            std::vector<std::byte>& into);
  /// Decrypts a datagram of at least `sealed_overhead` bytes, which begins with this header. Returns false if it was
  /// not sealed with this key, or was changed.
  [[nodiscard]] bool open(const detail::sealed_header& header, bytes_view datagram, bytes& message);

private:
  struct deleter {
    void operator()(EVP_CIPHER_CTX* which) const noexcept;
  };
  void begin(const detail::sealed_header& header);
  void pass(std::byte* into, bytes_view from);

  std::unique_ptr<EVP_CIPHER_CTX, deleter> context_;
};

}  // namespace artillery::tls
