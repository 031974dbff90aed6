#pragma once

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "artillery/certificates.hpp"
#include "catch.hpp"
#include "support/scratch_directory.hpp"
#include "tls/freed_by.hpp"

namespace artillery::tls {

/// Signs certificates for tests, and writes them to files.
class test_authority {
public:
  test_authority() { write(*certificate_, path("authority")); }
  /// A branch, whose certificate `above` signs.
  explicit test_authority(test_authority& above, const std::string& name = "branch")
      : certificate_{above.make(*key_, name, above.certificate_.get(), NID_basic_constraints, "critical,CA:TRUE")} {
    write(*certificate_, path("authority"));
  }

  /// `begins_in`: seconds until the certificate is valid.
  [[nodiscard]] certificate_files issue(const std::string& uri, long begins_in = -10, const std::string& usage = {}) {
    const std::string name = std::to_string(++issued_);
    const key own = make_key();
    const x509 signed_one =
        make(*own, "node", certificate_.get(), NID_subject_alt_name, "URI:" + uri, begins_in, usage);
    write(*signed_one, path(name));
    write(*own, path(name + ".key"));
    return {path(name), path(name + ".key"), path("authority")};
  }

  /// Adds a revocation list with the last certificate to the file of this authority. `ends_in`: seconds until there
  /// should be a newer list. `begins_in`: seconds until its date.
  void revoke_last(long ends_in = 3600, long begins_in = -7200) {
    const std::unique_ptr<X509_CRL, freed_by<X509_CRL_free>> list{X509_CRL_new()};
    X509_CRL_set_version(list.get(), X509_CRL_VERSION_2);
    X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(certificate_.get()));
    const std::unique_ptr<ASN1_TIME, freed_by<ASN1_TIME_free>> time{X509_gmtime_adj(nullptr, begins_in)};
    X509_CRL_set1_lastUpdate(list.get(), time.get());
    X509_REVOKED* const revoked = X509_REVOKED_new();
    const std::unique_ptr<ASN1_INTEGER, freed_by<ASN1_INTEGER_free>> serial{ASN1_INTEGER_new()};
    ASN1_INTEGER_set(serial.get(), serial_);
    X509_REVOKED_set_serialNumber(revoked, serial.get());
    X509_REVOKED_set_revocationDate(revoked, time.get());
    X509_CRL_add0_revoked(list.get(), revoked);
    X509_gmtime_adj(time.get(), ends_in);
    X509_CRL_set1_nextUpdate(list.get(), time.get());
    REQUIRE(X509_CRL_sign(list.get(), key_.get(), EVP_sha256()) > 0);
    const file out{BIO_new_file(path("authority").c_str(), "a")};
    REQUIRE(PEM_write_bio_X509_CRL(out.get(), list.get()) == 1);
  }

  /// Returns a private key that belongs to no certificate here. Those of the others are for elliptic curves.
  [[nodiscard]] std::string rsa_key() const {
    write(*key{EVP_RSA_gen(2048)}, path("rsa"));
    return path("rsa");
  }

  /// Returns a copy of a private key that a password protects.
  [[nodiscard]] std::string with_password(const std::string& private_key) const {
    const file in{BIO_new_file(private_key.c_str(), "r")};
    const key copied{PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, nullptr)};
    write(*copied, private_key + ".safe", "secret");
    return private_key + ".safe";
  }

private:
  using key = std::unique_ptr<EVP_PKEY, freed_by<EVP_PKEY_free>>;
  using x509 = std::unique_ptr<X509, freed_by<X509_free>>;
  using extension = std::unique_ptr<X509_EXTENSION, freed_by<X509_EXTENSION_free>>;
  using file = std::unique_ptr<BIO, freed_by<BIO_free>>;

  static key make_key() { return key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")}; }
  [[nodiscard]] std::string path(const std::string& name) const { return files_.file(name + ".pem"); }

  static void write(X509& what, const std::string& to) {
    const file out{BIO_new_file(to.c_str(), "w")};
    REQUIRE(PEM_write_bio_X509(out.get(), &what) == 1);
  }

  /// `issuer`: null if the certificate signs itself.
  static void write(EVP_PKEY& what, const std::string& to, std::string_view password = {}) {
    const file out{BIO_new_file(to.c_str(), "w")};
    const auto* const text = reinterpret_cast<const unsigned char*>(password.data());
    REQUIRE(PEM_write_bio_PrivateKey(out.get(), &what, password.empty() ? nullptr : EVP_aes_256_cbc(), text,
                                     static_cast<int>(password.size()), nullptr, nullptr) == 1);
    std::filesystem::permissions(to, std::filesystem::perms::owner_read);
  }

  x509 make(EVP_PKEY& of, const std::string& name, const X509* issuer, int extension_id,
            const std::string& extension_text, long begins_in = -10, const std::string& usage = {}) {
    x509 made{X509_new()};
    X509_set_version(made.get(), X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(made.get()), ++serial_);
    X509_gmtime_adj(X509_getm_notBefore(made.get()), begins_in);
    X509_gmtime_adj(X509_getm_notAfter(made.get()), begins_in + 3600);
    X509_set_pubkey(made.get(), &of);
    X509_NAME* const subject = X509_get_subject_name(made.get());
    const auto* const text = reinterpret_cast<const unsigned char*>(name.c_str());
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC, text, -1, -1, 0);
    X509_set_issuer_name(made.get(), issuer == nullptr ? subject : X509_get_subject_name(issuer));
    const extension added{X509V3_EXT_nconf_nid(nullptr, nullptr, extension_id, extension_text.c_str())};
    REQUIRE(X509_add_ext(made.get(), added.get(), -1) == 1);
    if (!usage.empty()) {
      const extension more{X509V3_EXT_nconf_nid(nullptr, nullptr, NID_ext_key_usage, usage.c_str())};
      REQUIRE(X509_add_ext(made.get(), more.get(), -1) == 1);
    }
    REQUIRE(X509_sign(made.get(), key_.get(), EVP_sha256()) > 0);
    return made;
  }

  support::scratch_directory files_;
  long serial_ = 0;
  int issued_ = 0;
  key key_ = make_key();
  x509 certificate_ = make(*key_, "authority", nullptr, NID_basic_constraints, "critical,CA:TRUE");
};

}  // namespace artillery::tls
