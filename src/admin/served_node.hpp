#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/bind_executor.hpp>
#include <optional>
#include <utility>
#include "admin/http/latency.hpp"
#include "artillery/node.hpp"
#include "node/io/node_embedding.hpp"

namespace artillery::admin {

/// The server's own handle of the program's node. It stays valid when the program moves its handle. Thread-safe.
class served_node : public artillery::node {
public:
  served_node(const artillery::node& of_program, asio::any_io_executor guarded, http::latencies& timed)
      : artillery::node{detail::node_embedding::share(of_program)}, executor_{std::move(guarded)}, latencies_{timed} {}
  served_node(const served_node&) = delete;
  served_node& operator=(const served_node&) = delete;
  ~served_node() { detail::node_embedding::unshare(*this); }

  /// Returns the server's `guarded_executor`.
  [[nodiscard]] const asio::any_io_executor& server_executor() const noexcept { return executor_; }
  /// Returns a completion handler that runs there. Every call of the node needs one.
  template <class Handler>
  [[nodiscard]] auto bind(Handler handler) const {
    return asio::bind_executor(executor_, std::move(handler));
  }

  [[nodiscard]] const node_config& configuration() const noexcept { return detail::node_embedding::config_of(*this); }
  [[nodiscard]] http::latencies& latencies() const noexcept { return latencies_; }
  [[nodiscard]] detail::node_observers::log_source log_source() const {
    return detail::node_embedding::observers_of(*this).replicated_log();
  }
  /// Returns nothing if the node has no replicated log.
  [[nodiscard]] std::optional<replication::log_status> log_status() const {
    const auto log = log_source();
    return log.status ? log.status() : std::nullopt;
  }
  /// Reports the metrics of the node and of its replicated log.
  void visit_all_metrics(const metric_sink& visit) const {
    visit_metrics(visit);
    const auto log = log_source();
    if (log.visit_metrics) log.visit_metrics(visit);
  }

private:
  asio::any_io_executor executor_;
  http::latencies& latencies_;
};

}  // namespace artillery::admin
