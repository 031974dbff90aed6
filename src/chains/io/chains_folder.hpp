#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "chains/core.hpp"

namespace artillery::chains {

/// The folder `chains` of a node's directory (docs/internals/storage-format.md). Its functions block. A text that they
/// return says what went wrong, with the remedy; it is empty after success.
class chains_folder {
public:
  chains_folder(std::string node_directory, std::size_t count, bool has_root)
      : directory_{std::move(node_directory)}, count_{count}, has_root_{has_root} {}

  void set_lock(std::weak_ptr<void> of_directory) noexcept { lock_ = std::move(of_directory); }
  /// Returns a job that keeps the node's directory locked until it is destroyed. Use it for each write on another
  /// thread, which may outlast the node.
  [[nodiscard]] std::function<void()> locking(std::function<void()> job) const {
    return [kept = lock_.lock(), job = std::move(job)]() mutable { std::exchange(job, {})(); };
  }

  /// Also refuses a directory that was used with another number of chains, or another kind of table.
  [[nodiscard]] std::string read(stored_layout& into) const;
  [[nodiscard]] std::string store_cluster(const action::store_cluster& what) const;
  /// Makes the folder of a node that is restored. It suits both kinds of table.
  [[nodiscard]] std::error_code store_backup(std::uint64_t mark) const;
  /// Deletes the folder of a replica that has ended. A crash leaves all of it or nothing. Data that the replica has set
  /// aside is kept in a folder `saved-…`, and the result then names it.
  [[nodiscard]] std::string erase(std::size_t chain) const;
  /// Puts the folder `restored` in place of that of a replica that has ended. The former one, if any, becomes a folder
  /// `saved-…`, whose path is put into `former`.
  [[nodiscard]] std::error_code replace(std::size_t chain, const std::string& restored, std::string& former) const;
  /// Deletes what a crash within `erase` or a restore has left. An error is ignored: the next start tries again.
  void finish_erasures() const;

  [[nodiscard]] std::string path_of(std::size_t chain) const { return path() + '/' + std::to_string(chain); }
  [[nodiscard]] std::string engine_of(std::size_t chain) const { return path_of(chain) + "/engine"; }
  /// Returns the folder in which a backup is prepared for `replace`.
  [[nodiscard]] std::string restoring_of(std::size_t chain) const { return path_of(chain) + ".restoring"; }
  /// Leaves out the files that cannot be read, or are removed meanwhile.
  [[nodiscard]] std::uint64_t size_of_engine(std::size_t chain) const;
  /// Returns nothing if the file system does not report it.
  [[nodiscard]] std::optional<std::uint64_t> free_space() const;

private:
  [[nodiscard]] std::string path() const { return directory_ + "/chains"; }
  [[nodiscard]] std::error_code write_layout(const std::string& rest) const;
  [[nodiscard]] std::error_code clear_erased(std::size_t chain) const;
  [[nodiscard]] std::string read_layout(stored_layout& into) const;

  std::string directory_;
  std::size_t count_;
  bool has_root_;
  std::weak_ptr<void> lock_;
};

}  // namespace artillery::chains
