#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "bench/peers/server_address.hpp"

namespace asio {
class io_context;
}

namespace tool::bench {

/// One response of a gRPC server. Its views are valid only until the handler returns.
struct grpc_reply {
  std::string_view message = {};
  std::string_view error = {};  ///< empty on success
  bool is_lost = false;         ///< the connection has failed, so `error` is not from the server
};

/// A gRPC channel over HTTP/2 without TLS, for one thread. It connects in the background, and again for the next call
/// after GOAWAY or a failure. It sends a call again only if the server has certainly not processed it.
///
/// The calls of one turn of the event loop are sent in one write. A handler is never called from `call` or
/// `open_stream`, or after destruction. A handler's exception leaves `io.run()`.
class grpc_channel {
public:
  using handler = std::function<void(const grpc_reply&)>;

  /// The channel fails if unary calls are pending, and none ends for `timeout`.
  /// Throws `failure` in a build without libnghttp2.
  grpc_channel(asio::io_context& io, const server_address& server, artillery::duration timeout);
  grpc_channel(const grpc_channel&) = delete;
  grpc_channel& operator=(const grpc_channel&) = delete;
  ~grpc_channel();

  /// Starts a unary call of a method such as "/etcdserverpb.KV/Put". `done` is called once.
  void call(std::string_view method, std::string request, handler done);
  /// Starts a streaming call that stays open. `each` receives every response, and an error if the stream ends.
  void open_stream(std::string_view method, const std::vector<std::string>& requests, handler each);

private:
  class session;

  /// Returns the session for new calls.
  session& current();

  std::function<std::shared_ptr<session>()> connect_;
  std::vector<std::shared_ptr<session>> sessions_;  ///< all but the last only complete their calls
};

}  // namespace tool::bench
