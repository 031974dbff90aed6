#pragma once

#include <functional>
#include <memory>
#include <system_error>

#include "net/disk_calls.hpp"
#include "node/io/node_modules.hpp"
#include "node/io/strand_handlers.hpp"

namespace artillery::net {
class driver_base;
}

namespace artillery::detail {

/// Keeps a node from starting on a copy of a running node's directory. It stores the node's address in the directory,
/// and runs an `original_probe` at the next start. Use it on the node's strand.
class clone_guard {
public:
  explicit clone_guard(const strand_handlers& on_strand) : on_strand_{on_strand}, file_{on_strand.strand()} {}
  clone_guard(const clone_guard&) = delete;
  clone_guard& operator=(const clone_guard&) = delete;
  ~clone_guard() { stop(); }

  /// Call this before any module starts. `done` receives `errc::node_id_in_use` if the original runs, or if the
  /// directory has a mark that forbids the start.
  void check(const node_modules& modules, const std::function<void(std::error_code)>& done);
  /// Stores the address at which the node is a member, if it has changed.
  void store_address(const node_modules& modules, const endpoint& at);
  /// Records that another process has taken this node's place.
  void store_displacement(const node_modules& modules);
  void forget_displacement(const node_modules& modules);
  /// Ends the probe. Blocks until the address is stored, or the disk hangs.
  void stop();

private:
  void write(const node_modules& modules);

  const strand_handlers& on_strand_;
  net::disk_calls file_;
  std::shared_ptr<net::driver_base> probe_;
  stored_address stored_;
};

}  // namespace artillery::detail
