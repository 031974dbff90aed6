// A peer that asks for new keys again and again, as only a program with its own use of OpenSSL can.
#include <openssl/bio.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <system_error>

#include "artillery/error.hpp"
#include "catch.hpp"
#include "tls/freed_by.hpp"
#include "tls/keys/certificates.hpp"
#include "tls/stream/stream_guard.hpp"
#include "tls/test_authority.hpp"

namespace artillery::tls {
namespace {

class other_program {
public:
  explicit other_program(const certificate_files& files) {
    load(files, *context_);
    connection_.reset(SSL_new(context_.get()));
    SSL_set_bio(connection_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(connection_.get());
  }

  [[nodiscard]] bool shake_hands() { return SSL_do_handshake(connection_.get()) == 1; }
  void ask_for_new_keys() {
    std::size_t written = 0;
    REQUIRE(SSL_key_update(connection_.get(), SSL_KEY_UPDATE_REQUESTED) == 1);
    REQUIRE(SSL_write_ex(connection_.get(), "x", 1, &written) == 1);
  }
  void receive(bytes_view sent) {
    if (!sent.empty()) BIO_write(SSL_get_rbio(connection_.get()), sent.data(), static_cast<int>(sent.size()));
  }
  [[nodiscard]] bytes_view sent() {
    const int size = BIO_read(SSL_get_wbio(connection_.get()), piece_.data(), static_cast<int>(piece_.size()));
    return bytes_view{piece_}.first(static_cast<std::size_t>(std::max(size, 0)));
  }

private:
  std::unique_ptr<SSL_CTX, freed_by<SSL_CTX_free>> context_{SSL_CTX_new(TLS_client_method())};
  std::unique_ptr<SSL, freed_by<SSL_free>> connection_;
  std::array<std::byte, std::size_t{16} << 10U> piece_{};
};

}  // namespace

TEST_CASE("a peer that requests new keys without end cannot fill the memory", "[tls][stream]") {
  test_authority authority;
  const auto guards = guard_streams(authority.issue("artillery://shop/replica"), "replication/shop");
  const auto server = guards->accept();
  other_program client{authority.issue("artillery://shop/observer")};
  while (!server->is_proven()) {
    (void)client.shake_hands();
    REQUIRE_FALSE(server->receive(client.sent()));
    client.receive(server->outgoing());
    server->sent(server->outgoing().size());
  }
  std::error_code ended;
  std::array<std::byte, 64> text{};
  for (int i = 0; i < 20'000 && !ended; ++i) {
    client.ask_for_new_keys();
    REQUIRE_FALSE(server->receive(client.sent()));
    while (!ended && server->read(text, ended) != 0) {
    }
  }
  CHECK(ended == errc::would_overflow);
  CHECK(server->outgoing().size() < std::size_t{300} << 10U);
}

}  // namespace artillery::tls
