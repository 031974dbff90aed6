#pragma once

#include <openssl/types.h>

#include <ctime>
#include <optional>
#include <string_view>
#include <system_error>

#include "artillery/certificates.hpp"
#include "artillery/effects.hpp"

namespace artillery::tls {

/// Returns what a URI of a certificate says about a peer, if it is valid for this purpose: the module and the cluster.
/// `accepted`: whether the peer opened the stream. Only replicas accept streams of replication, and only members those
/// of membership.
[[nodiscard]] std::optional<certified_peer> peer_named(std::string_view uri, std::string_view purpose,
                                                       bool accepted) noexcept;
/// Likewise for the first URI of a certificate that is valid.
[[nodiscard]] std::optional<certified_peer> peer_named(const X509& certificate, std::string_view purpose,
                                                       bool accepted);

/// Reads the files, and lets `context` use them. Throws `key_error`, which names the file, the cause and the remedy.
void load(const certificate_files& files, SSL_CTX& context);

/// Throws `key_error` if the loaded certificate does not allow `purpose`. Checks only membership and the register,
/// whose datagrams do not show a peer the certificate.
void require_role(const certificate_files& files, const SSL_CTX& context, std::string_view purpose);

/// Whether a revocation list names the peer's certificate, or any authority above it. The dates of lists do not matter.
[[nodiscard]] bool is_revoked(X509_STORE_CTX& verified);
/// Returns when the first certificate of the peer's chain expires.
[[nodiscard]] std::time_t end_of_validity(const X509_STORE_CTX& verified);
/// Why a certificate is not accepted, from the number that OpenSSL gives to the cause.
[[nodiscard]] std::error_code cause_of_rejection(int verify_error) noexcept;
/// Why the peer does not accept the certificate of this node, from the number of its alert. No error: another cause.
[[nodiscard]] std::error_code cause_of_alert(int alert) noexcept;

}  // namespace artillery::tls
