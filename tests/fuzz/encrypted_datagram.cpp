#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "base/codec/sealed_datagram.hpp"
#include "fuzz/targets.hpp"
#include "tls/datagram/contact_datagram.hpp"
#include "tls/datagram/datagram_cipher.hpp"
#include "tls/ring_keys.hpp"

// Encrypted datagrams, and those of the first contact. Only the right bytes open, so the targets encrypt the content of
// the input again.

namespace fuzz {
namespace {

namespace tls = artillery::tls;
using artillery::detail::sealed_header;
using artillery::detail::sealed_kind;

constexpr unsigned char key_byte = 1;

bool are_equal(bytes_view a, bytes_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end());
}

/// Returns the header of a datagram that has a content.
std::optional<sealed_header> header_of(bytes_view datagram) {
  static_cast<void>(artillery::detail::is_unsealed(datagram));
  const auto header = artillery::detail::take_sealed_header(datagram);
  if (!header || header->kind == sealed_kind::other_key) return std::nullopt;
  std::array<std::byte, artillery::detail::sealed_header_size> written{};
  put_sealed_header(written, *header);
  check(are_equal(written, datagram.first(written.size())), "a header is written as it was read");
  return header;
}

void run_encrypted_datagram(bytes_view data) {
  using tls::datagram_cipher;
  const auto header = header_of(data);
  if (!header) return;
  const tls::cluster_key key = tls::key_of(key_byte);
  datagram_cipher seals{key.value(), datagram_cipher::direction::seals};
  datagram_cipher opens{key.value(), datagram_cipher::direction::opens};
  const bytes_view content =
      data.subspan(artillery::detail::sealed_header_size, data.size() - artillery::detail::sealed_overhead);
  const std::size_t half = content.size() / 2;
  const std::array others{artillery::bytes{}, artillery::bytes::copy(content.subspan(half))};
  input sealed;
  seals.seal(*header, content.first(half), others, sealed);
  check(sealed.size() == data.size(), "encryption adds a fixed number of bytes");
  artillery::bytes message;
  const auto does_open = [&](bytes_view datagram) { return opens.open(*header, datagram, message); };
  check(does_open(sealed) && are_equal(message, content), "an encrypted datagram opens");
  if (!does_open(data)) return;
  seals.seal(*header, message, {}, sealed);
  check(are_equal(data, sealed), "only an encrypted datagram opens");
}

std::vector<input> encrypted_datagrams() {
  tls::datagram_cipher cipher{tls::key_of(key_byte).value(), tls::datagram_cipher::direction::seals};
  std::vector<input> all;
  for (const sealed_kind kind : {sealed_kind::message, sealed_kind::to_group}) {
    for (const std::string_view content : {"", "a message of ordinary length"})
      cipher.seal({kind, 7, {}, 1}, artillery::as_bytes(content), {}, all.emplace_back());
  }
  all.push_back(copy_of(artillery::detail::other_key_notice(7)));
  return all;
}

void run_contact_datagram(bytes_view data) {
  auto header = header_of(data);
  if (!header || data.size() != tls::contact_size) return;
  const tls::purpose_keys keys{tls::ring_of(key_byte), "fuzz"};
  header->key = keys.used();
  tls::cookie_token token{};
  std::copy_n(data.begin() + artillery::detail::sealed_header_size, token.size(), token.begin());
  const auto written = write_contact(*header, token, keys);
  check(read_contact(*header, written, keys) == token, "a first contact can be read again");
  check(read_contact(*header, data, keys).has_value() == are_equal(data, written), "no other datagram is authentic");
}

std::vector<input> contact_datagrams() {
  const tls::purpose_keys keys{tls::ring_of(key_byte), "fuzz"};
  const tls::cookie_token token{std::byte{1}, std::byte{2}};
  constexpr tls::start_id issuer = 7;
  return {copy_of(write_contact({sealed_kind::hello, keys.used(), {}, 1}, {}, keys)),
          copy_of(write_contact({sealed_kind::cookie, keys.used(), {}, 1, issuer}, token, keys))};
}

}  // namespace

const target encrypted_datagram{"encrypted_datagram", run_encrypted_datagram, encrypted_datagrams};
const target contact_datagram{"contact_datagram", run_contact_datagram, contact_datagrams};

}  // namespace fuzz
