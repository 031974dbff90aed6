#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "net/file/log_files.hpp"

namespace artillery::sim {

/// The file of a program's records. artillery/sim/driver.hpp describes its format. The calls block until the disk
/// has finished. Thread safety: one call at a time.
class record_file {
public:
  static constexpr const char* name = "records";

  struct contents {
    std::vector<bytes> records;
    std::uint64_t torn_bytes = 0;  ///< of an interrupted write, which was removed
    std::uint64_t damaged_at = 0;  ///< with `errc::checksum_mismatch`
  };

  /// Locks the directory, and reads or creates the file. Everything found is durable afterwards.
  [[nodiscard]] std::error_code open(const std::string& directory, contents& found);
  /// Replaces all records, atomically.
  [[nodiscard]] std::error_code replace(std::span<const bytes> records);
  /// Writes and syncs the records. After an error, a later `open` finds all of them or none.
  [[nodiscard]] std::error_code append(std::span<const bytes> records);
  /// Releases the directory. Later calls of `append` fail.
  void close() noexcept;
  /// Whether every further `append` fails.
  [[nodiscard]] bool is_broken() const noexcept { return static_cast<bool>(broken_); }

private:
  [[nodiscard]] std::error_code read(std::uint64_t size, contents& found);

  std::unique_ptr<net::log_files> files_;
  std::uint64_t end_ = 0;
  std::error_code broken_;
};

}  // namespace artillery::sim
