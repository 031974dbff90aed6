#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/node.hpp"

/// Lets operators use the `artillery` command, Prometheus, health checks and the live page with an embedded node. Link
/// `artillery::admin`. See docs/embedding/admin-server.md.
namespace artillery::admin {

class service;

/// What a `server` opens. By default, it opens nothing.
struct config {
  /// Path of the control socket, for `artillery --socket`; at most 107 bytes. Its directory must exist. Only the user
  /// of this process and root can connect. The server also creates `<socket>.lock`. Default: no socket.
  /// The socket of a killed process is replaced.
  std::string socket{};
  /// Address for the live page, `/metrics`, `/healthz` and `/readyz`. They are read-only, and have no authentication.
  /// Port 0 selects a free port. Without `node_config::keys`, it must be a loopback address. Default: no HTTP.
  std::optional<endpoint> http{};
  /// Allows any address for `http` although the node has no keys (default: false).
  bool insecure = false;
  /// Number of commands that can be connected at a time (default: 256, at least 1). Each takes a file descriptor.
  /// `artillery status` and `artillery leave` also work beyond this limit.
  std::size_t commands_max = 256;
};

/// Serves the control socket and the HTTP endpoints of a node, including the status of its `replicated_log`.
///
///     artillery::admin::server admin{node, {.socket = "/run/shop/admin.sock"}};
///     admin.async_run(asio::detached);
///
/// Commands run on the node's executor. HTTP has one thread of its own, so `/healthz` can report a blocked executor.
/// The program still receives all events and queries of its node. The server writes its log messages to
/// `node_config::log`.
///
/// A client that does not read delays only its own request. `artillery watch` and `monitor` then drop their oldest
/// lines. Changes by `artillery tags` last until the node restarts, or the program calls `set_tags`. `artillery event`
/// reaches only the other members. `artillery bench` fails if the placement table is in etcd. In a sharded cluster, the
/// live page links to each member whose tag `http` is `to_string(http_endpoint())`.
///
/// Thread safety: all member functions may be called from any thread until the destructor begins.
/// Lifetime: the server and the node may be moved or destroyed in any order, also during a request. Destroy both before
/// their execution context. Both destructors wait for a handler of the server that runs on another thread, so do not
/// hold a mutex there that your log sink or store takes. A moved-from server can only be destroyed or assigned to.
/// Let `run` of their `io_context` return for lack of work before you destroy that. A command whose request is
/// interrupted exits with code 3, or 5 if a write may have been applied. Its lock expires after its TTL.
class server {
public:
  /// The name by which Asio finds the type of `get_executor`.
  using executor_type = asio::any_io_executor;

  /// Opens the sockets. The node may be running already. If a socket cannot be opened, none stays open: `problem` and
  /// the log explain why, `async_run` reports the error, and the node is not affected.
  server(node& of, const config& settings);
  /// @{
  /// Passes the running server on. An assignment first closes the server that it replaces.
  server(server&& other) noexcept;
  server& operator=(server&& other) noexcept;
  /// @}
  /// Closes all connections, and removes the socket's files. The path and the port are free when it returns.
  ~server();

  /// Returns the node's executor, on which completion handlers run unless they have one of their own.
  [[nodiscard]] executor_type get_executor() const noexcept;

  /// Serves requests until the node ends.
  /// Completes: without an error when the node's `async_run` has ended; with `operation_aborted` when the call is
  /// cancelled, or the server or the node is destroyed. The sockets are closed by then.
  /// Signature: void(std::error_code).
  /// Errors: `errc::invalid_configuration`, `std::errc::address_in_use` and other system errors (see `problem`);
  /// `errc::already_running` (a second call); `errc::not_running` (the server or the node has ended before the call).
  /// Cancellation: all types. The server closes permanently, and the node continues.
  template <class Token>
  auto async_run(Token&& token) {
    return detail::initiate<detail::done_signature>(
        std::forward<Token>(token), get_executor(),
        [of = service_](detail::completion<detail::done_signature> done) { start_run(*of, std::move(done)); });
  }

  /// Returns cause and remedy if the constructor could not open a socket. Otherwise the text is empty.
  [[nodiscard]] std::string problem() const;
  /// Returns the address and port that the constructor has opened for HTTP, or `endpoint{}`.
  [[nodiscard]] endpoint http_endpoint() const noexcept;

private:
  friend class service;

  explicit server(std::shared_ptr<service> opened) noexcept;
  static void start_run(service& of, detail::completion<detail::done_signature> done);

  std::shared_ptr<service> service_;
};

}  // namespace artillery::admin
