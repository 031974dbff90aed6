#pragma once

#include <asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/endpoint.hpp"
#include "net/disk_calls.hpp"
#include "net/strand.hpp"

namespace artillery::membership {

/// Keeps the snapshot file of a running node up to date. The file is written on another thread, since a slow disk must
/// not delay the answers to probes. This object must be owned by a shared_ptr, and runs on the strand only.
class snapshot_keeper : public std::enable_shared_from_this<snapshot_keeper> {
public:
  /// Maximum number of addresses in the file.
  static constexpr std::size_t addresses_max = 128;

  struct hooks {
    std::function<std::vector<endpoint>()> contacts;  ///< the addresses to write now
    std::function<void(std::error_code)> failed;      ///< called at the first of several failed writes
  };

  snapshot_keeper(const net::strand& on, std::string path, std::string cluster, hooks calls);

  /// Notes that the addresses have changed. The file is written about a second later.
  void changed();
  /// Begins to write these addresses, and ends this object. `stop` and the destructor wait for the disk.
  void finish(const std::vector<endpoint>& contacts);
  /// Ends this object. Writes what has changed since the last write, and blocks until the disk has finished or hangs.
  void stop();
  /// Ends this object, and removes the file. Blocks like `stop`.
  void stop_and_remove();

private:
  void write_in(std::chrono::seconds wait);
  void write(std::vector<endpoint> contacts);
  void change_file(std::function<std::error_code()> work);
  void written(std::error_code error);

  net::strand strand_;
  hooks calls_;
  std::string path_;
  std::string cluster_;
  net::disk_calls disk_;
  asio::steady_timer timer_;
  bool is_due_ = false;      ///< the file lacks a change
  bool is_writing_ = false;  ///< the timer runs, or a write is in progress
  bool is_finished_ = false;
  bool has_failed_ = false;
};

}  // namespace artillery::membership
