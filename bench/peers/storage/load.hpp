#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <vector>

#include "artillery/clock.hpp"
#include "writer.hpp"

namespace peers::storage {

[[nodiscard]] inline double seconds(artillery::duration length) {
  return std::chrono::duration<double>(length).count();
}

/// Waits for this time. Throws tool::failure once `interrupt`, such as a signalfd, is readable.
void pause(int interrupt, artillery::duration length);

/// Clients that write at the same time, and how many writes each of them keeps pending.
struct load {
  std::size_t clients = 1;
  std::size_t depth = 1;
};

/// Called for each acknowledged write or batch.
using observer = std::function<void(artillery::time_point began, artillery::time_point ended, std::size_t writes)>;

/// Writes until `goes_on` returns false, which is asked now and then. `interrupt`: as for `pause`.
void write_while(const writer_maker& make, const load& wanted, int interrupt, const observer& see,
                 const std::function<bool()>& goes_on);

/// Writes this many objects as fast as one client can.
void fill(const writer_maker& make, int interrupt, std::size_t count);

struct pace {
  double writes_per_second = 0;
  double client_share = 0;  ///< of one processor, which the clients used
};

/// Writes for this time, after a start that does not count.
[[nodiscard]] pace measure(const writer_maker& make, const load& wanted, int interrupt, artillery::duration length);

/// What the disk allows three replicas: each appends the bytes of a group to a file of its own and syncs it, all at the
/// same time. The next group begins when all three have finished. Returns records per second.
[[nodiscard]] double floor_per_second(const std::string& directory, std::size_t group, std::size_t record_size,
                                      artillery::duration length);

}  // namespace peers::storage
