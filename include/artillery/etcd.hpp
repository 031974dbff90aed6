#pragma once

#include <memory>
#include <string>
#include <vector>

#include "artillery/chains/table.hpp"

/// Keeps the placement table in etcd 3.4 or later, in place of a root or of voters: see docs/operating/etcd.md.
///
///     auto table = artillery::etcd::open_table({.endpoints = {"http://10.0.0.1:2379"}, .prefix = "/orders/"});
///     config.chains = artillery::chains::layout({.count = 12, .table = table});
namespace artillery::etcd {

/// Where etcd is, and how to connect to it: the argument of `open_table`.
struct config {
  /// Client URLs of the members of one etcd cluster, such as `https://etcd-1:2379`; at most 16. List all members.
  /// Nodes connect directly, and ignore proxies in the environment. They resolve the names every 5 s. During an outage
  /// of DNS, they keep using the last known addresses, and a node that has none waits.
  std::vector<std::string> endpoints{};
  /// Start of all keys; required. Each cluster needs its own, such as `/artillery/orders/`. A missing `/` is appended.
  std::string prefix{};
  /// PEM file with the authorities that may sign etcd's certificates. If it is empty (default), those of the system.
  /// With `https://`, a node verifies etcd's certificate and its host name.
  std::string ca_file{};
  /// @{
  /// PEM files with a client certificate and its unencrypted key; both or none. Each new connection reads them again.
  std::string cert_file{};
  std::string key_file{};
  /// @}
};

/// Returns the value for `chains::config::table`. The table owns one thread, which also calls the handlers; they must
/// not block or throw. It connects at its first call, so an etcd that is unreachable is an error of that call.
///
/// Errors of calls: `errc::timed_out`, `errc::outcome_unknown` (a write was sent), `errc::would_overflow` (256 calls
/// are open), `std::errc::io_error` (all members have failed), and `errc::table_mismatch` (etcd's revision has fallen;
/// all open calls fail with it). Throws `std::invalid_argument` for an invalid configuration, and `std::system_error`
/// if resources are lacking.
///
/// A node halts its shards if etcd has another cluster id than before, since a restored or copied table may lack
/// changes. Only nodes that kept running can notice that etcd's revision has fallen.
[[nodiscard]] std::shared_ptr<chains::table> open_table(const config& settings);

}  // namespace artillery::etcd
