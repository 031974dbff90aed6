#pragma once

#include <memory>
#include <string>

#include "artillery/keys.hpp"

namespace artillery {

/// The files of one node, in PEM format.
struct certificate_files {
  /// Certificate of this node, followed by those of intermediate authorities. Its subject alternative name has a URI
  /// `artillery://<cluster>/<role>/<node id>`. The roles are:
  ///   - `replica`: may do everything
  ///   - `member`: may take part in membership, and use a chain as a client. Its node runs as with `expect` 0,
  ///     and logs a warning if its `expect` is higher
  ///   - `client`: may read and write
  ///   - `observer`: may read. Its writes fail with `errc::invalid_argument`
  /// The node id has 32 hexadecimal digits, and can be left out. Then the certificate is valid for any node.
  /// A `node`, `cluster` or `quorum_authority` whose role does not allow it to run fails with
  /// `errc::invalid_configuration`.
  ///
  /// If the certificate has an extended key usage, a node needs `serverAuth` and `clientAuth`, and a client needs
  /// `clientAuth`. RSA keys must have at least 2048 bits. SHA-1 signatures are rejected.
  std::string certificate;
  /// Private key of that certificate. Only its owner may read the file.
  std::string private_key;
  /// Certificates of the authorities that sign those of the peers, and their revocation lists.
  std::string authorities;
};

/// Returns keys with which nodes prove by certificates who they are when they connect over TCP. All nodes of the
/// cluster must do this: a connection from a node without a certificate is rejected, and both ends log the reason.
/// `keys` still protects datagrams. It may be null for a `replication::client`, which sends none.
///
/// Throws `key_error` if a file cannot be used: `what()` names the file, the cause and the remedy. Only the owner may
/// read the private key. Files are read again whenever a module starts, so restart a module before its certificate
/// expires: its connections end at that time.
[[nodiscard]] std::shared_ptr<cluster_keys> use_certificates(certificate_files files,
                                                             std::shared_ptr<cluster_keys> keys = {});

}  // namespace artillery
