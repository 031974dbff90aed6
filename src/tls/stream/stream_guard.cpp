#include "tls/stream/stream_guard.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "net/stream/first_bytes.hpp"
#include "tls/datagram/forks.hpp"
#include "tls/freed_by.hpp"
#include "tls/keys/certificates.hpp"
#include "tls/openssl_start.hpp"
#include "tls/stream/stream_keys.hpp"

namespace artillery::tls {
namespace {

using net::tls_alert;

constexpr std::size_t record_size = SSL3_RT_MAX_PLAIN_LENGTH;
/// AES-GCM is safe for about 2^24.5 records under one key (RFC 8446, section 5.5).
constexpr std::uint32_t records_per_key = 1U << 23U;
/// Answers that a peer has requested with key updates, and has not taken. Sending leaves far less here.
constexpr std::size_t unsent_max = std::size_t{256} << 10U;
constexpr const char* ciphers = "TLS_AES_128_GCM_SHA256";
constexpr std::array<unsigned char, 2> cipher_number{0x13, 0x01};

using ssl_context = std::unique_ptr<SSL_CTX, freed_by<SSL_CTX_free>>;
using ssl_connection = std::unique_ptr<SSL, freed_by<SSL_free>>;
using ssl_session = std::unique_ptr<SSL_SESSION, freed_by<SSL_SESSION_free>>;

void require(bool is_done, const char* what) {
  if (is_done) return;
  ERR_clear_error();
  throw std::system_error{std::make_error_code(std::errc::not_enough_memory), what};
}

/// What all streams of one object share. They may be on different threads.
struct shared_state {
  explicit shared_state(std::string_view use);

  std::string purpose;
  ssl_context context;
  std::optional<stream_keys> keys;   // none: the ends have certificates
  std::string name = random_name();  // by which an object with certificates recognises its own connections
  std::mutex using_keys;
  std::function<std::time_t()> time_of_day = [] { return std::time(nullptr); };
};

class guard final : public net::stream_guard {
public:
  /// `refused`: number of keys that the peer has refused.
  guard(std::shared_ptr<shared_state> shared, bool accepted, std::size_t refused);

  std::error_code receive(bytes_view arrived) override;
  std::size_t read(std::span<std::byte> into, std::error_code& error) override;
  std::error_code write(std::span<const bytes_view> pieces) override;
  bytes_view outgoing() const noexcept override { return bytes_view{outgoing_}.subspan(sent_); }
  void sent(std::size_t count) noexcept override;
  bool is_proven() const noexcept override { return is_proven_; }
  certified_peer peer() const noexcept override { return peer_; }
  bool peer_has_another_key() const noexcept override {
    return peer_has_another_key_ && (refusal_ == errc::unknown_key || refusal_ == errc::retired_key);
  }

  // For OpenSSL
  int offer_key(const unsigned char** name, std::size_t* name_size, SSL_SESSION** session);
  int find_key(std::string_view name, SSL_SESSION** session);
  bool accepts(bool is_signed, X509_STORE_CTX& chain);
  bool accepts_name(std::string_view peer);
  void put(bytes_view encrypted) { outgoing_.insert(outgoing_.end(), encrypted.begin(), encrypted.end()); }
  std::size_t take(std::span<std::byte> into) noexcept;

private:
  std::error_code shake_hands();
  std::error_code refused();
  [[nodiscard]] std::error_code cause_of(int reason) const noexcept;
  std::error_code encrypt(bytes_view text);
  [[nodiscard]] SSL_SESSION* session_of(const stream_keys::shared_key& key) const;
  [[nodiscard]] std::error_code why_over() const;

  std::shared_ptr<shared_state> shared_;
  ssl_connection connection_;
  bytes_view arrived_;
  std::vector<std::byte> outgoing_;
  std::size_t sent_ = 0;
  std::size_t refused_;               // number of keys
  std::string name_;                  // of the offered key
  std::uint64_t key_ = 0;             // number of the key that both ends have
  std::array<std::byte, 8> first_{};  // that the peer sent
  std::size_t first_size_ = 0;
  std::error_code refusal_;  // why the key or the certificate of the peer is not accepted
  certified_peer peer_;
  std::time_t valid_until_ = 0;  // of the peer's certificates
  std::uint32_t records_ = 0;
  bool is_proven_ = false;
  bool peer_has_another_key_ = false;
  std::uint32_t forks_ = fork_count();
};

// --- connects OpenSSL with the memory of a guard ---

guard& guard_of(const SSL* connection) {
  return *static_cast<guard*>(SSL_get_ex_data(connection, 0));
}

/// Calls a function for OpenSSL, which is written in C, so no exception may pass through it. Returns 0 if it fails.
template <class Function>
int call_for_openssl(Function&& function) noexcept {
  try {
    return function();
  } catch (const std::exception&) {
    return 0;  // the handshake or the write then fails, and ends the stream
  }
}

int write_bytes(BIO* bio, const char* data, std::size_t size, std::size_t* written) {
  *written = 0;
  return call_for_openssl([&] {
    static_cast<guard*>(BIO_get_data(bio))->put(as_bytes({data, size}));
    *written = size;
    return 1;
  });
}

int read_bytes(BIO* bio, char* into, std::size_t size, std::size_t* count) {
  BIO_clear_retry_flags(bio);
  *count = static_cast<guard*>(BIO_get_data(bio))->take(std::as_writable_bytes(std::span{into, size}));
  if (*count == 0) BIO_set_retry_read(bio);
  return *count == 0 ? 0 : 1;
}

long control(BIO* /*bio*/, int command, long /*number*/, void* /*data*/) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO_METHOD* make_method() {
  BIO_METHOD* const method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "artillery stream");
  require(method != nullptr && BIO_meth_set_write_ex(method, write_bytes) == 1 &&
              BIO_meth_set_read_ex(method, read_bytes) == 1 && BIO_meth_set_ctrl(method, control) == 1,
          "OpenSSL has no memory for streams");
  return method;
}

int offer_key(SSL* connection, const EVP_MD* /*digest*/, const unsigned char** name, std::size_t* size,
              SSL_SESSION** session) {
  return call_for_openssl([&] { return guard_of(connection).offer_key(name, size, session); });
}

int find_key(SSL* connection, const unsigned char* name, std::size_t size, SSL_SESSION** session) {
  return call_for_openssl(
      [&] { return guard_of(connection).find_key({reinterpret_cast<const char*>(name), size}, session); });
}

int check_certificate(int is_signed, X509_STORE_CTX* chain) {
  const auto* const connection =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  return guard_of(connection).accepts(is_signed == 1, *chain) ? 1 : 0;
}

int check_name(SSL* connection, int* alert, void* /*unused*/) {
  const char* const name = SSL_get_servername(connection, TLSEXT_NAMETYPE_host_name);
  const bool is_client = SSL_is_server(connection) == 0;  // it sees the name that it has sent
  if (is_client || name == nullptr || guard_of(connection).accepts_name(name)) return SSL_TLSEXT_ERR_OK;
  *alert = static_cast<int>(tls_alert::unrecognized_name);
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/// Without X25519 if OpenSSL allows only what is certified (FIPS).
bool has_groups(SSL_CTX* context) {
  return SSL_CTX_set1_groups_list(context, "X25519:P-256") == 1 || SSL_CTX_set1_groups_list(context, "P-256") == 1;
}

shared_state::shared_state(std::string_view use) : purpose{use} {
  start_openssl();
  context.reset(SSL_CTX_new(TLS_method()));
  SSL_CTX* const all = context.get();
  require(all != nullptr && SSL_CTX_set_min_proto_version(all, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_max_proto_version(all, TLS1_3_VERSION) == 1 && SSL_CTX_set_ciphersuites(all, ciphers) == 1 &&
              has_groups(all) && SSL_CTX_set_num_tickets(all, 0) == 1 && SSL_CTX_set_max_early_data(all, 0) == 1 &&
              SSL_CTX_set_session_id_context(all, cipher_number.data(), cipher_number.size()) == 1,
          "OpenSSL does not offer TLS 1.3");
  SSL_CTX_set_options(all, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(all, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_read_ahead(all, 1);
  SSL_CTX_set_verify(all, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, check_certificate);
}

guard::guard(std::shared_ptr<shared_state> shared, bool accepted, std::size_t refused)
    : shared_{std::move(shared)}, connection_{SSL_new(shared_->context.get())}, refused_{refused} {
  static BIO_METHOD* const method = make_method();  // never freed, since streams may still end when the program exits
  BIO* const bio = BIO_new(method);
  if (bio != nullptr) {
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
  }
  if (connection_ && bio != nullptr) SSL_set_bio(connection_.get(), bio, bio);
  require(connection_ && bio != nullptr && SSL_set_ex_data(connection_.get(), 0, this) == 1,
          "OpenSSL has no memory for another stream");
  if (accepted) {
    SSL_set_accept_state(connection_.get());
  } else {
    SSL_set_connect_state(connection_.get());
    // The name of a server is the only text that a client can send without a key.
    if (!shared_->keys)
      SSL_ctrl(connection_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, shared_->name.data());
    require(!shake_hands(), "OpenSSL cannot begin a handshake");
  }
}

std::size_t guard::take(std::span<std::byte> into) noexcept {
  const std::size_t count = std::min(into.size(), arrived_.size());
  if (count != 0) std::memcpy(into.data(), arrived_.data(), count);
  arrived_ = arrived_.subspan(count);
  return count;
}

void guard::sent(std::size_t count) noexcept {
  sent_ += count;
  if (sent_ < outgoing_.size()) return;
  outgoing_.clear();
  sent_ = 0;
}

// --- handshake ---

SSL_SESSION* guard::session_of(const stream_keys::shared_key& key) const {
  ssl_session session{SSL_SESSION_new()};
  const SSL_CIPHER* const cipher = SSL_CIPHER_find(connection_.get(), cipher_number.data());
  const auto* const value = reinterpret_cast<const unsigned char*>(key.value.data());
  const bool is_complete =
      session && cipher != nullptr && SSL_SESSION_set1_master_key(session.get(), value, key.value.size()) == 1 &&
      SSL_SESSION_set_cipher(session.get(), cipher) == 1 &&
      SSL_SESSION_set1_id_context(session.get(), cipher_number.data(), cipher_number.size()) == 1 &&
      SSL_SESSION_set_protocol_version(session.get(), TLS1_3_VERSION) == 1;
  return is_complete ? session.release() : nullptr;
}

int guard::offer_key(const unsigned char** name, std::size_t* name_size, SSL_SESSION** session) {
  const std::lock_guard lock{shared_->using_keys};
  const stream_keys::shared_key& key = shared_->keys->offered(refused_);
  name_ = shared_->keys->name_of(key, refused_);
  key_ = key.number;
  *name = reinterpret_cast<const unsigned char*>(name_.data());
  *name_size = name_.size();
  *session = session_of(key);
  return *session == nullptr ? 0 : 1;
}

int guard::find_key(std::string_view name, SSL_SESSION** session) {
  const std::lock_guard lock{shared_->using_keys};
  const stream_keys::shared_key* const key = shared_->keys->find(name, refusal_);
  peer_has_another_key_ = stream_keys::has_another(name);
  *session = key == nullptr ? nullptr : session_of(*key);
  if (key != nullptr) key_ = key->number;
  return *session == nullptr ? 0 : 1;
}

/// Returns false if the peer is the same object.
bool guard::accepts_name(std::string_view peer) {
  if (peer == shared_->name) refusal_ = errc::connected_to_itself;
  return !refusal_;
}

bool guard::accepts(bool is_signed, X509_STORE_CTX& chain) {
  if (shared_->keys) return false;  // the peer has no key, only a certificate
  if (!is_signed) {
    const int why = X509_STORE_CTX_get_error(&chain);
    refusal_ = cause_of_rejection(why);
    // OpenSSL tells the peer about a certificate that is not valid yet only that it is bad.
    if (refusal_ == errc::certificate_expired) X509_STORE_CTX_set_error(&chain, X509_V_ERR_CERT_HAS_EXPIRED);
    return false;
  }
  if (X509_STORE_CTX_get_error_depth(&chain) != 0) return true;  // an authority
  if (is_revoked(chain)) {
    refusal_ = errc::certificate_revoked;
    X509_STORE_CTX_set_error(&chain, X509_V_ERR_CERT_REVOKED);
    return false;
  }
  valid_until_ = end_of_validity(chain);
  const X509* const certificate = X509_STORE_CTX_get_current_cert(&chain);
  const auto who = peer_named(*certificate, shared_->purpose, SSL_is_server(connection_.get()) == 1);
  if (who) {
    peer_ = *who;
    return true;
  }
  refusal_ = errc::wrong_certificate;
  X509_STORE_CTX_set_error(&chain, X509_V_ERR_INVALID_PURPOSE);
  return false;
}

/// Returns why this node must not use the keys of this stream any more, if so.
std::error_code guard::why_over() const {
  // The process that was forked has the same keys, and may go on, too.
  if (forks_ != fork_count()) return std::make_error_code(std::errc::connection_aborted);
  if (!is_proven_) return {};
  if (!shared_->keys) return shared_->time_of_day() < valid_until_ ? std::error_code{} : errc::certificate_expired;
  const std::lock_guard lock{shared_->using_keys};
  return shared_->keys->has(key_) ? std::error_code{} : errc::retired_key;
}

std::error_code guard::receive(bytes_view arrived) {
  arrived_ = arrived;
  if (const auto why = why_over()) return why;
  if (is_proven_) return {};
  const std::size_t count = std::min(arrived.size(), first_.size() - first_size_);
  std::copy_n(arrived.begin(), count, first_.begin() + static_cast<std::ptrdiff_t>(first_size_));
  first_size_ += count;
  return shake_hands();
}

std::error_code guard::shake_hands() {
  ERR_clear_error();
  const int result = SSL_do_handshake(connection_.get());
  if (result != 1)
    return SSL_get_error(connection_.get(), result) == SSL_ERROR_WANT_READ ? std::error_code{} : refused();
  // Sessions are never continued, so a session that is used again is the pre-shared key.
  is_proven_ = !shared_->keys || SSL_session_reused(connection_.get()) == 1;
  return is_proven_ ? std::error_code{} : errc::unproven_peer;
}

/// Returns why the handshake failed. The peer gets an alert that says the same.
std::error_code guard::refused() {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  ERR_clear_error();
  const auto refuse = [this](tls_alert why, std::error_code error) {
    outgoing_.clear();
    put(net::plain_alert(why));
    return error;
  };
  if (refusal_ && !shared_->keys) return refusal_;  // OpenSSL has told the peer
  if (refusal_ == errc::connected_to_itself) return refuse(tls_alert::unrecognized_name, refusal_);
  if (reason == SSL_R_BINDER_DOES_NOT_VERIFY) refusal_ = errc::unknown_key;  // another key with the same id
  if (refusal_ == errc::wrong_cluster) return refuse(tls_alert::access_denied, refusal_);
  if (refusal_) return refuse(tls_alert::unknown_psk_identity, refusal_);
  const bytes_view first = bytes_view{first_}.first(first_size_);
  if (!net::starts_with_tls(first)) {
    return refuse(tls_alert::unexpected_message,
                  net::starts_with_frame(first) ? errc::peer_without_keys : errc::malformed);
  }
  const std::error_code told = cause_of(reason);
  return told ? told : errc::unproven_peer;
}

/// Returns why the peer has refused this node, if it has.
std::error_code guard::cause_of(int reason) const noexcept {
  const int alert = reason - SSL_AD_REASON_OFFSET;
  if (alert < 0) return {};  // the peer has not refused it
  switch (static_cast<tls_alert>(alert)) {
    case tls_alert::unexpected_message: return errc::peer_without_keys;
    case tls_alert::access_denied: return errc::wrong_cluster;
    case tls_alert::unrecognized_name: return errc::connected_to_itself;
    case tls_alert::unknown_psk_identity: return errc::unknown_key;
  }
  return cause_of_alert(alert);
}

// --- data ---

std::size_t guard::read(std::span<std::byte> into, std::error_code& error) {
  if (arrived_.empty() && SSL_has_pending(connection_.get()) == 0) return 0;  // the usual end, without its cost
  ERR_clear_error();
  std::size_t count = 0;
  const bool has_read = SSL_read_ex(connection_.get(), into.data(), into.size(), &count) == 1;
  if (outgoing().size() > unsent_max) {
    error = errc::would_overflow;
    return 0;
  }
  if (has_read) return count;
  if (SSL_get_error(connection_.get(), 0) != SSL_ERROR_WANT_READ) {
    const std::error_code told = cause_of(ERR_GET_REASON(ERR_peek_error()));
    error = told ? told : errc::checksum_mismatch;
  }
  ERR_clear_error();
  return 0;
}

std::error_code guard::write(std::span<const bytes_view> pieces) {
  if (const auto why = why_over()) return why;
  // Small pieces are gathered here, so that they share a record.
  std::array<std::byte, record_size> record;  // NOLINT(*-member-init): written before it is read
  std::size_t gathered = 0;
  for (bytes_view piece : pieces) {
    while (!piece.empty()) {
      const bool is_whole = gathered == 0 && piece.size() >= record.size();
      const std::size_t count = std::min(piece.size(), record.size() - gathered);
      if (!is_whole) std::memcpy(record.data() + gathered, piece.data(), count);
      gathered += is_whole ? 0 : count;
      if (is_whole || gathered == record.size()) {
        if (const auto error = encrypt(is_whole ? piece.first(count) : bytes_view{record})) return error;
        gathered = 0;
      }
      piece = piece.subspan(count);
    }
  }
  return gathered == 0 ? std::error_code{} : encrypt(bytes_view{record}.first(gathered));
}

/// Makes one record.
std::error_code guard::encrypt(bytes_view text) {
  ERR_clear_error();
  if (++records_ == records_per_key) {
    records_ = 0;
    SSL_key_update(connection_.get(), SSL_KEY_UPDATE_NOT_REQUESTED);
  }
  std::size_t written = 0;
  if (SSL_write_ex(connection_.get(), text.data(), text.size(), &written) == 1) return {};
  ERR_clear_error();
  return errc::invariant_broken;
}

class guards final : public net::stream_guards {
public:
  explicit guards(std::shared_ptr<shared_state> shared) noexcept : shared_{std::move(shared)} {}
  std::unique_ptr<net::stream_guard> accept() override { return std::make_unique<guard>(shared_, true, 0); }
  std::unique_ptr<net::stream_guard> connect(std::size_t refused) override {
    return std::make_unique<guard>(shared_, false, refused);
  }
  std::size_t offers() override {
    const std::lock_guard lock{shared_->using_keys};
    return shared_->keys ? shared_->keys->count() : 1;
  }

private:
  std::shared_ptr<shared_state> shared_;
};

}  // namespace

std::unique_ptr<net::stream_guards> guard_streams(std::shared_ptr<const key_ring> keys, std::string_view purpose) {
  auto shared = std::make_shared<shared_state>(purpose);
  shared->keys.emplace(std::move(keys), purpose);
  SSL_CTX_set_psk_use_session_callback(shared->context.get(), tls::offer_key);
  SSL_CTX_set_psk_find_session_callback(shared->context.get(), tls::find_key);
  return std::make_unique<guards>(std::move(shared));
}

std::unique_ptr<net::stream_guards> guard_streams(const certificate_files& files, std::string_view purpose,
                                                  std::function<std::time_t()> time_of_day) {
  auto shared = std::make_shared<shared_state>(purpose);
  if (time_of_day) shared->time_of_day = std::move(time_of_day);
  load(files, *shared->context);
  require_role(files, *shared->context, purpose);
  SSL_CTX_callback_ctrl(shared->context.get(), SSL_CTRL_SET_TLSEXT_SERVERNAME_CB,
                        reinterpret_cast<void (*)()>(check_name));
  return std::make_unique<guards>(std::move(shared));
}

}  // namespace artillery::tls
