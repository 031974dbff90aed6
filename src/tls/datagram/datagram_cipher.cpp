#include "tls/datagram/datagram_cipher.hpp"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <system_error>

namespace artillery::tls {
namespace {

void require_success(int result) {
  if (result == 1) return;
  ERR_clear_error();
  throw std::system_error{std::make_error_code(std::errc::resource_unavailable_try_again), "OpenSSL cannot encrypt"};
}

EVP_CIPHER* fetch_cipher() {
  EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  require_success(cipher != nullptr ? 1 : 0);
  return cipher;
}

unsigned char* as_octets(std::byte* at) noexcept {
  return reinterpret_cast<unsigned char*>(at);
}
const unsigned char* as_octets(const std::byte* at) noexcept {
  return reinterpret_cast<const unsigned char*>(at);
}

}  // namespace

void datagram_cipher::deleter::operator()(EVP_CIPHER_CTX* which) const noexcept {
  EVP_CIPHER_CTX_free(which);
}

datagram_cipher::datagram_cipher(const secret& key, direction way) : context_{EVP_CIPHER_CTX_new()} {
  // Tried again next time if it fails. Never freed, since other threads may still use it when the program exits.
  static EVP_CIPHER* const cipher = fetch_cipher();
  require_success(context_ != nullptr ? 1 : 0);
  require_success(EVP_CipherInit_ex2(context_.get(), cipher, as_octets(key.data()), nullptr,
                                     way == direction::seals ? 1 : 0, nullptr));
}

void datagram_cipher::begin(const detail::sealed_header& header) {
  // Both have eight bytes. The upper half of the counter shares its place with random bits.
  std::array<unsigned char, 12> nonce{};
  for (std::size_t i = 0; i < 8; ++i) {
    nonce[i] ^= static_cast<unsigned char>(header.fresh >> (8 * i));
    nonce[11 - i] ^= static_cast<unsigned char>(header.counter >> (8 * i));
  }
  require_success(EVP_CipherInit_ex2(context_.get(), nullptr, nullptr, nonce.data(), -1, nullptr));
}

/// Encrypts or decrypts `from`. Without `into`, it is only authenticated.
void datagram_cipher::pass(std::byte* into, bytes_view from) {
  int size = 0;
  if (!from.empty())
    require_success(EVP_CipherUpdate(context_.get(), as_octets(into), &size, as_octets(from.data()),
                                     static_cast<int>(from.size())));
}

void datagram_cipher::seal(const detail::sealed_header& header, bytes_view first, std::span<const bytes> others,
                           std::vector<std::byte>& into) {
  std::size_t size = detail::sealed_overhead + first.size();
  for (const bytes& piece : others) size += piece.size();
  into.resize(size);
  const std::span<std::byte, detail::sealed_header_size> start{into.data(), detail::sealed_header_size};
  put_sealed_header(start, header);
  begin(header);
  pass(nullptr, start);
  std::byte* at = into.data() + start.size();
  pass(at, first);
  at += first.size();
  for (const bytes& piece : others) {
    pass(at, piece);
    at += piece.size();
  }
  int nothing = 0;
  require_success(EVP_CipherFinal_ex(context_.get(), as_octets(at), &nothing));
  require_success(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, detail::sealed_tag_size, at));
}

bool datagram_cipher::open(const detail::sealed_header& header, bytes_view datagram, bytes& message) {
  const std::size_t size = datagram.size() - detail::sealed_overhead;
  begin(header);
  pass(nullptr, datagram.first(detail::sealed_header_size));
  bytes_buffer plain{size};
  pass(plain.data(), datagram.subspan(detail::sealed_header_size, size));
  std::array<std::byte, detail::sealed_tag_size> tag{};
  std::copy(datagram.end() - tag.size(), datagram.end(), tag.begin());
  require_success(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, static_cast<int>(tag.size()), tag.data()));
  int nothing = 0;
  if (EVP_CipherFinal_ex(context_.get(), as_octets(plain.data()) + size, &nothing) != 1) {
    ERR_clear_error();  // the streams of this thread would take it for theirs
    return false;
  }
  message = std::move(plain).freeze(size);
  return true;
}

}  // namespace artillery::tls
