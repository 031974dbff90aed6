#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/replication/engine.hpp"
#include "net/file/log_files.hpp"
#include "replication/chain/durability.hpp"

// The objects of an engine, as files beside a saved log (docs/internals/storage-format.md, "Saved data"). One file is
// in memory at a time. All calls block.

namespace artillery::replication {

/// Writes these files.
class engine_saver {
public:
  /// `goes_on` is called before each read of the engine. If it returns false, `save` ends with `operation_canceled`.
  engine_saver(std::weak_ptr<const engine> from, std::function<bool()> goes_on)
      : engine_{std::move(from)}, goes_on_{std::move(goes_on)} {}

  /// Saves all objects. Fails with `errc::store_failed` if the engine throws.
  [[nodiscard]] std::error_code save(const version& committed, const net::log_files::file_creator& create);
  /// Number of bytes that did not fit on the disk at the last attempt. 0 if it did not fail for that reason.
  [[nodiscard]] std::uint64_t space_needed() const noexcept { return space_needed_; }
  /// Text of the engine's exception.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

private:
  [[nodiscard]] std::error_code read(const std::string& from, kept_part& into);

  std::weak_ptr<const engine> engine_;  // a disk that hangs must not keep it open
  std::function<bool()> goes_on_;
  std::uint64_t space_needed_ = 0;
  std::string failure_;
};

/// Passes the items of these files to `take`: a `kept_copy`, and then parts. Returns the first error of `take`,
/// `no_such_file_or_directory` if there is no such file, or `errc::damaged_data`.
[[nodiscard]] std::error_code read_saved_engine(net::log_files& folder,
                                                const std::function<std::error_code(const kept_item&)>& take);

}  // namespace artillery::replication
