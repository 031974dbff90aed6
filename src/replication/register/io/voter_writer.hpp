#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/strand.hpp>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "net/driver.hpp"
#include "replication/register/io/voter_directory.hpp"

namespace artillery::replication {

/// Writes a voter's file for its driver, one write after another. Writes run on the given executor, or at once if there
/// is none.
class voter_writer final : public net::persister {
public:
  explicit voter_writer(const asio::any_io_executor& disk) {
    if (disk) disk_.emplace(disk);
  }

  /// Sets the directory. `on_change` is called when a write fails with another error than the write before, and without
  /// an error when writes succeed again. It may be called on any thread.
  void use(voter_directory directory, done on_change);
  /// Releases the directory once the writes in progress have ended.
  void release() noexcept { place_.reset(); }
  [[nodiscard]] bool has_directory() const noexcept { return place_ != nullptr; }

  /// Calls `voter_directory::exchange` at once. No write may be in progress.
  [[nodiscard]] std::error_code exchange(const voter_state& former, const voter_state& next, std::string& kept) const;

  void persist(operation op, std::span<const bytes> slices, done finished) override;

private:
  struct place {
    voter_directory directory;
    done on_change;
    std::error_code last;  // result of the last write; only writes use it
  };

  std::optional<asio::strand<asio::any_io_executor>> disk_;
  std::shared_ptr<place> place_;
};

}  // namespace artillery::replication
