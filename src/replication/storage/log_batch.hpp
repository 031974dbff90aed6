#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

#include "replication/wire/record.hpp"

// How a running replica reads records back from its log on disk.

namespace artillery::replication {

/// Where reading continues. Only the disk interprets it. The default starts a new search.
struct log_cursor {
  std::uint64_t segment = 0;
  std::uint64_t offset = 0;
  std::uint64_t seq = 0;  ///< newest record that was passed; 0: none
};

struct log_request {
  std::uint64_t which = 0;    ///< identifies the request until its batch arrives
  version after{};            ///< the log must have this very record, or a copy as of it
  std::uint64_t upto = 0;     ///< newest record that may be returned; it is on disk
  std::size_t bytes_max = 0;  ///< reading ends with the group of records that reaches this weight
  log_cursor from{};
};

/// Why a log cannot supply the requested records.
enum class log_gap : std::uint8_t {
  none,
  compacted,  ///< it does not reach back far enough
  diverged,   ///< it has another record in the place of `log_request::after`
  damaged     ///< or unreadable
};

struct log_batch {
  /// In order and without gaps. Appends may have only their suffixes. Empty if reading has not reached a record yet.
  std::vector<record> records{};
  log_cursor next{};
  log_gap gap = log_gap::none;
  std::error_code error{};                    ///< of the system, if that caused the gap
  std::uint64_t bytes_left = 0;               ///< of the log after `next`
  std::optional<std::uint64_t> copy_bytes{};  ///< estimated size of a checkpoint, if the driver knows it
};

}  // namespace artillery::replication
