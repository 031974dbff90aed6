#pragma once

#include <asio/any_io_executor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "net/disk_calls.hpp"
#include "net/driver.hpp"
#include "replication/register/io/voter_directory.hpp"

namespace artillery::replication {

/// Writes a voter's file for its driver, on the given executor, or else on a thread of its own. Of the states that wait
/// for a write, only the newest is written, since it includes the others. Use it on the driver's strand, where its
/// handlers run, too.
class voter_writer final : public net::persister, public std::enable_shared_from_this<voter_writer> {
public:
  explicit voter_writer(asio::any_io_executor disk) : disk_{std::move(disk)} {}

  /// Sets the directory. `on_change` is called when a write fails with another error than the write before, and without
  /// an error when writes succeed again.
  void use(voter_directory directory, const net::strand& on, done on_change);
  /// Until `use`, each write succeeds at once. Only for a voter that no other process can reach.
  void keep_in_memory() noexcept { is_in_memory_ = true; }
  /// Releases the directory once the write in progress has ended. No handler is called any more. Waits for the writer's
  /// own thread, and returns false if that hangs.
  [[nodiscard]] bool release();
  [[nodiscard]] bool has_directory() const noexcept { return directory_ != nullptr; }

  /// Calls `voter_directory::exchange`. No write may be in progress.
  void exchange(const voter_state& former, const voter_state& next,
                std::function<void(std::error_code, const std::string& kept)> finished);

  void persist(operation op, std::span<const bytes> slices, done finished) override;

private:
  void write_newest();
  void run(std::function<std::error_code()> work, done finished);

  asio::any_io_executor disk_;
  std::optional<net::strand> strand_;
  std::optional<net::disk_calls> calls_;
  std::shared_ptr<const voter_directory> directory_;  // a write keeps it locked
  done on_change_;
  std::error_code last_;  // result of the last write
  bool is_writing_ = false;
  bool is_in_memory_ = false;
  std::vector<bytes> newest_;
  std::vector<done> waiting_;  // for the write of `newest_`
};

}  // namespace artillery::replication
