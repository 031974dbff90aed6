#include "agent/events/line_writer.hpp"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>

namespace tool::agent {

namespace {

/// Blocks until the reader has taken the text. Drops the rest if the reader has ended.
void write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {
      // Another process has made the descriptor non-blocking.
      pollfd one{descriptor, POLLOUT, 0};
      ::poll(&one, 1, -1);
    } else if (errno != EINTR) {
      return;
    }
  }
}

}  // namespace

struct line_writer::queue {
  queue(int to, std::function<std::string(std::uint64_t lost)> counts) : descriptor{to}, notice{std::move(counts)} {}

  const int descriptor;
  const std::function<std::string(std::uint64_t lost)> notice;

  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::string> lines;
  std::size_t bytes = 0;  ///< of `lines`, and of the line that is being written
  std::uint64_t lost = 0;
  bool is_ending = false;

  void add(std::string line) {
    bytes += line.size();
    lines.push_back(std::move(line));
  }
  void add_notice() {
    if (lost > 0) add(notice(std::exchange(lost, 0)));
  }
  /// Once a line was dropped, half of the queue must be free before the next one is added. Otherwise every second line
  /// would be a notice.
  [[nodiscard]] bool has_room(std::size_t size) const {
    return bytes == 0 || (lost == 0 ? bytes + size <= bytes_max : bytes <= bytes_max / 2);
  }

  void serve() {
    std::unique_lock guard{mutex};
    while (true) {
      changed.wait(guard, [this] { return !lines.empty() || lost > 0 || is_ending; });
      if (lines.empty()) add_notice();
      if (lines.empty()) return;
      const std::string line = std::move(lines.front());
      lines.pop_front();
      guard.unlock();
      write_all(descriptor, line);
      guard.lock();
      bytes -= line.size();
      changed.notify_all();
    }
  }
};

line_writer::line_writer(int descriptor, std::function<std::string(std::uint64_t lost)> notice,
                         std::chrono::milliseconds flush_time)
    : flush_time_{flush_time}, queue_{std::make_shared<queue>(descriptor, std::move(notice))} {
  std::thread{[all = queue_] { all->serve(); }}.detach();
}

line_writer::~line_writer() {
  std::unique_lock guard{queue_->mutex};
  queue_->is_ending = true;
  queue_->changed.notify_all();
  queue_->changed.wait_for(guard, flush_time_, [this] { return queue_->bytes == 0 && queue_->lost == 0; });
}

void line_writer::write(std::string line) {
  const std::lock_guard guard{queue_->mutex};
  if (queue_->has_room(line.size())) {
    queue_->add_notice();
    queue_->add(std::move(line));
  } else {
    ++queue_->lost;
  }
  queue_->changed.notify_all();
}

}  // namespace tool::agent
