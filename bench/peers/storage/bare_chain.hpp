#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "child.hpp"
#include "place.hpp"
#include "writer.hpp"

namespace peers::storage {

/// Waits for the line that the program of a floor prints when it serves. Throws tool::failure.
void wait_until_ready(demo::child& started, int interrupt);

/// The floor for writes: three processes of bare_replica.cpp.
class bare_chain {
public:
  /// `mode`: "memory", or for disks "sync" (on the only thread) or "thread" (on a second one).
  bare_chain(const place& at, const std::string& mode);

  /// The port of the head, for clients of Redis.
  [[nodiscard]] std::uint16_t port() const noexcept { return first_port_; }
  /// Clients that write at the head, and get their answers from the tail.
  [[nodiscard]] writer_maker clients_of_tail() const;
  [[nodiscard]] std::vector<pid_t> processes() const;

private:
  std::uint16_t first_port_;
  std::deque<demo::child> running_;
};

}  // namespace peers::storage
