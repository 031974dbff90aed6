#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace tool::agent {

/// Writes lines to a file descriptor on a thread of its own, so that a slow reader never blocks the agent. The other
/// members would report a blocked agent as failed.
///
/// If the reader is too slow, new lines are dropped, and another line in their place counts them.
class line_writer {
public:
  /// Maximum size of the lines that wait, in bytes. A single line may be larger.
  static constexpr std::size_t bytes_max = std::size_t{1} << 20U;

  /// `notice` returns the line that counts dropped lines. It is called on any thread. `flush_time` is the maximum time
  /// for which the destructor waits until all lines are written.
  line_writer(int descriptor, std::function<std::string(std::uint64_t lost)> notice,
              std::chrono::milliseconds flush_time = std::chrono::seconds{2});
  line_writer(const line_writer&) = delete;
  line_writer& operator=(const line_writer&) = delete;
  ~line_writer();

  /// Adds a line, which ends with a newline. Thread-safe; never blocks.
  void write(std::string line);

private:
  struct queue;

  std::chrono::milliseconds flush_time_;
  std::shared_ptr<queue> queue_;  ///< shared with the thread, which may still wait for the reader at the end
};

}  // namespace tool::agent
