#pragma once

#include <asio/cancellation_signal.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/io/clone_guard.hpp"
#include "node/io/node_modules.hpp"
#include "node/io/strand_handlers.hpp"

namespace artillery::detail {

/// Starts the modules of a node in order, and stops them. Use it on the node's strand. It must outlive the modules,
/// which are connected to its signals.
class node_life {
public:
  struct hooks {
    std::function<void(std::string)> waits;  ///< for a resource; an empty text: no longer
    /// All modules are up. The argument is the first event of discovery.
    std::function<void(std::optional<discovery::event>)> is_up;
    std::function<void()> replica_ended;         ///< since its disk failed; the node goes on without it
    std::function<void(std::error_code)> ended;  ///< the node cannot start, or a module has ended
    std::function<void()> stopped;               ///< after `stop`: all modules have closed their files and sockets
  };

  node_life(const strand_handlers& on_strand, hooks notify);

  void start(node_modules& modules);
  /// The replica has read its data, and listens.
  void replica_is_up();
  /// The node is a member at this address.
  void note_address(const endpoint& at) { clone_guard_.store_address(*modules_, at); }
  void forget_displacement() { clone_guard_.forget_displacement(*modules_); }
  /// Runs a client until it is destroyed, or the node stops.
  void run_client(replication::client& client);
  void stop(std::error_code why);

private:
  void start_when_possible();
  void start_modules();
  void start_membership();
  void run_replica();
  template <class Module>
  void run(Module& module, asio::cancellation_signal& cancellation, const std::function<void(std::error_code)>& failed);

  const strand_handlers& on_strand_;
  hooks notify_;
  clone_guard clone_guard_{on_strand_};
  node_modules* modules_ = nullptr;
  asio::steady_timer timer_;  ///< for the next attempt to start
  time_point waits_until_{};
  std::size_t running_ = 0;  ///< modules, without the client
  bool is_stopping_ = false;
  bool has_waited_ = false;
  bool is_replica_up_ = false;
  bool is_register_up_ = false;
  bool has_started_modules_ = false;
  bool has_started_membership_ = false;
  std::optional<discovery::event> first_discovery_;  ///< shows that the port of discovery is open
  std::shared_ptr<void> membership_port_;            ///< keeps the configured port free until membership starts
  asio::cancellation_signal stop_discovery_;
  asio::cancellation_signal stop_membership_;
  asio::cancellation_signal stop_replica_;
  asio::cancellation_signal stop_register_;
  asio::cancellation_signal stop_client_;
};

}  // namespace artillery::detail
