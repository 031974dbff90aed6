#include "tls/keys/certificates.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <limits>
#include <memory>
#include <string>

#include "artillery/error.hpp"
#include "tls/freed_by.hpp"
#include "tls/keys/key_file.hpp"

namespace artillery::tls {
namespace {

struct role_name {
  std::string_view name;
  certified_role role;
};
constexpr std::array role_names{
    role_name{"replica", certified_role::replica}, role_name{"member", certified_role::member},
    role_name{"client", certified_role::client}, role_name{"observer", certified_role::observer}};

/// Removes the errors of OpenSSL, and returns the one that has the cause. The last one may only name the library.
unsigned long take_cause() noexcept {
  unsigned long cause = 0;
  while (const unsigned long next = ERR_get_error()) {
    if (cause == 0 || ERR_GET_REASON(next) != ERR_R_PEM_LIB) cause = next;
  }
  return cause;
}

/// Says what to do about an error of OpenSSL.
std::string explain(unsigned long error, const std::string& what) {
  const int reason = ERR_GET_REASON(error);
  const int library = ERR_GET_LIB(error);
  // The second one: the keys are of different kinds.
  if ((library == ERR_LIB_X509 && reason == X509_R_KEY_VALUES_MISMATCH) ||
      (library == ERR_LIB_SSL && reason == SSL_R_NO_CERTIFICATE_ASSIGNED))
    return "the private key belongs to another certificate. Name the two files that were made together";
  const bool is_encrypted =
      library == ERR_LIB_PEM && (reason == PEM_R_BAD_PASSWORD_READ || reason == PEM_R_BAD_DECRYPT);
  if (is_encrypted) return "a password protects it. Remove the password: openssl pkey -in FILE -out NEW_FILE";
  const bool has_nothing = (library == ERR_LIB_PEM && reason == PEM_R_NO_START_LINE) ||
                           (library == ERR_LIB_X509 && reason == X509_R_NO_CERTIFICATE_OR_CRL_FOUND) ||
                           (library == ERR_LIB_OSSL_DECODER);
  if (has_nothing) return "the file has no " + what + " in PEM format";
  const char* const cause = ERR_reason_error_string(error);
  return std::string{cause == nullptr ? "it is damaged" : cause} + ". Copy the file again, or issue a new one";
}

/// Lets OpenSSL read a file. Throws an error that names the file, the cause and the remedy.
template <class Read>
void read_file(const std::string& what, const std::string& path, Read read, bool is_private = false) {
  require_readable("the " + what + " in '" + path + "'", path, is_private);
  ERR_clear_error();
  if (read(path.c_str()) == 1) return;
  throw key_error{"cannot use the " + what + " in '" + path + "': " + explain(take_cause(), what)};
}

struct names_deleter {
  void operator()(GENERAL_NAMES* which) const noexcept { GENERAL_NAMES_free(which); }
};

void free_lists(STACK_OF(X509_CRL) * lists) noexcept {
  sk_X509_CRL_pop_free(lists, X509_CRL_free);
}

/// The lists come from the file of the authorities, so they are trusted as that file is.
bool is_listed(X509& certificate, X509_STORE_CTX& store) {
  const std::unique_ptr<STACK_OF(X509_CRL), freed_by<free_lists>> lists{
      X509_STORE_CTX_get1_crls(&store, X509_get_issuer_name(&certificate))};
  for (int i = 0; i < sk_X509_CRL_num(lists.get()); ++i) {
    X509_REVOKED* entry = nullptr;
    if (X509_CRL_get0_by_cert(sk_X509_CRL_value(lists.get(), i), &entry, &certificate) == 1) return true;
  }
  return false;
}

void free_certificates(STACK_OF(X509) * all) noexcept {
  sk_X509_pop_free(all, X509_free);
}

bool has_binary_data(const std::string& path) {
  const std::unique_ptr<BIO, freed_by<BIO_free_all>> file{BIO_new_file(path.c_str(), "rb")};
  for (unsigned char next = 0; file != nullptr && BIO_read(file.get(), &next, 1) == 1;) {
    if (next < '\t') return true;
  }
  return false;
}

/// OpenSSL skips all that is not PEM, such as a revocation list in DER format. It also accepts a file of lists alone.
void check_authorities(const std::string& path, X509_STORE& loaded) {
  const std::string refusal = "cannot use the authorities in '" + path + "': ";
  if (has_binary_data(path)) {
    throw key_error{
        refusal +
        "the file has binary data. Convert a revocation list to PEM format: openssl crl -inform DER -in FILE"};
  }
  const std::unique_ptr<STACK_OF(X509), freed_by<free_certificates>> all{X509_STORE_get1_all_certs(&loaded)};
  if (sk_X509_num(all.get()) <= 0)
    throw key_error{refusal + "the file has only revocation lists. Add the certificate of the authority"};
}

bool is_root(X509& certificate) {
  return X509_self_signed(&certificate, 0) == 1;
}

}  // namespace

std::optional<certified_peer> peer_named(std::string_view uri, std::string_view purpose, bool accepted) noexcept {
  const std::size_t end_of_module = purpose.find('/');
  if (end_of_module == std::string_view::npos) return std::nullopt;
  const std::string_view module = purpose.substr(0, end_of_module);
  const std::string_view cluster = purpose.substr(end_of_module + 1);
  constexpr std::string_view scheme = "artillery://";
  if (!uri.starts_with(scheme)) return std::nullopt;
  uri.remove_prefix(scheme.size());
  if (!uri.starts_with(cluster) || !uri.substr(cluster.size()).starts_with('/')) return std::nullopt;
  uri.remove_prefix(cluster.size() + 1);
  const std::string_view role = uri.substr(0, uri.find('/'));
  certified_peer result;
  for (const role_name& each : role_names) {
    if (each.name == role) result.role = each.role;
  }
  if (result.role == certified_role::any) return std::nullopt;
  if (uri.size() != role.size()) {
    const auto node = parse_node_id(uri.substr(role.size() + 1));
    if (!node) return std::nullopt;
    result.node = *node;
  }
  const bool is_replica = result.role == certified_role::replica;
  const bool is_member = is_replica || result.role == certified_role::member;
  const bool is_allowed = module == "membership" ? is_member : accepted || is_replica;
  return is_allowed ? std::optional{result} : std::nullopt;
}

std::optional<certified_peer> peer_named(const X509& certificate, std::string_view purpose, bool accepted) {
  const std::unique_ptr<GENERAL_NAMES, names_deleter> names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr))};
  if (!names) return std::nullopt;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    const ASN1_IA5STRING* const uri = name->d.uniformResourceIdentifier;
    const std::string_view text{reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                                static_cast<std::size_t>(ASN1_STRING_length(uri))};
    if (const auto peer = peer_named(text, purpose, accepted)) return peer;
  }
  return std::nullopt;
}

void load(const certificate_files& files, SSL_CTX& context) {
  // 112 bits: no RSA below 2048 bits, and no SHA-1. OpenSSL 3.0 accepts 80 bits by default.
  SSL_CTX_set_security_level(&context, std::max(SSL_CTX_get_security_level(&context), 2));
  // Otherwise OpenSSL would ask for passwords on the terminal.
  SSL_CTX_set_default_passwd_cb(&context, [](char*, int, int, void*) { return -1; });
  read_file("certificate", files.certificate,
            [&](const char* path) { return SSL_CTX_use_certificate_chain_file(&context, path); });
  const auto read_key = [&](const char* path) {
    return SSL_CTX_use_PrivateKey_file(&context, path, SSL_FILETYPE_PEM) == 1 ? SSL_CTX_check_private_key(&context) : 0;
  };
  read_file("private key", files.private_key, read_key, true);
  read_file("certificate of an authority", files.authorities,
            [&](const char* path) { return SSL_CTX_load_verify_file(&context, path); });
  check_authorities(files.authorities, *SSL_CTX_get_cert_store(&context));
  // An authority that was itself signed by another one is enough.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(&context), X509_V_FLAG_PARTIAL_CHAIN);
  const ASN1_TIME* const end = X509_get0_notAfter(SSL_CTX_get0_certificate(&context));
  int days = 0;
  int seconds = 0;
  const bool is_over = ASN1_TIME_diff(&days, &seconds, nullptr, end) == 1 && (days < 0 || seconds < 0);  // null: now
  if (is_over)
    throw key_error{"the certificate in '" + files.certificate +
                    "' has expired. Issue a new one, or correct the clock of this host"};
}

void require_role(const certificate_files& files, const SSL_CTX& context, std::string_view purpose) {
  const bool votes = purpose.starts_with("register/");
  if (!votes && !purpose.starts_with("membership/")) return;
  const std::string cluster{purpose.substr(purpose.find('/') + 1)};
  const auto self = peer_named(*SSL_CTX_get0_certificate(&context), purpose, true);
  if (self && (!votes || self->role == certified_role::replica)) return;
  throw key_error{"the certificate in '" + files.certificate + "' does not allow this node to " +
                  (votes ? "vote or to keep a replica" : "be a member") + ". That needs one with the URI artillery://" +
                  cluster + (votes ? "/replica" : "/member")};
}

// OpenSSL's own check (X509_V_FLAG_CRL_CHECK_ALL) uses one list of each authority, and prefers an old one to one that
// is dated ahead. It also stops at the first authority that the file has.
bool is_revoked(X509_STORE_CTX& verified) {
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(&verified);
  X509* top = nullptr;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    top = sk_X509_value(chain, i);
    if (!is_root(*top) && is_listed(*top, verified)) return true;
  }
  constexpr int authorities_above_max = 16;  // authorities can sign each other
  std::unique_ptr<X509, freed_by<X509_free>> above;
  for (int i = 0; i < authorities_above_max && top != nullptr && !is_root(*top); ++i) {
    X509* issuer = nullptr;
    if (X509_STORE_CTX_get1_issuer(&issuer, &verified, top) != 1) break;
    above.reset(issuer);
    top = issuer;
    if (!is_root(*top) && is_listed(*top, verified)) return true;
  }
  return false;
}

std::time_t end_of_validity(const X509_STORE_CTX& verified) {
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(&verified);
  std::time_t first = std::numeric_limits<std::time_t>::max();
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    std::tm end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &end) == 1)
      first = std::min(first, ::timegm(&end));
  }
  return first;
}

std::error_code cause_of_rejection(int verify_error) noexcept {
  switch (verify_error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID: return errc::certificate_expired;
    case X509_V_ERR_INVALID_PURPOSE: return errc::wrong_certificate;
    default: return errc::untrusted_certificate;
  }
}

std::error_code cause_of_alert(int alert) noexcept {
  switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED: return errc::certificate_expired;
    case SSL_AD_CERTIFICATE_REVOKED: return errc::certificate_revoked;
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_DECRYPT_ERROR:  // another authority with the same name
    case SSL_AD_CERTIFICATE_REQUIRED:
    case SSL_AD_HANDSHAKE_FAILURE: return errc::untrusted_certificate;
    case SSL_AD_UNSUPPORTED_CERTIFICATE: return errc::wrong_certificate;
    default: return {};
  }
}

}  // namespace artillery::tls
