#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/chains/types.hpp"
#include "artillery/chains/watch_all.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/slots.hpp"

namespace artillery::detail {
class chains_module;
}

/// Divides the objects of a cluster among many chains, so that its capacity grows with the number of nodes.
///
///     config.expect = 3;
///     config.directory = "/var/lib/orders";
///     config.chains = artillery::chains::layout({.count = 12});
///
/// The node's calls then go to the chain of their key. docs/operating/sharding.md says how their guarantees change.
/// `async_put_some` stops before the first key of another chain, so call it again for the rest. `try_read` answers only
/// for chains with a replica at this node. `async_acquire_lock` uses the chain of its key, but `async_lock` needs a
/// session from `node::at`. `replicated_log`, `async_engine_barrier` and `node::async_back_up` are refused.
///
/// All functions may be called from any thread. At a node without a table of chains, the asynchronous ones fail with
/// `errc::invalid_configuration`. They fail with `errc::not_running` unless the node runs. A survey, a drain and a
/// rebuild can be cancelled, but may still take effect. The other calls cannot be cancelled, unless they say so.
namespace artillery::chains {

/// Returns the value for `node_config::chains`. `node::async_run` reports an invalid configuration.
[[nodiscard]] chain_layout layout(config chains);

/// Returns the calls of each chain, by its index. Scans, counts and watches there see only that chain. A node with one
/// chain returns one handle.
[[nodiscard]] std::vector<replication::object_handle> each_chain(const node& at);

/// Returns what the node knows without asking. It has no chains if the node has no table of chains.
[[nodiscard]] status status_of(const node& at);

/// Returns the lowest `chain_status::copies` of all chains, or nothing if the node has no table of chains. Unlike
/// `status_of`, it is cheap enough to call after each write.
[[nodiscard]] std::optional<std::size_t> fewest_copies(const node& at);

namespace call_detail {

using survey_signature = void(std::error_code, status);
using drain_signature = void(std::error_code, std::string);
using rebuild_signature = void(std::error_code, rebuild_report);
using chains_at = std::shared_ptr<detail::chains_module>;

[[nodiscard]] chains_at chains_of(const node& at);
void start_survey(const chains_at& at, detail::completion<survey_signature> done);
void start_drain(const chains_at& at, const node_id& which, bool drains, detail::completion<drain_signature> done);
void start_rebuild(const chains_at& at, const rebuild_options& how, detail::completion<rebuild_signature> done);
void start_restart(const chains_at& at, std::size_t chain, detail::completion<void(std::error_code)> done);

template <class Signature, class Token, class Start, class... Arguments>
auto initiate(const node& at, Token&& token, Start start, Arguments... arguments) {
  return detail::initiate_weakly<Signature>(
      std::forward<Token>(token), at.get_executor(), chains_of(at),
      [start, arguments...](const chains_at& chains, detail::completion<Signature> done) {
        start(chains, arguments..., std::move(done));
      });
}

}  // namespace call_detail

/// Reads the table, and asks all nodes which chains they serve, and how large these are.
/// Completes: when all nodes have answered, or after about a second.
/// Signature: void(std::error_code, status).
template <class Token>
auto async_survey(const node& at, Token&& token) {
  return call_detail::initiate<call_detail::survey_signature>(at, std::forward<Token>(token),
                                                              call_detail::start_survey);
}

/// Moves all replicas away from the node `which`, and gives it no new ones. An absent node is replaced at once.
/// Completes: when the table says so. The node is empty when its `host_status::replicas` is 0. Its vote and its
/// replica of the root move, too: `node::async_wait_settled` waits for all of that.
/// Signature: void(std::error_code, std::string problem).
/// Errors: `errc::unknown_member`, `errc::last_copy` (too few nodes would remain), `errc::timed_out` and
/// `errc::outcome_unknown` (the table does not answer; repeat the call).
template <class Token>
auto async_drain(const node& at, const node_id& which, Token&& token) {
  return call_detail::initiate<call_detail::drain_signature>(at, std::forward<Token>(token), call_detail::start_drain,
                                                             which, true);
}
/// Lets a drained node take replicas again.
template <class Token>
auto async_cancel_drain(const node& at, const node_id& which, Token&& token) {
  return call_detail::initiate<call_detail::drain_signature>(at, std::forward<Token>(token), call_detail::start_drain,
                                                             which, false);
}

/// Begins a chain again that has lost all its replicas for good, with the copy of this node, or empty. All other data
/// of that chain is lost. See `replication::view_change::restart`.
/// Signature: void(std::error_code).
/// Errors: `errc::not_serving` (this node has no replica of the chain), `errc::chain_in_use`, `errc::timed_out`,
/// `errc::stale_epoch` (another running node may have more data; `async_survey` names it in `fuller_copy`).
template <class Token>
auto async_restart(const node& at, std::size_t chain, Token&& token) {
  return call_detail::initiate<void(std::error_code)>(at, std::forward<Token>(token), call_detail::start_restart,
                                                      chain);
}

/// Rebuilds a lost table of views from the directories of the running nodes. A lost root is restarted or forced first.
/// Each chain continues from its most complete copy, in a new history. Nodes that return later set aside the writes
/// that their chains lack. So start all nodes that you can, and check the report before you confirm.
/// Completes: when all chains have views, and the running nodes use the new table. After an error or a crash, retry.
/// Signature: void(std::error_code, rebuild_report).
/// Errors: `errc::chain_in_use` (the table is intact), `errc::already_running` (another rebuild),
/// `errc::table_mismatch` (the nodes use different tables, or another cluster's), `errc::unsupported_version` (a node
/// runs 0.3), `errc::last_copy` (a copy is unreadable), `errc::unknown_key`, `errc::not_serving`,
/// `errc::invalid_argument`, `errc::timed_out`, and `errc::outcome_unknown` (the rebuild may still finish).
template <class Token>
auto async_rebuild(const node& at, const rebuild_options& how, Token&& token) {
  return call_detail::initiate<call_detail::rebuild_signature>(at, std::forward<Token>(token),
                                                               call_detail::start_rebuild, how);
}

/// Configuration of a `chains::client`.
struct client_config {
  std::string cluster = "default";  ///< `node_config::cluster` of the nodes
  std::size_t count = 1;            ///< the cluster's number of chains
  /// Replication addresses of some nodes of the cluster (`node_status::replication`). Not needed with `table`.
  std::vector<endpoint> root = {};
  std::shared_ptr<chains::table> table = {};           ///< `config::table` of the nodes; not set if they have a root
  std::size_t value_size_max = std::size_t{1} << 20U;  ///< maximum size of a written value in bytes
  log_sink log = {};                                   ///< not set: nothing is logged
  std::shared_ptr<cluster_keys> keys = {};             ///< as `node_config::keys`
};

class client_impl;

/// Reads and writes the objects of many chains in a program that is no member of the cluster. Its calls mean the same
/// as those of a node. The destructor ends them.
///
///     artillery::chains::client client{executor, {.cluster = "shop", .count = 12, .root = replication_addresses}};
///     client.async_run(asio::detached);
class client : public replication::object_handle {
public:
  /// Creates a client, which starts nothing before `async_run`.
  client(const asio::any_io_executor& executor, const client_config& config);
  client(client&& other) noexcept = default;
  client& operator=(client&& other) noexcept = default;
  ~client() = default;

  /// Follows the table until it is cancelled. Calls wait for that.
  /// Signature: void(std::error_code).
  /// Errors: `errc::invalid_configuration`, `errc::table_mismatch` (the log says why), `errc::already_running`.
  /// Cancellation: all types.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate_weakly<void(std::error_code)>(std::forward<Token>(token), get_executor(), impl_,
                                                          &start_run);
  }

  /// See `node::at`.
  [[nodiscard]] replication::object_handle at(std::string_view key) const;
  /// Returns the calls of each chain, by its index, like `chains::each_chain`.
  [[nodiscard]] std::vector<replication::object_handle> each_chain() const;

private:
  explicit client(std::shared_ptr<client_impl> impl);
  static void start_run(const std::shared_ptr<client_impl>& self, detail::completion<void(std::error_code)> done);

  std::shared_ptr<client_impl> impl_;
};

}  // namespace artillery::chains
