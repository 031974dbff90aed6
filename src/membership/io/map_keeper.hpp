#pragma once

#include <asio/steady_timer.hpp>
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "membership/maps/versioned_map.hpp"
#include "net/disk_calls.hpp"
#include "net/driver.hpp"

namespace artillery::membership {

/// Reads and replaces `config::map_file` on other threads, and logs its problems. It is a member of `driver`, and runs
/// on its strand.
///
/// A save may outlast its node, and must not overwrite what the next one writes. So it holds a lock, and checks under
/// that lock that its node has not ended. The next node waits for the lock before it reads.
class map_keeper {
public:
  map_keeper(net::driver_base& driver, std::string path);

  /// Blocks until the file is read, or the disk hangs. `into` stays empty if the file is absent or damaged. After an
  /// error, the node must not start.
  [[nodiscard]] std::error_code load(std::optional<versioned_map>& into);
  /// Only one save may run at a time. `saved` is not called after `close`.
  void save(shared_map map, std::function<void(std::error_code)> saved);
  /// After this call, no save begins to write. Any thread.
  void close() noexcept { *is_closed_ = true; }
  /// Closes, and blocks until the disk has finished or hangs.
  void stop();

private:
  void on_saved(std::error_code error);
  void log_error(const std::string& text) const { driver_.log(log_level::error, "the map's file " + path_ + text); }

  net::driver_base& driver_;
  const std::string path_;
  const std::shared_ptr<std::atomic<bool>> is_closed_ = std::make_shared<std::atomic<bool>>(false);
  net::disk_calls disk_;
  asio::steady_timer hang_timer_;
  bool is_saving_ = false;
  std::error_code logged_;  // the problem that lasts
};

}  // namespace artillery::membership
