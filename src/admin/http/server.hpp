#pragma once

#include <memory>

#include "admin/reports/report.hpp"
#include "admin/served_node.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/logging.hpp"

/// The agent's metrics, health checks and live page. docs/operating/monitoring.md describes them.
namespace artillery::admin::http {

/// The tag in which an agent with a table of chains publishes the address of its page.
inline constexpr const char* page_tag = "http";

/// Serves HTTP on a thread of its own. Use the object only on the `guarded_executor`.
class server {
public:
  /// Opens the port. If another program uses the port, waits for at most `patience`, and then throws `open_error`,
  /// which names `setting`. `log` is called on the server's thread. The node must outlive this object.
  server(const artillery::endpoint& at, artillery::duration patience, served_node& node, log_sink log,
         const std::string& setting);
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  /// Closes all connections at once.
  ~server();

  /// Starts the thread, or throws `open_error`.
  void start();
  [[nodiscard]] artillery::endpoint bound() const;
  /// Shows an event on the page.
  void note(const report& happened);
  /// A node that leaves is not ready.
  void note_leaving(bool is_leaving);

private:
  class running;

  std::shared_ptr<running> running_;
};

}  // namespace artillery::admin::http
