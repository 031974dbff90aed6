#pragma once

#include <cstddef>
#include <deque>
#include <string>

#include "child.hpp"
#include "load.hpp"

/// Baselines that do only the I/O of an operation. They show how much the clients and the kernel leave to gain.
namespace peers::storage {

/// The floor for reads: processes of constant_server.cpp.
class constant_servers {
public:
  constant_servers(const place& at, std::size_t count);
  [[nodiscard]] contender reads() const;

private:
  port_list ports_;
  std::deque<demo::child> running_;
};

/// The floor for writes: three processes of bare_replica.cpp.
class bare_chain {
public:
  /// `mode`: "memory", or for disks "sync" (on the only thread) or "thread" (on a second one).
  bare_chain(const place& at, const std::string& mode);
  [[nodiscard]] contender writes(const load& with) const;

private:
  port_list ports_ = unused_ports(replicas);
  std::deque<demo::child> running_;
};

/// What the disk allows three replicas: each appends `group` objects to its own file and calls fdatasync, all at the
/// same time. The next group begins when all three have finished.
[[nodiscard]] contender append_and_fsync(const place& at, std::size_t group);

/// The floor for large values: three threads that each receive a whole value over TCP and pass it on. The last one
/// replies with a byte. `depth` values are in flight.
[[nodiscard]] contender bare_relay(std::size_t value_size, std::size_t depth);

}  // namespace peers::storage
