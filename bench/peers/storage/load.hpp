#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "measurement.hpp"
#include "processor_time.hpp"
#include "writer.hpp"

namespace peers::storage {

/// Waits for this time. Throws tool::failure once `interrupt`, such as a signalfd, is readable.
void pause(int interrupt, artillery::duration length);

/// Clients that write at the same time, and how many writes each of them keeps pending.
struct load {
  std::size_t clients = 1;
  std::size_t depth = 1;
  /// Time after the first answer that `measure` does not count, since it has the first sessions and elections.
  artillery::duration warm_up = std::chrono::milliseconds{300};

  /// Such as "1 client, 64 deep".
  [[nodiscard]] std::string text() const;
};

/// Called for each acknowledged write or batch.
using observer = std::function<void(artillery::time_point began, artillery::time_point ended, std::size_t writes)>;

/// Writes until `goes_on` returns false, which is asked now and then. `interrupt`: as for `pause`.
void write_while(const writer_maker& make, const load& wanted, int interrupt, const observer& see,
                 const std::function<bool()>& goes_on);

/// Writes this many objects as fast as one client can.
void fill(const writer_maker& make, int interrupt, std::size_t count);

/// Writes for this time, after the warm-up. `servers`: the processes whose processor time counts.
[[nodiscard]] measurement measure(const writer_maker& make, const load& wanted, const std::vector<pid_t>& servers,
                                  int interrupt, artillery::duration length);

/// What the disk allows three replicas: each appends the bytes of a group to a file of its own and syncs it, all at the
/// same time. The next group begins when all three have finished.
[[nodiscard]] measurement append_and_sync(const std::string& directory, std::size_t group, std::size_t record_size,
                                          artillery::duration length);

}  // namespace peers::storage
